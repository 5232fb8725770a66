import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { newKey } from '../support/corpus/corpus.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { retried } from '../support/wire.ts';

const ORDER = { userId: 'u1', amount: 1_000 };

describe('guarantee: one order per key', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(120_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
  });

  it('confirms an order, with one charge and one reservation', async () => {
    const response = await stack.post(ORDER);

    assert.equal(response.status, 201);
    const { orderId, sagaId, status } = response.json;
    assert.match(String(orderId), /^ORD-[0-9a-f]{32}$/);
    assert.match(String(sagaId), /^order-[0-9a-f]{32}$/);
    assert.equal(status, 'confirmed');
    assert.equal(response.headers.get('location'), `/orders/${String(orderId)}`);
    assert.equal(response.headers.get('idempotent-replayed'), null);
    assert.deepEqual(await stack.payment.kinds(String(orderId)), ['charge']);
    assert.deepEqual(await stack.inventory.kinds(String(orderId)), ['reserve']);
  });

  it('starts the workflow eagerly on the worker in its own process', async () => {
    const { json } = await stack.post(ORDER);

    const { events } = await stack.temporal.workflow
      .getHandle(String(json['sagaId']))
      .fetchHistory();
    assert.equal(
      events?.[0]?.workflowExecutionStartedEventAttributes?.eagerExecutionAccepted,
      true,
    );
  });

  it('sends a slow call once if it responds within the step timeout', async () => {
    await stack.payment.faults([
      { operation: 'charge', fault: 'delay-after', delayMs: 1_500, times: 1 },
    ]);
    await stack.inventory.faults([
      { operation: 'reserve', fault: 'delay-after', delayMs: 1_100, times: 1 },
    ]);

    const { status, json } = await stack.post(ORDER, { headers: { prefer: 'wait=60' } });

    const calls = [stack.payment, stack.inventory].map((one) => one.calls(String(json['orderId'])));
    assert.deepEqual(
      [status, ...(await Promise.all(calls)).map(({ length }) => length)],
      [201, 1, 1],
    );
  });

  it('replays the same bytes with Idempotent-Replayed for a repeated request, and makes no new call', async () => {
    const key = randomUUID();
    const first = await stack.post(ORDER, { key });
    const calls = () => stack.payment.calls(String(first.json['orderId']));
    const before = await calls();

    // The same request with reordered fields, extra whitespace and a quoted key.
    const again = await stack.post('{ "amount": 1000,\n "userId": "u1" }', { key: `"${key}"` });

    assert.deepEqual([again.status, again.text], [first.status, first.text]);
    for (const header of ['content-type', 'location']) {
      assert.equal(again.headers.get(header), first.headers.get(header));
    }
    assert.equal(again.headers.get('idempotent-replayed'), 'true');
    assert.notEqual(again.headers.get('x-request-id'), first.headers.get('x-request-id'));
    assert.deepEqual(await calls(), before);
  });

  it('rejects a different amount under the same key, and leaves the first order unchanged', async () => {
    const key = randomUUID();
    const first = await stack.post(ORDER, { key });

    const other = await stack.post({ ...ORDER, amount: 2_000 }, { key });
    const again = await stack.post(ORDER, { key });

    assert.equal(other.status, 409);
    assert.equal(other.json['type'], '/problems/idempotency-key-reused');
    assert.deepEqual([again.status, again.text], [201, first.text]);
    const ledger = await stack.payment.ledger(String(first.json['orderId']));
    assert.deepEqual(
      ledger.map(({ kind, amount }) => [kind, amount]),
      [['charge', 1_000]],
    );
  });

  it('creates one order from 100 parallel requests with one key to two API processes', async () => {
    const key = randomUUID();
    const order = { ...ORDER, userId: newKey() };
    const second = await stack.startApi();

    const responses = await Promise.all(
      Array.from({ length: 100 }, (_, index) =>
        retried(() => stack.post(order, { key, ...(index % 2 === 0 ? {} : { api: second }) })),
      ),
    );

    const final = responses.filter(({ status }) => status === 201);
    const running = responses.filter(({ status }) => status === 409);
    assert.equal(final.length + running.length, 100);
    assert.ok(final.length >= 1);
    assert.equal(new Set(final.map(({ text }) => text)).size, 1);
    for (const response of running) {
      assert.equal(response.json['type'], '/problems/request-in-progress');
      assert.ok(response.headers.has('retry-after'));
    }
    const orderId = String(final[0]?.json['orderId']);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    const afterwards = await stack.post(order, { key, api: second });
    assert.deepEqual([afterwards.status, afterwards.text], [201, final[0]?.text]);
    // List the orders, because a duplicate might not appear in any response.
    const { json } = await stack.get(`/orders?userId=${order.userId}`);
    assert.equal((json['orders'] as readonly unknown[]).length, 1);
  });

  it('returns the same order to 100 parallel requests that ask to wait', async () => {
    const key = randomUUID();

    const responses = await Promise.all(
      Array.from({ length: 100 }, () => stack.post(ORDER, { key, headers: { prefer: 'wait=60' } })),
    );

    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([201]));
    assert.equal(new Set(responses.map(({ text }) => text)).size, 1);
    const started = responses.filter(({ headers }) => !headers.has('idempotent-replayed'));
    assert.equal(started.length, 1);
  });

  it('accepts one of two concurrent bodies per tenant and key, however they are encoded', async () => {
    const second = await stack.startApi();
    const keys = Array.from({ length: 8 }, () => randomUUID());
    const sendOne = async (key: string, token: string, index: number) => {
      const amount = index % 2 === 0 ? 1_000 : 2_000;
      const body =
        index % 3 === 0 ? `{"amount":${amount},\n"\\u0075serId":"u1"}` : { userId: 'u1', amount };
      const options = {
        key: index % 5 === 0 ? `"${key}"` : key,
        token,
        headers: { prefer: index % 4 < 2 ? 'wait=60' : 'wait=60; x, respond-async' },
        ...(index % 7 < 3 ? {} : { api: second }),
      };
      const response = await retried(() => stack.post(body, options));
      return { amount, response };
    };
    const owned = keys.flatMap((key) =>
      ['demo-token', 'other-token'].map((token) => ({ key, token })),
    );

    const orders = await Promise.all(
      owned.map(async ({ key, token }) => {
        const sent = await Promise.all(
          Array.from({ length: 10 }, (_, index) => sendOne(key, token, index)),
        );
        const won = sent.filter(({ response }) => response.status === 201);
        const lost = sent.filter(({ response }) => response.status !== 201);
        const types = new Set(lost.map(({ response }) => response.json['type']));
        assert.deepEqual([won.length, new Set(won.map(({ amount }) => amount)).size], [5, 1]);
        assert.equal(new Set(won.map(({ response }) => response.text)).size, 1);
        assert.deepEqual([...types], ['/problems/idempotency-key-reused']);
        return { orderId: String(won[0]?.response.json['orderId']), amount: won[0]?.amount };
      }),
    );

    assert.equal(new Set(orders.map(({ orderId }) => orderId)).size, owned.length);
    for (const { orderId, amount } of orders) {
      const ledger = await stack.payment.ledger(orderId);
      assert.deepEqual(
        ledger.map((line) => [line.kind, line.amount]),
        [['charge', amount]],
      );
    }
  });

  it('creates a separate order when another tenant uses the same key', async () => {
    const key = randomUUID();
    const ours = await stack.post(ORDER, { key });

    const theirs = await stack.post(ORDER, { key, token: 'other-token' });

    assert.deepEqual([ours.status, theirs.status], [201, 201]);
    assert.notEqual(theirs.json['orderId'], ours.json['orderId']);
    assert.notEqual(theirs.json['sagaId'], ours.json['sagaId']);
    const path = `/orders/${String(theirs.json['orderId'])}`;
    assert.equal((await stack.get(path)).status, 404);
    assert.equal((await stack.get(path, 'other-token')).status, 200);
  });

  it('sells exactly the ten items in stock to fifty buyers', async () => {
    const sku = `TEN-${randomUUID()}`;
    await stack.inventory.json(`/stock/${sku}`, { method: 'PUT', body: '{"onHand":10}' });

    const responses = await Promise.all(
      Array.from({ length: 50 }, () => {
        const options = { key: randomUUID(), headers: { prefer: 'wait=60' } };
        return retried(() => stack.post({ ...ORDER, items: [{ sku, quantity: 1 }] }, options));
      }),
    );

    const bought = responses.filter(({ status }) => status === 201);
    const rejected = responses.filter(({ status }) => status === 422);
    assert.deepEqual([bought.length, rejected.length], [10, 40]);
    assert.deepEqual(await stack.inventory.json(`/stock/${sku}`), {
      sku,
      onHand: 10,
      reserved: 10,
      available: 0,
    });
    for (const { json } of rejected) {
      assert.deepEqual(await stack.payment.kinds(String(json['orderId'])), ['charge', 'refund']);
    }
  });

  for (const [name, options] of [
    ['without a key', { key: '' }],
    ['without a token', { token: '' }],
    ['with a wrong token', { token: 'demo-tokem' }],
  ] as const) {
    it(`rejects a request ${name}, and stores nothing`, async () => {
      const before = await rows();

      const response = await stack.post(ORDER, options);

      assert.deepEqual(
        [response.status, response.json['type']],
        name === 'without a key'
          ? [400, '/problems/idempotency-key-missing']
          : [401, '/problems/unauthorized'],
      );
      assert.deepEqual(await rows(), before);
    });
  }

  /** Counts the idempotency records and orders of all tenants. */
  async function rows(): Promise<readonly unknown[]> {
    const counted = await stack.ordersPool.query<object>(
      'select (select count(*) from claims) as claims, (select count(*) from orders) as orders',
    );
    return counted.rows;
  }
});
