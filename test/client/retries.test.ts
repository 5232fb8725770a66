import assert from 'node:assert/strict';
import { ALL_PROBLEMS } from '../../src/api/problems.ts';
import { OrderSaga } from '../../src/client/index.ts';
import type { RefundParams, WriteOptions } from '../../src/client/index.ts';
import { OUTCOME_PROBLEMS } from '../../src/orders/responses.ts';
import { until } from '../support/until.ts';
import { dropped, IDS, json, page, problem, silent, useStubApi } from './stub-api.ts';
import type { Reply } from './stub-api.ts';

const BODY = { userId: 'u1', amount: 1_000 };
const KEY = { idempotencyKey: 'k-1' };
const CONFIRMED = json(201, { ...IDS, status: 'confirmed' });
const REFUND = { refundId: 'REF-1', orderId: 'ORD-1', amount: 300, currency: 'USD' };
const UNKNOWN = { type: 'outcome-unknown', outcomeUnknown: true, ...KEY, message: /unknown.*k-1/ };

const NOT_RESULTS: Readonly<Record<string, Reply>> = {
  'a dropped connection': dropped,
  'a proxy’s 502': page(502),
  'a proxy’s 403': page(403),
  'a sign-in page': page(200),
  'a proxy’s JSON': json(200, { status: 'confirmed' }),
  'a proxy’s problem': json(409, { type: 'about:blank', status: 409 }),
  'an empty 201': json(201, {}),
  'a truncated 201': (response) => void response.writeHead(201).end('{"orderId":"ORD-1","sta'),
  'a body that is cut off': (response) =>
    void response.writeHead(402, { 'content-length': 99 }).write('{', () => response.destroy()),
  'a 502 that is not final': problem(502, 'payment-unavailable', IDS),
  'request-timeout': problem(408, 'request-timeout'),
  'request-in-progress': problem(409, 'request-in-progress', IDS),
  'rate-limited': problem(429, 'rate-limited'),
  'internal-error': problem(500, 'internal-error'),
  'engine-unavailable': problem(503, 'engine-unavailable', IDS),
  'a new problem with Retry-After': problem(409, 'busy', {}, { 'retry-after': '0' }),
};

/** The client throws `duplicate-order`, because a shop offers a new key after a cancelled order. */
const RESULTS = Object.values(OUTCOME_PROBLEMS).filter(({ slug }) => slug !== 'duplicate-order');

describe('the client’s writes', () => {
  const stub = useStubApi();

  it('repeat the same key and body after anything that is not a result', async () => {
    await Promise.all(
      Object.entries(NOT_RESULTS).map(async ([name, reply]) => {
        const { shop, received } = await stub(reply, CONFIRMED);
        const body = { ...BODY };
        const placing = shop.orders.place(body, KEY);
        body.amount = 1;

        assert.deepEqual(await placing, { ...IDS, status: 'confirmed', replayed: false }, name);
        const sent = received.map(({ headers, body }) => [headers['idempotency-key'], body]);
        assert.deepEqual(sent, Array(2).fill(['k-1', JSON.stringify(BODY)]), name);
      }),
    );
  });

  it('return each final outcome as a cancelled order, without a retry', async () => {
    for (const { slug, status, final } of RESULTS) {
      const details = { ...IDS, declineCode: 'lost_card', skus: ['A'] };
      const reply = problem(status, slug, { ...details, final }, { 'retry-after': '0' });
      const { shop, received } = await stub(reply);

      const expected = { ...details, status: 'cancelled', reason: slug, replayed: false };
      assert.deepEqual(await shop.orders.place(BODY, KEY), expected);
      assert.equal(received.length, 1);
    }
  });

  it('return an open order with its next action', async () => {
    const open = { ...IDS, status: 'processing', nextAction: { type: 'redirect', url: '/3ds' } };
    const { shop, received } = await stub(json(202, open, { 'retry-after': '1' }));

    const result = await shop.orders.place(BODY, { ...KEY, timeoutMs: 5_000 });

    assert.deepEqual(result, { ...open, replayed: false });
    assert.match(String(received[0]?.headers['prefer']), /^wait=[34]$/, 'before the deadline');
  });

  it('throw each rejection with its slug, without a retry', async () => {
    const outcomes = RESULTS.map(({ slug }) => slug);
    for (const { slug, status } of ALL_PROBLEMS.values()) {
      if (status >= 500 || slug in NOT_RESULTS || outcomes.includes(slug)) continue;
      const { shop, received } = await stub(problem(status, slug));

      const expected = { name: 'OrderSagaError', type: slug, status, outcomeUnknown: false };
      await assert.rejects(shop.orders.place(BODY, KEY), expected);
      assert.equal(received.length, 1, slug);
    }
  });

  it('know the outcome of a rejected retry only if the API has looked at the key', async () => {
    const unauthorized = await stub(dropped, problem(401, 'unauthorized'));
    const reused = await stub(dropped, problem(409, 'idempotency-key-reused'));

    await Promise.all([
      assert.rejects(unauthorized.shop.orders.place(BODY, KEY), {
        ...UNKNOWN,
        type: 'unauthorized',
      }),
      assert.rejects(reused.shop.orders.place(BODY, KEY), {
        type: 'idempotency-key-reused',
        outcomeUnknown: false,
      }),
    ]);
  });

  it('throw at once during a pause, with an unknown outcome only after a lost response', async () => {
    const { status, slug, detail } = ALL_PROBLEMS.get('orders-paused')!;
    const paused = problem(status, slug, { detail }, { 'retry-after': '120' });
    const [first, later] = [await stub(paused), await stub(dropped, paused)];
    const options = { ...KEY, timeoutMs: Infinity };

    await assert.rejects(first.shop.orders.place(BODY, options), {
      ...KEY,
      type: slug,
      outcomeUnknown: false,
      message: /Keep the key/,
    });
    await assert.rejects(later.shop.orders.place(BODY, options), { ...UNKNOWN, type: slug });
    assert.deepEqual([first.received.length, later.received.length], [1, 2]);
  });

  it('do not take the response to a proxy’s redirect for a rejection', async () => {
    const moved = json(302, {}, { location: '/sign-in' });
    const { shop, received } = await stub(moved, problem(404, 'not-found'), CONFIRMED);
    const always = await stub(moved, problem(401, 'unauthorized'));

    assert.equal((await shop.orders.place(BODY, KEY)).status, 'confirmed');
    assert.equal(received[2]?.headers['idempotency-key'], 'k-1');
    await assert.rejects(always.shop.orders.place(BODY, { ...KEY, maxRetries: 0 }), {
      ...UNKNOWN,
      message: /redirected.*k-1/,
    });
  });

  it('wait for Retry-After', async () => {
    const limited = problem(429, 'rate-limited', {}, { 'retry-after': '1' });
    const { shop, received } = await stub(limited, CONFIRMED);

    await shop.orders.place(BODY, KEY);

    assert.ok(received[1]!.atMs - received[0]!.atMs > 990);
  });

  it('give up at once if Retry-After is past the deadline, and name the order', async () => {
    for (const after of ['3600', new Date(Date.now() + 3_600_000).toUTCString()]) {
      const reply = problem(503, 'engine-unavailable', IDS, { 'retry-after': after });
      const { shop, received } = await stub(reply);

      await assert.rejects(shop.orders.place(BODY, KEY), { ...UNKNOWN, orderId: 'ORD-1' });
      assert.equal(received.length, 1);
    }
  });

  it('give up at the deadline, or after maxRetries', async () => {
    const [hanging, failing] = [await stub(silent), await stub(page(502))];

    await assert.rejects(hanging.shop.orders.place(BODY, { ...KEY, timeoutMs: 50 }), UNKNOWN);
    await assert.rejects(failing.shop.orders.place(BODY, { ...KEY, maxRetries: 1 }), UNKNOWN);
    assert.deepEqual(
      failing.received.map(({ url }) => url),
      ['/orders', '/orders', '/orders?q=k-1'],
    );
  });

  it('give up on an abort, during a request or between two', async () => {
    for (const reply of [silent, problem(429, 'rate-limited', {}, { 'retry-after': '30' })]) {
      const { shop, received } = await stub(reply);
      const controller = new AbortController();
      const options = { ...KEY, signal: controller.signal };
      const refunding = shop.orders.refund('ORD-1', { amount: 1 }, options);
      await until(() => Promise.resolve(received.length === 1));

      controller.abort('enough');

      await assert.rejects(refunding, { ...UNKNOWN, cause: 'enough' });
      await assert.rejects(shop.orders.place(BODY, options), UNKNOWN);
      assert.equal(received.length, 1);
    }
  });

  it('return each state of a refund, and send no amount for all', async () => {
    const { shop, received } = await stub(
      json(201, { ...REFUND, status: 'succeeded' }, { 'idempotent-replayed': 'true' }),
      json(202, { ...REFUND, status: 'pending' }),
      problem(422, 'refund-failed', { refundId: 'REF-1', orderId: 'ORD-1' }),
    );
    const refund = (params: RefundParams) => shop.orders.refund('ORD-1', params, KEY);

    assert.deepEqual(await refund({ amount: 300 }), {
      ...REFUND,
      status: 'succeeded',
      replayed: true,
    });
    assert.equal((await refund({ amount: 'all' })).status, 'pending');
    assert.equal((await refund({ amount: 0, restock: true })).status, 'failed');
    assert.deepEqual(
      received.map(({ body }) => body),
      ['{"amount":300}', '{}', '{"amount":0,"restock":true}'],
    );
  });

  for (const params of [{ amount: 'all', replaces: 'REF-0' }, { replaces: 'REF-0' }] as const) {
    it(`leave the amount of ${JSON.stringify(params)} to the API`, async () => {
      const { shop, received } = await stub(json(201, { ...REFUND, status: 'succeeded' }));

      await shop.orders.refund('ORD-1', params, KEY);

      assert.equal(received[0]?.body, '{"replaces":"REF-0"}');
    });
  }

  it('do not refund everything because a field has lost its value', async () => {
    const { shop, received } = await stub(json(201, { ...REFUND, status: 'succeeded' }));
    const refund = (params: object) => shop.orders.refund('ORD-1', params as RefundParams, KEY);

    for (const lost of [undefined, null, '']) {
      await assert.rejects(refund({ amount: 'all', replaces: lost }), /replaces has no value/);
      await assert.rejects(refund({ replaces: lost }), /replaces has no value/);
      await assert.rejects(refund({ amount: 'all', restock: true, items: lost }), /items has no/);
      await assert.rejects(refund({ amount: lost, replaces: 'REF-0' }), /amount must be/);
    }
    await refund({ amount: 300, replaces: undefined, items: undefined });

    assert.deepEqual(
      received.map(({ body }) => body),
      ['{"amount":300}'],
    );
  });

  it('reject a bad amount, key, address or token before sending', async () => {
    const { shop, url, received } = await stub(CONFIRMED);
    const amounts = [NaN, undefined, null, -1, 2.5, Infinity, 2 ** 53, '300', 'ALL', 3n];
    for (const params of [...amounts.map((amount) => ({ amount })), undefined, null]) {
      await assert.rejects(shop.orders.refund('ORD-1', params as RefundParams, KEY), {
        type: 'validation-failed',
        message: /^amount /,
      });
    }
    const keys = ['', null, undefined, 42, ' k', 'k\n', '鍵'];
    for (const options of [...keys.map((idempotencyKey) => ({ idempotencyKey })), undefined]) {
      const expected = { type: /^idempotency-key-(missing|invalid)$/, outcomeUnknown: false };
      await assert.rejects(shop.orders.place(BODY, options as WriteOptions), expected);
      await assert.rejects(
        shop.orders.refund('O', { amount: 1 }, options as WriteOptions),
        expected,
      );
    }
    assert.throws(() => new OrderSaga({ url: 'localhost:3000', token: 't' }), /: url /);
    assert.throws(() => new OrderSaga({ url, token: 'a\nb' }), /: token /);
    assert.deepEqual(received, []);
  });
});
