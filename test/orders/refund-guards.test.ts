import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import pg from 'pg';
import { whyNotRefundable } from '../../src/api/orders/refund-rules.js';
import { refundScopeOf } from '../../src/orders/bind-refunds.js';
import { createPaymentUpdates } from '../../src/orders/payment-updates.js';
import type { PaymentUpdateDependencies } from '../../src/orders/payment-updates.js';
import { createLogger } from '../../src/platform/logger.js';
import { digestOf } from '../../src/saga/client/index.js';
import { withPayment } from '../../src/orders/store/order-rows.js';
import type { OrderRow } from '../../src/orders/store/order-rows.js';
import { createRefundStore } from '../../src/orders/store/refunds.js';
import type { RefundStore } from '../../src/orders/store/refunds.js';
import { startServer } from '../support/local-server.js';
import { anOrder, boundRefunds } from '../support/orders.js';
import { createDatabase } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { sharedTemporal } from '../support/temporal.js';

/** A refund's status, its decision, and the state of its step `refund`. */
const STATES = {
  pending: ['processing', null, 'running'],
  paid: ['confirmed', 'keep', 'done'],
  resolved: ['confirmed', 'keep', 'resolved'],
  rejected: ['cancelled', 'undo', 'refused'],
} as const;

describe('the guards of a refund of an order of 1000', () => {
  let database: TestDatabase;
  let store: RefundStore;
  let order: OrderRow;

  before(async () => {
    database = await createDatabase('orders');
    store = createRefundStore(database.pool);
  });
  beforeEach(() => {
    const input = anOrder({ amountMinor: 1_000 });
    const row = { tenant: 'demo', id: input.orderId, input, status: 'confirmed', decision: 'keep' };
    order = { ...row, attention: [] } as unknown as OrderRow;
  });
  after(() => database.drop());

  async function addRefund(amount: number, is: keyof typeof STATES): Promise<string> {
    const id = `REF-${randomUUID()}`;
    const [status, decision, state] = STATES[is];
    const steps = [{ name: 'refund', key: `${id}:refund`, state, compensationState: 'none' }];
    await database.pool.query(
      `insert into order_refunds
         (refund_id, workflow_id, order_id, tenant, amount_minor, currency, restock, plan, status, decision, steps)
       values ($1, $1, $2, 'demo', $3, 'JPY', false, '{refund}', $4, $5, $6)`,
      [id, order.id, amount, status, decision, JSON.stringify(steps)],
    );
    return id;
  }

  /** @returns `admitted`, or the slug of the problem. */
  async function ask(amountMinor: number, restock = false, support = {}): Promise<string> {
    const refund = { refundId: 'new', orderId: order.id, amountMinor, currency: 'JPY', restock };
    const others = await store.ofOrder('demo', order.id);
    const supported = { isSupported: true, isUpgraded: true, ...support };
    return (
      whyNotRefundable(refund, withPayment(order, others, null), others, supported)?.type.slug ??
      'admitted'
    );
  }

  it('admit the remainder and no more, counting pending refunds but not rejected ones', async () => {
    await addRefund(300, 'paid');
    await addRefund(200, 'pending');
    await addRefund(400, 'rejected');

    assert.deepEqual([await ask(500), await ask(501)], ['admitted', 'refund-exceeds-charge']);
  });

  it('admit a restock only with the whole remainder', async () => {
    await addRefund(300, 'paid');

    assert.deepEqual(
      [await ask(700, true), await ask(699, true)],
      ['admitted', 'validation-failed'],
    );
  });

  it('admit no restock beside a pending refund, which may still fail', async () => {
    await addRefund(300, 'pending');

    assert.deepEqual([await ask(700), await ask(700, true)], ['admitted', 'validation-failed']);
  });

  it('admit none unless the order is confirmed', async () => {
    for (const status of ['processing', 'compensating', 'needs_attention', 'cancelled'] as const) {
      order = { ...order, status };

      assert.equal(await ask(100), 'order-not-refundable');
    }
  });

  it('admit none that the payment service or an older worker cannot handle', async () => {
    assert.equal(await ask(100, false, { isSupported: false }), 'refunds-not-supported');
    assert.equal(await ask(100, false, { isUpgraded: false }), 'refunds-not-supported');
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
