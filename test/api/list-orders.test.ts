import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { mintOrderId } from '../../src/domain/order-id.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { workflowIdFor } from '../../src/saga/internal/index.ts';
import { createOrderLists } from '../../src/orders/store/order-lists.ts';
import type { ListFilter } from '../../src/orders/store/order-lists.ts';
import { LIMITS } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import { loseRecord } from '../support/records.ts';
import { startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

interface Stored {
  readonly userId?: string;
  readonly status?: string;
  readonly createdAt?: string;
  readonly reference?: string;
  /** The order gets this key's workflow ID, and no idempotency record. */
  readonly key?: string;
}

describe('GET /orders', () => {
  let api: ApiStack;

  before(async () => {
    // No Temporal and no worker: a list needs neither.
    api = await startApi({ temporalAddress: `127.0.0.1:${await freePort()}` });
  });
  after(() => api.stop());

  it('lists what GET /orders/{orderId} shows of each, newest first', async () => {
    const older = await stored('token-a');
    const newer = await stored('token-a', { status: 'cancelled' });

    const { status, headers, json } = await api.get('/orders');

    assert.equal(status, 200);
    assert.equal(headers['cache-control'], 'no-store');
    assert.deepEqual(json, {
      orders: [await shown(newer), await shown(older)],
      nextCursor: null,
    });
  });

  it('filters by attention, ignores an empty value, and rejects any other', async () => {
    const userId = randomUUID();
    const stuck = await stored('token-a', { userId, status: 'needs_attention' });
    const healthy = await stored('token-a', { userId });

    assert.deepEqual((await shown(stuck))['attention'], ['compensation-stuck']);
    assert.deepEqual(await ids({ userId, attention: 'true' }), [stuck]);
    assert.deepEqual(await ids({ userId, attention: 'false' }), [healthy]);
    assert.deepEqual(await ids({ userId, attention: '' }), [healthy, stuck]);
    assert.deepEqual(await ids({ userId, attention: 'true' }, 'token-b'), []);
    assert.equal((await list({ attention: 'overdue' })).status, 400);
  });

  it('lists each order once across pages, despite equal timestamps and new orders', async () => {
    const userId = randomUUID();
    const moments = ['2026-01-01T00:00:00.000001Z', '2026-01-01T00:00:00.000002Z'];
    const ids: string[] = [];
    for (let n = 0; n < 25; n++) {
      ids.push(await stored('token-a', { userId, createdAt: moments[n % 2]! }));
    }

    const seen: string[] = [];
    let cursor: string | undefined;
    do {
      const { json } = await list({ userId, limit: '4', ...(cursor && { cursor }) });
      const orders = idsOf(json);
      assert.ok(orders.length > 0 && orders.length <= 4);
      seen.push(...orders);
      cursor = (json['nextCursor'] as string | null) ?? undefined;
      await stored('token-a', { userId });
    } while (cursor !== undefined);

    assert.deepEqual([...seen].sort(), [...ids].sort());
    const newest = ids.filter((_id, n) => n % 2 === 1);
    assert.deepEqual([...seen.slice(0, 12)].sort(), [...newest].sort());
  });

  it('returns 20 per page by default, 100 at most, and a cursor only if more follow', async () => {
    const userId = randomUUID();
    for (let n = 0; n < 20; n++) await stored('token-a', { userId });
    const exact = (await list({ userId })).json;
    await stored('token-a', { userId });
    const more = (await list({ userId })).json;
    const all = (await list({ userId, limit: '100' })).json;

    assert.deepEqual([idsOf(exact).length, exact['nextCursor']], [20, null]);
    assert.deepEqual([idsOf(more).length, typeof more['nextCursor']], [20, 'string']);
    assert.deepEqual([idsOf(all).length, all['nextCursor']], [21, null]);
  });

  it('filters by status and by user, by both and by neither', async () => {
    const [one, two] = [randomUUID(), randomUUID()];
    const stuck = await stored('token-a', { userId: one, status: 'needs_attention' });
    const confirmed = await stored('token-a', { userId: one, status: 'confirmed' });
    await stored('token-a', { userId: two, status: 'needs_attention' });

    assert.deepEqual(await ids({ userId: one, status: 'needs_attention' }), [stuck]);
    assert.deepEqual(await ids({ userId: one }), [confirmed, stuck]);
    assert.deepEqual(await ids({ userId: one, status: 'compensating' }), []);
    assert.ok((await ids({ status: 'needs_attention' })).includes(stuck));
    assert.ok(!(await ids({ status: 'needs_attention' })).includes(confirmed));
    assert.deepEqual(await ids({ userId: "' or true --" }), []);
  });

  it("never shows another tenant's order, whatever is asked for", async () => {
    const userId = randomUUID();
    const theirs = await stored('token-b', { userId, status: 'needs_attention' });
    await stored('token-b', { userId });
    const { json } = await list({ userId, limit: '1' }, 'token-b');
    const cursor = String(json['nextCursor']);

    for (const query of [{}, { userId }, { status: 'needs_attention' }, { userId, cursor }]) {
      assert.ok(!(await ids(query)).includes(theirs));
    }
    assert.deepEqual(await ids({ userId, cursor }, 'token-b'), [theirs]);
  });

  it('shows an operator the orders of all tenants with any filter, or of one tenant', async () => {
    const userId = randomUUID();
    const ofA = await stored('token-a', { userId, status: 'needs_attention' });
    const ofB = await stored('token-b', { userId, status: 'confirmed' });

    assert.deepEqual(await ids({ limit: '2' }, 'token-ops'), [ofB, ofA]);
    assert.deepEqual(await ids({ userId }, 'token-ops'), [ofB, ofA]);
    assert.deepEqual(await ids({ q: userId, status: 'confirmed' }, 'token-ops'), [ofB]);
    assert.deepEqual(await ids({ q: userId, tenant: 'tenant-a' }, 'token-ops'), [ofA]);
    assert.deepEqual(await ids({ tenant: 'nobody' }, 'token-ops'), []);
  });

  it('lets a tenant name only itself', async () => {
    const own = await stored('token-a');

    assert.deepEqual(await ids({ tenant: 'tenant-a', limit: '1' }), [own]);
    for (const tenant of ['tenant-b', 'nobody']) {
      assert.equal((await list({ tenant })).status, 403);
    }
  });

  it('finds an order by its id, reference, user or key, for its tenant and for operators', async () => {
    const order = { reference: `#1 ü&%_ ${randomUUID()}`, userId: randomUUID(), key: randomUUID() };
    const orderId = await stored('token-a', order);

    for (const q of [orderId, orderId.toUpperCase(), `"${order.key}"`, ...Object.values(order)]) {
      assert.deepEqual(await ids({ q }), [orderId], q);
      assert.deepEqual(await ids({ q }, 'token-ops'), [orderId], q);
      assert.deepEqual(await ids({ q }, 'token-b'), [], q);
      assert.deepEqual(await ids({ q: q.slice(0, -1) }), [], q);
      assert.deepEqual(await ids({ q, status: 'confirmed' }), [], q);
    }
    assert.deepEqual(await ids({ reference: order.reference }), [orderId]);
    assert.deepEqual(await ids({ reference: order.reference }, 'token-b'), []);
    assert.deepEqual(await ids({ reference: order.userId }), []);
  });

  it('finds a posted order by its key after the idempotency record is purged', async () => {
    const key = randomUUID();
    const withTemporal = await startApi({ config: { waitSeconds: 0 } });
    try {
      const { json } = await withTemporal.post({ key });
      await loseRecord(withTemporal.stores, { key });

      const found = await withTemporal.get(`/orders?q=${key}`);

      assert.deepEqual(idsOf(found.json), [json['orderId']]);
    } finally {
      await withTemporal.stop();
    }
  });

  it('pages through the matches of every kind, each order once', async () => {
    const q = randomUUID();
    const all: string[] = [];
    for (const token of ['token-a', 'token-b']) {
      for (const order of [
        { key: q },
        { userId: q },
        { reference: q },
        { userId: q, reference: q, key: q },
      ]) {
        all.unshift(await stored(token, order));
      }
    }

    const seen: string[] = [];
    let cursor: string | null = '';
    while (cursor !== null) {
      const { json } = await list({ q, limit: '3', cursor }, 'token-ops');
      seen.push(...idsOf(json));
      cursor = json['nextCursor'] as string | null;
    }

    assert.deepEqual(seen, all);
  });

  it('filters by date or time, with both ends included', async () => {
    const userId = randomUUID();
    const at = (createdAt: string) => stored('token-a', { userId, createdAt });
    const before = await at('2024-02-28T23:59:59.999999Z');
    const first = await at('2024-02-29T00:00:00Z');
    const last = await at('2024-02-29T23:59:59.999999Z');
    const after = await at('2024-03-01T00:00:00Z');
    const between = (createdFrom: string, createdTo: string) =>
      ids({ userId, createdFrom, createdTo });
    const shownAt = String((await shown(last))['createdAt']);

    assert.deepEqual(await between('2024-02-29', '2024-02-29'), [last, first]);
    assert.deepEqual(await between(shownAt, shownAt), [last]);
    assert.deepEqual(await between('2024-02-29T09:00+09:00', '2024-02-29T09:00:00 09:00'), [first]);
    assert.deepEqual(await between('2024-02-29T09:00:00+0900', '2024-02-29 09:00 09'), [first]);
    assert.deepEqual(await between('0000-01-01', '9999-12-31'), [after, last, first, before]);
    assert.deepEqual(await between('2024-03-01', '2024-02-28'), []);
    assert.deepEqual(await ids({ q: userId, createdFrom: '2024-03-01' }), [after]);
    assert.deepEqual(await ids({ q: userId, createdTo: '2024-02-28' }), [before]);
  });

  it('says what is wrong with a date', async () => {
    for (const createdTo of ['yesterday', '1767225600', '2026-13-01', '2026-01-31T09:30:00']) {
      const { status, json } = await list({ createdTo });
      assert.equal(status, 400, createdTo);
      assert.match(String(json['detail']), /createdTo is not valid.*ISO 8601.*with an offset/);
    }
    const { json } = await list({ createdFrom: '2026-02-29' });
    assert.match(String(json['detail']), /createdFrom is not valid. Its month has no such day/);
  });

  it('keeps search text out of the log', async () => {
    const secret = randomUUID();
    const logged = api.logLines.length;

    await list({ q: secret, reference: secret, userId: secret });
    await list({ q: secret, createdTo: secret });
    await list({ q: secret, tenant: secret });
    await list({ q: secret }, 'no-token');

    assert.ok(api.logLines.length >= logged + 4);
    assert.ok(!api.logLines.join().includes(secret));
  });

  it('rejects unknown parameters, invalid values, repeats and malformed cursors', async () => {
    const cursor = `1767225600000001.${mintOrderId()}`;
    const queries = [
      'x=1',
      'status=done',
      'status=confirmed&status=confirmed',
      'q=',
      'q=a%00b',
      `q=${'q'.repeat(256)}`,
      'reference=',
      'tenant=',
      'userId=',
      'userId=a%00b',
      `userId=${'u'.repeat(256)}`,
      'userId=a&userId=a',
      'cursor=abc',
      `cursor=${cursor}%20`,
      `cursor=${cursor}%0A`,
      `cursor=${cursor.slice(0, -1)}`,
      `cursor=${cursor}&cursor=${cursor}`,
      `cursor=9999999999999999999.${mintOrderId()}`,
      `cursor=-1.${mintOrderId()}`,
      'limit=0',
      'limit=101',
      'limit=-1',
      'limit=1.5',
      'limit=1e1',
      'limit=ten',
      'limit=+5',
      'limit=1&limit=1',
    ];
    for (const query of queries) {
      const { status, json } = await api.get(`/orders?${query}`);
      assert.deepEqual([status, json['type']], [400, '/problems/validation-failed'], query);
    }
    assert.equal((await api.get(`/orders?cursor=${cursor}`)).status, 200);
    assert.equal((await api.get('/orders', 'no-token')).status, 401);
  });

  async function stored(token: string, order: Stored = {}): Promise<string> {
    const orderId = mintOrderId();
    const { userId = 'u1', status = 'processing', createdAt, reference, key = orderId } = order;
    const tenant = token.replace('token', 'tenant');
    const decision = { processing: null, confirmed: 'keep' }[status];
    await api.database.pool.query(
      `insert into orders (order_id, tenant, workflow_id, user_id, amount_minor, currency, items,
         payment_method, status, decision, reason, created_at, reference)
       values ($1, $2, $3, $4, 1000, 'JPY', '[{"sku":"DEFAULT","quantity":1}]', 'pm_ok', $5, $6, $7,
         coalesce($8, clock_timestamp()), $9)`,
      [
        orderId,
        tenant,
        workflowIdFor('order-', { tenant, scope: 'POST:/orders', key }),
        userId,
        status,
        decision === undefined ? 'undo' : decision,
        decision === undefined ? 'out-of-stock' : null,
        createdAt,
        reference,
      ],
    );
    return orderId;
  }

  const list = (query: Readonly<Record<string, string>>, token = 'token-a'): Promise<ApiResponse> =>
    api.get(`/orders?${new URLSearchParams(query).toString()}`, token);

  const idsOf = (json: ApiResponse['json']): readonly string[] =>
    (json['orders'] as { orderId: string }[]).map(({ orderId }) => orderId);

  const ids = async (query: Readonly<Record<string, string>>, token?: string) =>
    idsOf((await list(query, token)).json);

  const shown = async (orderId: string) => (await api.get(`/orders/${orderId}`)).json;
});

describe('the statements of GET /orders', () => {
  it('read about a page of 10,000 orders, for every combination of the console’s filters', async () => {
    const database = await createDatabase('orders');
    try {
      // The rare values are the oldest, so a scan from the newest order would have to read the whole table.
      await database.pool.query(`
        insert into orders (order_id, tenant, workflow_id, user_id, reference, amount_minor, currency, items,
          payment_method, status, decision, created_at)
        select 'ORD-' || md5(n::text), case when n <= 30 then 'small' else 'large' end, 'order-' || n,
          case when n % 2 = 0 then 'regular' else 'u' || n end, 'r' || n, 1, 'JPY', '[]', 'pm_ok',
          case when n <= 10 then 'processing' else 'confirmed' end, 'keep', timestamptz '2026-01-01Z' + n * interval '1 minute'
        from generate_series(1, 10000) n;
        analyze orders`);
      let rowsRead = 0;
      const query = async (sql: string, values?: unknown[]): Promise<unknown> => {
        const explained = `explain (analyze, format json) ${sql}`;
        const { rows } = await database.pool.query<Explained>(explained, values);
        rowsRead += ordersReadBy(rows[0]!['QUERY PLAN'][0].Plan);
        return database.pool.query(sql, values);
      };
      const lists = createOrderLists({ query } as unknown as pg.Pool, LIMITS);
      const searches = ['regular', 'u1', 'r1', 'nothing'].map((q) => ({ q }));
      const choices: readonly (readonly Partial<ListFilter>[])[] = [
        [{}, { tenant: 'small' }, { tenant: 'large' }],
        [{}, { status: 'processing' }, { status: 'confirmed' }, { status: 'needs_attention' }],
        [{}, { attention: true }],
        [{}, { createdFrom: new Date('2026-01-01Z'), createdBefore: new Date('2026-01-02Z') }],
        [{}, { reference: 'r1' }, { userId: 'u1' }, ...searches],
      ];
      const filters = choices.reduce<ListFilter[]>(
        (all, choice) => all.flatMap((filter) => choice.map((one) => ({ ...filter, ...one }))),
        [{ tenant: undefined }],
      );

      for (const filter of filters) {
        rowsRead = 0;
        await lists.page(filter, undefined, 20);
        assert.ok(rowsRead <= 150, `${JSON.stringify(filter)} read ${rowsRead} orders`);
      }
    } finally {
      await database.drop();
    }
  });
});

interface Explained {
  readonly 'QUERY PLAN': readonly [{ readonly Plan: Plan }];
}

interface Plan {
  readonly 'Relation Name'?: string;
  readonly 'Actual Rows': number;
  readonly 'Actual Loops': number;
  readonly 'Rows Removed by Filter'?: number;
  readonly Plans?: readonly Plan[];
}

function ordersReadBy(plan: Plan): number {
  const own = (plan['Actual Rows'] + (plan['Rows Removed by Filter'] ?? 0)) * plan['Actual Loops'];
  const below = (plan.Plans ?? []).reduce((sum, one) => sum + ordersReadBy(one), 0);
  return below + (plan['Relation Name'] === 'orders' ? own : 0);
}
