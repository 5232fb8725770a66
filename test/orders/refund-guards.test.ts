import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import pg from 'pg';
import { refundOf, whyNotRefundable } from '../../src/api/money/refund-rules.ts';
import type { RefundAsked } from '../../src/api/money/refund-rules.ts';
import { refundScopeOf } from '../../src/orders/bind-refunds.ts';
import { createPaymentUpdates } from '../../src/money/mirror/payment-updates.ts';
import type { PaymentUpdateDependencies } from '../../src/money/mirror/payment-updates.ts';
import { withPayment } from '../../src/orders/store/order-rows.ts';
import type { OrderRow } from '../../src/orders/store/order-rows.ts';
import { createRefundStore } from '../../src/orders/store/refunds.ts';
import type { RefundStore } from '../../src/orders/store/refunds.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { digestOf } from '../../src/saga/internal/index.ts';
import type { Queryable } from '../../src/util/queryable.ts';
import { startServer } from '../support/local-server.ts';
import { anOrder, boundRefunds } from '../support/orders.ts';
import { createDatabase, lockWaiters } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { until } from '../support/until.ts';

/** A refund's status, its decision, and the state of its step `refund`. */
const STATES = {
  pending: ['processing', null, 'running'],
  paid: ['confirmed', 'keep', 'done'],
  resolved: ['confirmed', 'keep', 'resolved'],
  rejected: ['cancelled', 'undo', 'refused'],
} as const;

const BOOK = { sku: 'BOOK', quantity: 1 };
const pens = (quantity: number) => [{ sku: 'PEN', quantity }];

describe('the guards of a refund of an order of 1000', () => {
  let database: TestDatabase;
  let store: RefundStore;
  let order: OrderRow;

  before(async () => {
    database = await createDatabase('orders');
    store = createRefundStore(database.pool);
  });
  beforeEach(() => {
    const input = anOrder({ amountMinor: 1_000, items: [...pens(3), BOOK] });
    const row = { tenant: 'demo', id: input.orderId, input, status: 'confirmed', decision: 'keep' };
    order = { ...row, attention: [], moneyActions: [] } as unknown as OrderRow;
  });
  after(() => database.drop());

  async function addRefund(
    amount: number,
    is: keyof typeof STATES,
    items?: object[] | 'all',
    db: Queryable = database.pool,
  ): Promise<string> {
    const id = `REF-${randomUUID()}`;
    const [status, decision, state] = STATES[is];
    const steps = [{ name: 'refund', key: `${id}:refund`, state, compensationState: 'none' }];
    await db.query(
      `insert into order_refunds
         (refund_id, workflow_id, order_id, tenant, amount_minor, currency, restock, plan, status, decision, steps, items)
       values ($1, $1, $2, 'demo', $3, 'JPY', $7, '{refund}', $4, $5, $6, $8)`,
      [
        id,
        order.id,
        amount,
        status,
        decision,
        JSON.stringify(steps),
        items !== undefined,
        typeof items === 'object' ? JSON.stringify(items) : null,
      ],
    );
    return id;
  }

  const current = async () => withPayment(order, await store.ofOrder('demo', order.id), null);

  async function decide(asked: RefundAsked, support = {}) {
    const locked = await current();
    const refund = refundOf('new', asked, locked);
    const all = { hasRefunds: true, hasReturns: true };
    return { refund, problem: whyNotRefundable(asked, refund, locked, { ...all, ...support }) };
  }

  /** @returns the refund, or the slug of the problem. */
  async function admit(asked: RefundAsked, support = {}) {
    const { refund, problem } = await decide(asked, support);
    return problem?.type.slug ?? { amount: refund.amountMinor, items: refund.items };
  }

  /** @returns `admitted`, or the slug of the problem. */
  async function ask(amount: number, support = {}): Promise<string> {
    const result = await admit({ amount }, support);
    return typeof result === 'string' ? result : 'admitted';
  }

  const restock = (asked: RefundAsked = {}, support = {}) =>
    admit({ restock: true, ...asked }, support);

  it('admit the remainder and no more, counting pending refunds but not rejected ones', async () => {
    await addRefund(300, 'paid');
    await addRefund(200, 'pending');
    await addRefund(400, 'rejected');

    assert.deepEqual([await ask(500), await ask(501)], ['admitted', 'refund-exceeds-charge']);
  });

  it('release the whole reservation with any part of the money, also beside a pending refund', async () => {
    await addRefund(300, 'pending');

    assert.deepEqual(await restock({ amount: 500 }), { amount: 500, items: undefined });
    assert.deepEqual(await restock({ amount: 0 }), { amount: 0, items: undefined });
    assert.deepEqual(await restock(), { amount: 700, items: undefined });
  });

  it('admit the units that are still out and no more, counting pending returns but not rejected ones', async () => {
    await addRefund(100, 'paid', pens(1));
    await addRefund(100, 'pending', pens(1));
    await addRefund(100, 'rejected', pens(1));

    assert.deepEqual(await restock({ amount: 1, items: pens(1) }), { amount: 1, items: pens(1) });
    for (const items of [pens(2), [BOOK, { sku: 'pen', quantity: 1 }]])
      assert.equal(await restock({ amount: 1, items }), 'restock-exceeds-order');
  });

  it('name the first item that exceeds the order, and count the others', async () => {
    const asked = { restock: true, amount: 1, items: [...pens(5), { ...BOOK, quantity: 2 }] };

    assert.match((await decide(asked)).problem?.message ?? '', /still out by 2 × PEN and 1 more/);
  });

  it('fix the units of a whole restock, so that it takes none of a pending return', async () => {
    await addRefund(100, 'pending', pens(1));

    assert.deepEqual(await restock(), { amount: 900, items: [...pens(2), BOOK] });
  });

  it('keep counting the units of a refund that fails later', async () => {
    await store.markFailedLater('demo', await addRefund(1_000, 'paid', 'all'), 'expired_card');

    assert.deepEqual((await current()).returnable, []);
    assert.equal(await restock({ items: [BOOK] }), 'restock-exceeds-order');
    assert.deepEqual(await restock(), { amount: 1_000, items: [] });
  });

  it('take goods back after the full refund, once', async () => {
    await addRefund(1_000, 'paid');
    assert.deepEqual(await restock(), { amount: 0, items: undefined });
    assert.deepEqual(await restock({ items: [BOOK] }), { amount: 0, items: [BOOK] });

    await addRefund(0, 'paid', 'all');
    assert.equal(await restock(), 'refund-exceeds-charge');
    assert.equal(await restock({ amount: 0 }), 'restock-exceeds-order');
  });

  it('take goods back without money from a service that makes no refunds', async () => {
    const support = { hasRefunds: false };

    assert.deepEqual(await restock({ amount: 0 }, support), { amount: 0, items: undefined });
    assert.equal(await restock({}, support), 'refunds-not-supported');
  });

  it('admit no return that the inventory service cannot handle', async () => {
    const support = { hasReturns: false };

    assert.equal(await restock({ items: pens(1) }, support), 'returns-not-supported');
    assert.deepEqual(await restock({ amount: 1 }, support), { amount: 1, items: undefined });
  });

  it('admit none unless the order is confirmed', async () => {
    for (const status of ['processing', 'compensating', 'needs_attention', 'cancelled'] as const) {
      order = { ...order, status };

      assert.equal(await ask(100), 'order-not-refundable');
      assert.equal(await restock({ amount: 0 }), 'order-not-refundable');
    }
  });

  it('admit none that the payment service cannot handle', async () => {
    assert.equal(await ask(100, { hasRefunds: false }), 'refunds-not-supported');
  });

  it('free the amount of a paid refund that fails later, once', async () => {
    const id = await addRefund(1_000, 'paid');

    const mark = () => store.markFailedLater('demo', id, 'expired_card');

    assert.deepEqual([await mark(), await mark(), await ask(1_000)], [true, false, 'admitted']);
  });

  for (const is of ['resolved', 'pending'] as const) {
    it(`keep the amount of a ${is} refund that the provider reports as failed`, async () => {
      const id = await addRefund(1_000, is);

      assert.equal(await store.markFailedLater('demo', id, 'expired_card'), false);
      assert.equal(await ask(1), 'refund-exceeds-charge');
    });
  }

  it('ask for a failure notification again until its refund has ended, and free only that refund', async () => {
    const [failed] = [await addRefund(600, 'pending'), await addRefund(400, 'paid')];
    const refunds = [{ refundKey: `${failed}:refund`, status: 'failed' }];
    const payment = await startServer((_, response) => {
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ state: 'captured', refunds }));
    });
    const { refresh } = createPaymentUpdates({
      payment: { url: payment.url, token: undefined },
      refunds: { wake: () => Promise.resolve() },
      refundStore: store,
      holds: { review: () => Promise.resolve(true) },
      logger: createLogger('test', 'silent'),
    } as unknown as PaymentUpdateDependencies);
    try {
      assert.equal(await refresh(order, true), false);
      await database.pool.query(
        `update order_refunds set status = 'confirmed', decision = 'keep', steps = jsonb_set(steps, '{0,state}', '"done"')
         where refund_id = $1`,
        [failed],
      );

      assert.equal(await refresh(order, true), true);
      assert.deepEqual([await ask(600), await ask(601)], ['admitted', 'refund-exceeds-charge']);
    } finally {
      payment.close();
    }
  });

  it('wait for a refund that another request is still adding, and then see it', async () => {
    await database.pool.query(
      `insert into orders (order_id, tenant, workflow_id, amount_minor, currency, items, payment_method, status, decision)
       values ($1, 'demo', $1, 1000, 'JPY', '[]', 'pm_ok', 'confirmed', 'keep')`,
      [order.id],
    );
    const [first, second] = [await database.pool.connect(), await database.pool.connect()];
    try {
      await first.query('begin');
      await store.lockOfOrder(first, 'demo', order.id);
      await addRefund(800, 'pending', undefined, first);

      let hasRead = false;
      const reading = store.lockOfOrder(second, 'demo', order.id).finally(() => (hasRead = true));
      await until(async () => hasRead || (await lockWaiters(database.pool)) === 1);
      await first.query('commit');

      assert.deepEqual(
        (await reading).map(({ input }) => input.amountMinor),
        [800],
      );
    } finally {
      for (const connection of [first, second]) connection.release(true);
    }
  });

  it('see a refund that was added just before the lock, even if the default isolation is repeatable read', async () => {
    // A bare pool, as behind a pooler, where the session cannot be configured.
    const options = '-c default_transaction_isolation=repeatable\\ read';
    const pool = new pg.Pool({ connectionString: database.url, options });
    const connection = await Connection.connect(await sharedTemporal());
    const refunds = boundRefunds(pool, new Client({ connection }), randomUUID());
    const [key, orderId] = [randomUUID(), order.id];
    const request = { tenant: 'demo', scope: refundScopeOf(orderId), key, workflowId: key };
    let seen: number[] = [];
    try {
      await refunds.start(
        { ...request, keyDigest: digestOf(key), requestHash: digestOf(key) },
        (refundId) => ({ refundId, orderId, amountMinor: 300, currency: 'JPY', restock: false }),
        {
          admit: async (tx) => {
            await addRefund(800, 'pending');
            const all = await store.lockOfOrder(tx, 'demo', orderId);
            seen = all.map(({ input }) => input.amountMinor);
          },
        },
      );
    } finally {
      await Promise.all([connection.close(), pool.end()]);
    }

    assert.deepEqual(seen.toSorted(), [300, 800]);
  });

  it('derive its ID from the order and the key, so that it survives the loss of all else', async () => {
    const connection = await Connection.connect(await sharedTemporal());
    const refunds = boundRefunds(database.pool, new Client({ connection }), randomUUID());
    // A new workflow ID and deleted rows stand for a Temporal and a Postgres that know nothing.
    async function idOf(orderId: string, key: string): Promise<string> {
      await database.pool.query('delete from claims; delete from order_refunds');
      const request = { tenant: 'demo', scope: refundScopeOf(orderId), workflowId: randomUUID() };
      const started = await refunds.start(
        { ...request, key, keyDigest: digestOf(key), requestHash: digestOf(key) },
        (refundId) => ({ refundId, orderId, amountMinor: 300, currency: 'JPY', restock: false }),
      );
      assert.ok('resourceId' in started);
      return started.resourceId;
    }
    try {
      const first = await idOf('ORD-1', 'a');

      assert.equal(await idOf('ORD-1', 'a'), first);
      assert.notEqual(await idOf('ORD-2', 'a'), first);
      assert.notEqual(await idOf('ORD-1', 'b'), first);
    } finally {
      await connection.close();
    }
  });
});
