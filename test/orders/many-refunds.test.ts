import assert from 'node:assert/strict';
import pg from 'pg';
import type { ReportedRefund } from '../../src/domain/payment-contract.ts';
import { createPaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import type { PaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import { withPayment } from '../../src/orders/store/order-rows.ts';
import { refundKeyOf } from '../../src/orders/store/refund-rows.ts';
import { createRefundStore } from '../../src/orders/store/refunds.ts';
import type { RefundStore } from '../../src/orders/store/refunds.ts';
import { limitsOf, parseConfig } from '../../src/platform/config/config.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';

const UI = { namespace: 'default', temporalUiUrl: undefined };
const STUCK = { status: 'needs_attention', steps: [{ name: 'refund', state: 'stuck' }] };

describe('an order with many refunds', () => {
  let database: TestDatabase;
  let pool: pg.Pool;
  let store: RefundStore;
  let mirror: PaymentMirror;
  let receivedBytes = 0;

  before(async () => {
    database = await createDatabase('orders');
    pool = new pg.Pool({ connectionString: database.url });
    pool.on('connect', (client) => {
      (client as pg.Client).connection.stream.on('data', (chunk: Buffer) => {
        receivedBytes += chunk.length;
      });
    });
    store = createRefundStore(pool);
    const limits = limitsOf(parseConfig({}));
    mirror = createPaymentMirror(pool, limits, UI, createLogger('test', 'silent'));
  });
  beforeEach(() => pool.query('delete from order_refunds'));
  after(async () => {
    await pool.end();
    await database.drop();
  });

  async function showPayment(orderId: string): Promise<void> {
    const state = (await mirror.store.read(orderId))!;
    const providerRefunds = state.refunds.map(({ id, input }): ReportedRefund => ({
      id: `re_${id}`,
      refundKey: refundKeyOf(id),
      isCompensation: false,
      amount: input.amountMinor,
      status: 'pending',
      pendingReason: null,
      failureCode: null,
      createdAt: state.now.toISOString(),
    }));
    const view = { version: 1, state: 'charged', amountCharged: 1_000, dispute: null };
    await mirror.add(state, { ...view, providerRefunds });
  }

  async function orderWith(refunds: number): Promise<string> {
    const orderId = await insertOrder(pool, 'demo');
    for (let count = 0; count < refunds; count += 1)
      await insertRefund(pool, 'demo', orderId, { ...STUCK, amount_minor: 1 });
    await showPayment(orderId);
    return orderId;
  }

  for (const [name, work] of Object.entries<(orderId: string) => Promise<unknown>>({
    'the list of its refunds': (orderId) => store.ofOrder('demo', orderId),
    'the list of stuck refunds': () => store.needingAttention('demo'),
    'a new view of its payment': showPayment,
  })) {
    it(`reads about ten times the bytes for ten times the refunds, for ${name}`, async () => {
      async function bytesWith(refunds: number): Promise<number> {
        await pool.query('delete from order_refunds');
        const orderId = await orderWith(refunds);
        receivedBytes = 0;
        await work(orderId);
        return receivedBytes;
      }

      const [few, many] = [await bytesWith(10), await bytesWith(100)];

      assert.ok(many < 11 * few, `${few} bytes for 10 refunds, and ${many} for 100`);
    });
  }

  it('does not sort all refunds of its payment again for each refund', async () => {
    async function timesReadWith(count: number): Promise<number> {
      const { order, refunds } = (await mirror.store.read(await orderWith(count)))!;
      const payment = order.payment!;
      let reads = 0;
      const providerRefunds = payment.view.providerRefunds.map((one) => ({
        ...one,
        get createdAt() {
          reads += 1;
          return one.createdAt;
        },
      }));
      const paid = refunds.map((one) => ({ ...one, status: 'confirmed' as const, steps: null }));
      withPayment(order, paid, { ...payment, view: { ...payment.view, providerRefunds } });
      return reads;
    }

    const [few, many] = [await timesReadWith(10), await timesReadWith(100)];

    assert.ok(many < 20 * few, `${few} reads for 10 refunds, and ${many} for 100`);
  });

  it('shows each refund with what the payment of its own order reports', async () => {
    const [first, unread] = [await orderWith(2), await insertOrder(pool, 'demo')];
    await orderWith(2);
    await insertRefund(pool, 'demo', unread, STUCK);
    await insertRefund(pool, 'demo', first, STUCK);
    await showPayment(first);

    const rows = [
      ...(await store.needingAttention('demo')),
      ...(await store.ofOrder('demo', first)),
    ];

    assert.equal(rows.length, 9);
    for (const { id, input, reported } of rows)
      assert.equal(reported?.id, input.orderId === unread ? undefined : `re_${id}`);
  });
});
