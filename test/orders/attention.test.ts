import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createOpenOrderMetrics } from '../../src/api/orders/open-order-metrics.ts';
import { workflowErrorOf } from '../../src/orders/store/attention.ts';
import { createOrderChanges } from '../../src/orders/store/order-changes.ts';
import { createOrderLists } from '../../src/orders/store/order-lists.ts';
import type { ListFilter } from '../../src/orders/store/order-lists.ts';
import { createOrderReader } from '../../src/orders/store/orders.ts';
import { createRefundStore } from '../../src/orders/store/refunds.ts';
import { anOrder, LIMITS } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';

const PROCESSING = { status: 'processing', decision: null, plan: ['payment', 'inventory'] };
const COMPENSATING = { status: 'compensating', decision: 'undo', reason: 'out-of-stock' };
const STUCK = { ...COMPENSATING, status: 'needs_attention' };
const WAITING = { steps: [{ name: 'payment', state: 'running', waitingSince: 'then' }] };
const WAITED = { steps: [{ ...WAITING.steps[0], state: 'done', endedAt: 'later' }] };
const WITH_SHOP_STEPS = {
  plan: ['check#fraud', 'payment', 'inventory', 'custom#review', 'custom#label'],
};
const IN_REVIEW = { steps: [{ ...WAITING.steps[0], name: 'custom#review' }] };
const FOUR_DAYS = {
  waitingSince: '2026-01-01T00:00:00.000Z',
  expiresAt: '2026-01-05T00:00:00.000Z',
};
const OPEN_REFUND = { status: 'processing', decision: null, plan: ['refund'] };
const STUCK_REFUND = { ...OPEN_REFUND, status: 'needs_attention' };
const RESTOCK = { plan: ['refund', 'restock'] };

/** In seconds, with the default limits. A call gets its deadline and one more attempt. */
const [CALL, PERSISTENT_CALL, WAIT, REFUND_WAIT, MARGIN] = [311.5, 911.5, 1_800, 3 * 86_400, 15];
/** A step's deadline may start over. The commit's read of the payment has one. */
const [STEP, COMMIT] = [3 * CALL, CALL];

const ago = (seconds: number): Date => new Date(Date.now() - seconds * 1_000);

describe('what needs an operator', () => {
  let database: TestDatabase;
  const reader = () => createOrderReader(database.pool, LIMITS);
  const order = (columns?: object) => insertOrder(database.pool, 'demo', columns);
  const refund = (orderId: string, columns: object) =>
    insertRefund(database.pool, 'demo', orderId, columns);
  const read = async (orderId: string) => (await reader().read('demo', orderId))!;
  const page = (filter: Partial<ListFilter>) =>
    createOrderLists(database.pool, LIMITS).page({ tenant: undefined, ...filter }, undefined, 100);
  const listed = async (filter: Partial<ListFilter>) =>
    (await page(filter)).orders.map(({ id }) => id).sort();
  const metrics = () => createOpenOrderMetrics(reader())();
  const gauge = async (series: string): Promise<number> => {
    const line = (await metrics())
      .split('\n')
      .find((one) => one.startsWith(`order_saga_${series} `));
    return Number(line?.split(' ')[1]);
  };

  /** The document, both lists and the count must agree. */
  async function assertAttention(orderId: string, expected: readonly string[]): Promise<void> {
    assert.deepEqual((await read(orderId)).attention, expected);
    assert.deepEqual(await listed({ attention: expected.length > 0 }), [orderId]);
    assert.deepEqual(await listed({ attention: expected.length === 0 }), []);
    const counts = await reader().countByAttention();
    assert.deepEqual(
      counts.map(({ attention, orders }) => [attention, orders]),
      expected.map((value) => [value, 1]),
    );
  }

  before(async () => {
    database = await createDatabase('orders');
  });
  beforeEach(() => database.pool.query('delete from orders; delete from order_refunds'));
  after(() => database.drop());

  const noted = (state: string, lastError = 'bug') => ({
    step_notes: { '#workflow': { state, lastError } },
  });

  for (const [what, columns, expected] of [
    ['that keeps failing', { ...PROCESSING, ...noted('stuck') }, ['overdue']],
    ['of a stuck order', { ...STUCK, ...noted('stuck') }, ['compensation-stuck', 'overdue']],
    ['that has only begun to fail', { ...PROCESSING, ...noted('running') }, []],
    ['whose error a worker of 0.5.0 has cleared', { ...PROCESSING, ...noted('stuck', '') }, []],
    ['that has ended', noted('stuck'), []],
  ] as const) {
    it(`${expected.length > 0 ? 'includes' : 'leaves out'} a workflow ${what}`, async () => {
      const id = await order(columns);

      await assertAttention(id, expected);
      assert.equal(workflowErrorOf(await read(id)), expected.length > 0 ? 'bug' : undefined);
    });
  }

  it('includes the order of a refund whose workflow keeps failing', async () => {
    const id = await order();
    await refund(id, { ...OPEN_REFUND, ...noted('stuck') });

    await assertAttention(id, ['overdue']);
  });

  for (const [what, table, columns, seconds] of [
    ['a processing order', 'orders', PROCESSING, 2 * STEP + COMMIT],
    [
      'an order with a capture',
      'orders',
      { ...PROCESSING, plan: ['a', 'b', 'c'] },
      3 * STEP + COMMIT,
    ],
    ['an order of the first release', 'orders', { ...PROCESSING, plan: null }, 2 * STEP + COMMIT],
    ['a waiting order', 'orders', { ...PROCESSING, ...WAITING }, WAIT + 2 * STEP],
    ['an order that has waited', 'orders', { ...PROCESSING, ...WAITED }, 2 * STEP + COMMIT],
    ['a compensating order', 'orders', COMPENSATING, 2 * PERSISTENT_CALL],
    [
      'an order with a review whose payment waits',
      'orders',
      { ...PROCESSING, ...WITH_SHOP_STEPS, ...WAITING },
      WAIT + 2 * STEP,
    ],
    [
      'an order in review',
      'orders',
      { ...PROCESSING, ...WITH_SHOP_STEPS, ...IN_REVIEW },
      86_400 + 2 * STEP,
    ],
    [
      'an order with a wait of its own',
      'orders',
      { ...PROCESSING, ...WITH_SHOP_STEPS, steps: [{ ...IN_REVIEW.steps[0], ...FOUR_DAYS }] },
      4 * 86_400 + 2 * STEP,
    ],
    [
      'a compensating order with a check and two steps',
      'orders',
      { ...COMPENSATING, ...WITH_SHOP_STEPS },
      4 * PERSISTENT_CALL,
    ],
    ['a refund', 'order_refunds', OPEN_REFUND, PERSISTENT_CALL],
    [
      'a refund with a restock',
      'order_refunds',
      { ...OPEN_REFUND, ...RESTOCK },
      2 * PERSISTENT_CALL,
    ],
    [
      'a waiting refund',
      'order_refunds',
      { ...OPEN_REFUND, ...WAITING },
      REFUND_WAIT + 2 * PERSISTENT_CALL,
    ],
  ] as const) {
    it(`${what} is overdue ${seconds + MARGIN} s after its last progress`, async () => {
      const old = { ...columns, created_at: ago(9e6) };
      const orderId = await order(table === 'orders' ? old : {});
      if (table === 'order_refunds') await refund(orderId, old);
      const age = (by: number) =>
        database.pool.query(`update ${table} set updated_at = now() - make_interval(secs => $1)`, [
          by,
        ]);

      await age(seconds);
      await assertAttention(orderId, []);
      await age(seconds + MARGIN + 1);
      await assertAttention(orderId, ['overdue']);
    });
  }

  it('takes the deadlines from the configuration, up to its largest values', async () => {
    const orderId = await order({ ...PROCESSING, updated_at: ago(90) });
    await refund(orderId, { ...OPEN_REFUND, ...RESTOCK });
    const attentionWith = async (limits: object) =>
      (await createOrderReader(database.pool, { ...LIMITS, ...limits }).read('demo', orderId))
        ?.attention;

    assert.deepEqual(await attentionWith({ stepDeadlineMs: 3_000 }), ['overdue']);
    for (const attentionAfterSeconds of [2_000_000, 31_536_000]) {
      assert.deepEqual(
        await attentionWith({ stepDeadlineMs: 2_000_000_000, attentionAfterSeconds }),
        [],
      );
    }
  });

  it('a finished order needs no operator, and a stuck one is never overdue', async () => {
    const old = { updated_at: ago(9e6) };
    const orderId = await order(old);
    await refund(orderId, { ...old, status: 'confirmed' });
    await refund(orderId, { ...old, status: 'cancelled', amount_minor: 0 });
    await assertAttention(orderId, []);

    await database.pool.query('delete from orders');
    await assertAttention(await order({ ...STUCK, ...old }), ['compensation-stuck']);
  });

  it('an order has each value of its refunds once', async () => {
    const orderId = await order();
    const overdue = { ...OPEN_REFUND, updated_at: ago(9e6) };
    for (const columns of [STUCK_REFUND, STUCK_REFUND, overdue, overdue, OPEN_REFUND]) {
      await refund(orderId, columns);
    }

    await assertAttention(orderId, ['overdue', 'refund-stuck']);
    assert.equal(await gauge('orders_needing_attention{attention="refund-stuck"}'), 1);
    assert.equal(await gauge('orders_needing_attention{attention="compensation-stuck"}'), 0);
    assert.equal(await gauge('attention_refunds'), 2);
  });

  it('a stuck refund is counted and listed without its order’s row', async () => {
    await refund(anOrder().orderId, STUCK_REFUND);

    assert.equal(await gauge('orders_needing_attention{attention="refund-stuck"}'), 1);
    assert.equal((await createRefundStore(database.pool).needingAttention(undefined)).length, 1);
  });

  it('the filter combines with the others, with a search and with pages', async () => {
    const userId = randomUUID();
    const [stuck, withRefund] = [await order({ ...STUCK, user_id: userId }), await order()];
    await refund(withRefund, STUCK_REFUND);
    const foreign = await insertOrder(database.pool, 'other', STUCK);
    const healthy = await order({ user_id: userId });

    assert.deepEqual(await listed({ attention: true, tenant: 'other' }), [foreign]);
    assert.deepEqual(await listed({ attention: true, status: 'confirmed' }), [withRefund]);
    assert.deepEqual(await listed({ attention: true, q: userId }), [stuck]);
    assert.deepEqual(await listed({ attention: false, q: userId }), [healthy]);
    const lists = createOrderLists(database.pool, LIMITS);
    const filter = { tenant: undefined, attention: true };
    const first = await lists.page(filter, undefined, 2);
    const second = await lists.page(filter, first.next, 2);
    assert.deepEqual(
      [...first.orders, ...second.orders].map(({ id }) => id),
      [foreign, withRefund, stuck],
    );
    assert.equal(second.next, undefined);
  });

  it('an event stream sees an order become overdue, although its row does not change', async () => {
    const seen = await read(await order({ ...PROCESSING, updated_at: ago(60) }));
    const since = (limits: object) =>
      createOrderChanges(database.pool, { ...LIMITS, ...limits }).since([seen]);

    assert.equal((await since({})).size, 0);
    assert.deepEqual((await since({ stepDeadlineMs: 1_000 })).get(seen.id)?.attention, ['overdue']);
  });

  describe('the age of the oldest open order', () => {
    const minutesOf = async (status: string): Promise<number> =>
      Math.floor((await gauge(`oldest_open_order_seconds{status="${status}"}`)) / 600) * 10;
    const since = (created: number, updated: number) => ({
      created_at: ago(created * 60 + 1),
      updated_at: ago(updated * 60 + 1),
    });

    it('counts from the deadline of a wait', async () => {
      await order({ ...PROCESSING, ...WAITING, ...since(20, 20) });
      assert.equal(await gauge('oldest_open_order_seconds{status="processing"}'), 0);

      await order({ ...PROCESSING, ...WAITING, ...since(50, 50) });
      assert.equal(await minutesOf('processing'), 20);
    });

    it('is not hidden by an older order that has just ended its wait', async () => {
      await order({ ...PROCESSING, ...WAITED, ...since(90, 0) });
      await order({ ...PROCESSING, ...since(40, 40) });

      assert.equal(await minutesOf('processing'), 40);
    });

    it('leaves the customer’s wait out of a compensation', async () => {
      await order({ ...COMPENSATING, ...WAITING, ...since(40, 10) });

      assert.equal(await minutesOf('compensating'), 10);
    });
  });

  describe('amountRefunded', () => {
    const withStep = (state: string) => ({
      ...STUCK_REFUND,
      steps: [
        { name: 'refund', state },
        { name: 'restock', state: state === 'stuck' ? 'done' : 'stuck' },
      ],
    });

    for (const [what, columns, counts] of [
      ['paid while the restock is stuck', withStep('done'), true],
      ['paid while the restock runs', { ...withStep('done'), status: 'processing' }, true],
      ['resolved while the restock is stuck', withStep('resolved'), true],
      ['finished', { ...withStep('done'), status: 'confirmed' }, true],
      ['stuck', withStep('stuck'), false],
      ['not started', OPEN_REFUND, false],
      [
        'failed later while the restock is stuck',
        { ...withStep('done'), failed_later_at: new Date() },
        false,
      ],
    ] as const) {
      it(`${counts ? 'counts' : 'leaves out'} a refund that is ${what}`, async () => {
        const orderId = await order();
        await refund(orderId, { ...columns, amount_minor: 300 });

        assert.equal((await read(orderId)).money.amountRefunded, counts ? 300 : 0);
      });
    }
  });
});
