import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { command } from '../cli/command.ts';
import { boundRefunds, orderStore } from '../support/orders.ts';
import { loseRecord } from '../support/records.ts';
import { resetToStart } from '../support/reset.ts';
import { until } from '../support/until.ts';
import { insertOrder } from '../webhooks/support.ts';
import { as } from './openapi-requests.ts';
import { REFUND_AMOUNTS, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

/** Every personal value of these tests contains it. */
const MARK = 'zq-private';

const personal = (change: object = {}) => ({
  amount: 1000,
  userId: `${MARK}@example.com`,
  reference: `${MARK}-reference`,
  metadata: { [`${MARK}-name`]: `${MARK}-value` },
  paymentMethod: `pm_${MARK}`,
  paymentCustomer: `cus_${MARK}`,
  returnUrl: `https://shop.example/${MARK}`,
  description: `${MARK}-description`,
  ...change,
});
const ACTOR = { who: `${MARK}-who`, why: `${MARK}-why` };

describe('redaction', () => {
  let api: ApiStack;
  const sql = (text: string, ...values: unknown[]) =>
    api.database.pool.query<Record<string, string>>(text, values);
  const redact = (orderId: string): Promise<ApiResponse> =>
    api.inject({ method: 'POST', url: `/orders/${orderId}/redact`, headers: as('token-a') });

  before(async () => {
    api = await startApi();
    // No worker here delivers webhooks.
    await sql(
      `insert into webhook_endpoints (endpoint_id, tenant, url, events) values ('we_1', 'tenant-a', '', $1)`,
      ['order.confirmed', 'order.cancelled', 'refund.succeeded', 'refund.needs_attention'],
    );
    await api.startWorker();
  });
  after(() => api.stop());

  it('takes PHP’s empty array for no body, unlike a refund', async () => {
    const post = (action: string, payload: unknown[]) =>
      api.inject({
        method: 'POST',
        url: `/orders/ORD-${'0'.repeat(32)}/${action}`,
        headers: { ...as('token-a'), 'idempotency-key': 'php' },
        payload,
      });

    const responses = [
      await post('redact', []),
      await post('cancel', []),
      await post('refunds', []),
      await post('cancel', [1]),
    ];

    assert.deepEqual(
      responses.map(({ status }) => status),
      [404, 404, 400, 400],
    );
  });

  /** The tables that have the mark anywhere, as text or as bytes. */
  async function tablesWithMark(): Promise<string[]> {
    const { rows } = await sql(
      `select tablename from pg_tables where schemaname = 'public' order by 1`,
    );
    const found: string[] = [];
    for (const { tablename = '' } of rows) {
      const pattern = `${MARK}|${Buffer.from(MARK).toString('hex')}`;
      if ((await sql(`select from ${tablename} t where t::text ~* $1`, pattern)).rowCount !== 0)
        found.push(tablename);
    }
    return found;
  }

  it('erases every copy once the refunds have ended, keeps the replays, and survives resets', async () => {
    const order = { key: `${MARK}-Key`, body: personal() };
    const placed = await api.post(order);
    const orderId = String(placed.json['orderId']);
    const refund = {
      key: `${MARK}-refund`,
      url: `/orders/${orderId}/refunds`,
      token: 'token-ops',
      body: { amount: REFUND_AMOUNTS.stuck, reason: `${MARK}-reason`, who: ACTOR.who },
    };
    const { headers, json } = await api.post({ ...refund, headers: { prefer: 'respond-async' } });
    const [path, refundId] = [headers['location']!, String(json['refundId'])];
    await until(async () => (await api.get(path)).json['needsAttention'] === true);
    assert.equal((await redact(orderId)).json['type'], '/problems/order-not-finished');
    await api.post({ url: `${path}/resolve`, token: 'token-ops', body: ACTOR });
    const refunded = await api.post({ ...refund, headers: { prefer: 'wait=60' } });
    // What a service, a receiver and an operator who settles money may write.
    const echo = `No such customer: ${MARK}`;
    await sql('update persistent_calls set last_error = $1', echo);
    await sql('update webhook_deliveries set last_response = $1', echo);
    await sql('update orders set step_notes = $1', { payment: { lastError: echo } });
    await sql(
      `insert into order_payments values ($1, $2, '{}', false, $3, 0, '{}')`,
      orderId,
      { version: 1, amountCharged: 1000, providerRefunds: [], dispute: null },
      JSON.stringify([{ ...ACTOR, action: 'resolve', amount: 0, at: new Date() }]),
    );
    // Two attempts have read their events. One has stored its body, and the other will after the redaction.
    const bodyOf = async (url: string) => JSON.stringify({ data: (await api.get(url)).json });
    const [refundBody, orderBody] = [await bodyOf(path), await bodyOf(`/orders/${orderId}`)];
    const saveBody = 'update webhook_events set body = $2, snapshot = null where type = $1';
    await sql(saveBody, 'refund.succeeded', refundBody);
    const searches = [MARK, `${MARK}-value`, `${MARK}-KEY`].map((text) => `/orders?search=${text}`);
    for (const url of searches) assert.ok((await api.get(url)).body.includes(orderId), url);
    assert.deepEqual(await tablesWithMark(), [
      ...[
        'claims',
        'money_actions',
        'operator_actions',
        'order_payments',
        'order_refunds',
        'order_search',
      ],
      ...['orders', 'persistent_calls', 'webhook_deliveries', 'webhook_events'],
    ]);
    const before = (await api.get(`/orders/${orderId}`)).json;

    const redacted = await redact(orderId);

    assert.deepEqual(await tablesWithMark(), []);
    const { redactedAt, steps } = redacted.json;
    const erased = {
      userId: null,
      reference: null,
      description: null,
      metadata: {},
      redactedAt,
      steps,
    };
    const withoutActor: unknown = JSON.parse(JSON.stringify(before), (field, value: unknown) =>
      field === 'who' || field === 'why' ? '[redacted]' : value,
    );
    assert.deepEqual(redacted.json, { ...(withoutActor as object), ...erased });
    assert.equal(typeof redactedAt, 'string');
    for (const url of searches) assert.deepEqual((await api.get(url)).json['orders'], [], url);
    const shown = (await api.get(path)).json;
    assert.deepEqual([shown['reason'], shown['operator']], ['[redacted]', 'ops']);
    const { rows } = await sql(`select body from webhook_events where type = 'refund.succeeded'`);
    assert.deepEqual(JSON.parse(rows[0]!['body']!), { data: shown });

    await sql(saveBody, 'order.confirmed', orderBody);
    await sql('update webhook_deliveries set last_response = $1', echo);
    const refunds = boundRefunds(api.database.pool, api.client, 'unused');
    const { workflowId } = (await refunds.options.store.read('tenant-a', refundId))!;
    for (const id of [workflowId, String(placed.json['sagaId'])]) {
      await resetToStart(api.client, id);
      await api.client.workflow.getHandle(id).result();
    }
    assert.equal((await api.post(order)).body, placed.body);
    assert.equal((await api.post(refund)).body, refunded.body);
    assert.deepEqual((await api.get(path)).json, shown);
    assert.equal((await api.post({ url: refund.url, body: { amount: 5 } })).status, 201);
    const besideLaterRefund = (await api.get(path)).json;
    await loseRecord(api.stores, { ids: [placed.json['orderId'], refunded.json['refundId']] });
    assert.equal((await api.post(order)).body, placed.body);

    assert.deepEqual(await tablesWithMark(), []);
    assert.deepEqual((await api.get(path)).json, besideLaterRefund);
    assert.equal((await redact(orderId)).json['redactedAt'], redactedAt);
  });

  it('waits for an open order, erases who cancelled it, and ignores what a history reports later', async () => {
    const body = personal({ paymentMethod: 'pm_hold' });
    const { json } = await api.post({ body, headers: { prefer: 'respond-async' } });
    const id = String(json['orderId']);
    assert.equal((await redact(id)).status, 409);
    await api.post({ url: `/orders/${id}/cancel`, body: { who: ACTOR.who } });
    await until(async () => (await api.get(`/orders/${id}`)).json['status'] === 'cancelled');

    assert.equal((await redact(id)).json['reason'], 'order-cancelled');
    const action = {
      ...ACTOR,
      action: 'retry',
      step: 'payment',
      nth: 1,
      at: new Date().toJSON(),
    } as const;
    await orderStore(api.database.pool).recordFacts(
      { tenant: 'tenant-a', id },
      { actions: [action] },
    );

    assert.deepEqual(await tablesWithMark(), []);
  });

  it('waits while a cancelled order still owes money', async () => {
    const cancelled = { status: 'cancelled', decision: 'undo', reason: 'out-of-stock' };
    const id = await insertOrder(api.database.pool, 'tenant-a', cancelled);
    await sql(`insert into order_payments values ($1, $2, '{}', true, '[]', 1000, '{}')`, id, {
      version: 1,
      state: 'charged',
      amountCharged: 1000,
      providerRefunds: [],
      dispute: null,
    });

    assert.equal((await redact(id)).json['type'], '/problems/order-not-finished');

    const { attention, userId } = (await api.get(`/orders/${id}`)).json;
    assert.deepEqual([attention, userId], [['money-kept'], 'u1']);
  });

  describe('and search on the command line', () => {
    let url: string;
    const run = (args: string[], token = 'token-a') => {
      const tokens = { ORDER_SAGA_TOKEN: token, ORDER_SAGA_OPERATOR_TOKEN: 'token-ops' };
      return command({ ORDER_SAGA_URL: url, ...tokens }, args);
    };
    const add = (tenant: string, user_id: string, columns = {}) =>
      insertOrder(api.database.pool, tenant, { user_id, ...columns });
    before(async () => {
      url = await api.app.listen({ host: '127.0.0.1', port: 0 });
    });

    it('redacts every page of one tenant’s user, and names the open order', async () => {
      const user = randomUUID();
      for (let count = 0; count < 101; count += 1) await add('tenant-b', user);
      const open = await add('tenant-b', user, { status: 'processing', decision: null });
      const others = [open, await add('tenant-a', user), await add('tenant-b', `${user}-2`)];

      const { exitCode, err } = await run(['redact', '--user', user, '--tenant', 'tenant-b']);

      assert.equal(exitCode, 3);
      assert.match(err, new RegExp(`${open}: .*order-not-finished.*\n101 redacted, 1 rejected`));
      const { out } = await run(['search', ` #${user.toUpperCase()}`, '--operator']);
      assert.deepEqual(out.match(/ORD-\w+/g), others.reverse());
      assert.equal((await run(['redact', '--user', user])).exitCode, 0);
    });

    it('names the near matches that remain, and erases none of them', async () => {
      const user = 'sam.roe@example.com';
      const exact = await add('tenant-a', user);
      const near = [
        await add('tenant-a', 'Sam.Roe@example.com'),
        await add('tenant-a', `\u200e${user} `),
        await add('tenant-a', `Sam <${user}>`),
        await add('tenant-a', 'guest', { metadata: { email: user } }),
      ];
      await add('tenant-a', `not.${user}`);
      await add('tenant-b', 'SAM.ROE@example.com');

      const first = await run(['redact', '--user', user, '--json']);
      const again = await run(['redact', '--user', user, '--tenant', 'tenant-a']);

      assert.deepEqual(JSON.parse(first.out), { redacted: [exact], failed: [] });
      for (const { exitCode, err } of [first, again]) {
        assert.deepEqual([exitCode, err.match(/ORD-\w+/g)], [0, near.toReversed()]);
        assert.match(err, /"\\u\{200e\}sam.roe@example.com ".*\n.*"Sam.Roe@example.com"/);
      }
    });

    it('needs a tenant for an operator’s token, in either variable', async () => {
      const id = await add('tenant-a', 'kept');

      assert.equal((await run(['redact', '--user', 'kept', '--operator'])).exitCode, 2);
      assert.equal((await run(['redact', '--user', 'kept'], 'token-ops')).exitCode, 2);

      assert.ok((await run(['list', '--operator', '--user', 'kept'])).out.includes(id));
    });
  });
});
