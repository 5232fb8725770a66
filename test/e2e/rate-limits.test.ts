import assert from 'node:assert/strict';
import { PAUSED } from '../support/fake-stripe/account.ts';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import type { FakeStripe } from '../support/fake-stripe/server.ts';
import { startShopServices } from '../support/shop-services.ts';
import type { Behavior, ShopCall, ShopServices } from '../support/shop-services.ts';
import { tokenBucket } from '../support/token-bucket.ts';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { ATTEMPT_OVERHEAD_MS, FIRST_BACKOFF_MS } from '../../src/saga/common/index.ts';
import { ended } from '../support/money.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

const ORDER = {
  userId: 'ada',
  amount: 3_000,
  currency: 'USD',
  paymentMethod: 'pm_card_visa',
  items: [{ sku: 'DEFAULT', quantity: 1 }],
};
const TIMEOUT_MS = 4_000;
/**
 * The deadline holds two whole attempts, because it also applies to the steps that a test does not limit. A busy machine
 * can pause a process for longer than one timeout.
 */
const DEADLINE_MS = 2 * (TIMEOUT_MS + ATTEMPT_OVERHEAD_MS + FIRST_BACKOFF_MS);
/** At one order per second, so many take more than three deadlines. */
const SALE_ORDERS = (3 * DEADLINE_MS) / 1_000 + 4;
const PAID = { charges: 1, charged: 3_000, refunded: 0, held: 0, open: 0 };

describe('a service at its limit', () => {
  let stripe: FakeStripe;
  let shop: ShopServices;
  let stack: RunningStack;
  /** Its orders have local steps and manual capture. */
  let otherApi: string;
  let behaviorOf: (call: ShopCall) => Behavior;

  const read = async (id: string) => (await stack.get(`/orders/${id}`)).json as OrderDocument;
  const place = async (options: { api?: string } = {}) =>
    String(
      (await stack.post(ORDER, { ...options, headers: { prefer: 'respond-async' } })).json[
        'orderId'
      ],
    );
  const placeMany = (count: number, options?: { api: string }) =>
    Promise.all(Array.from({ length: count }, () => place(options)));
  const limitStep = (name: string, isLimited: (call: ShopCall) => boolean) => {
    behaviorOf = (call) =>
      call.name === name && !call.isCompensation && isLimited(call) ? 'limits' : 'works';
  };

  async function eventsOf(id: string) {
    const { rows } = await stack.ordersPool.query<{ workflow_id: string }>(
      'select workflow_id from orders where order_id = $1',
      [id],
    );
    return (await stack.temporal.workflow.getHandle(rows[0]!.workflow_id).fetchHistory()).events!;
  }

  const overflowsOf = async (id: string) =>
    (await eventsOf(id))
      .flatMap((event) => event.activityTaskScheduledEventAttributes?.taskQueue?.name ?? [])
      .filter((name) => name.includes('/overflow/'));

  async function assertAllConfirmed(ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      await ended(stack, id);
      const { status, reason, steps } = await read(id);
      const why = JSON.stringify({ reason, steps });
      assert.deepEqual([status, stripe.moneyOf(id)], ['confirmed', PAID], why);
    }
  }

  async function assertRefunded(id: string, reason: string): Promise<void> {
    await ended(stack, id);
    const order = await read(id);
    assert.deepEqual([order.status, order.reason], ['cancelled', reason]);
    assert.deepEqual(stripe.moneyOf(id), { ...PAID, refunded: 3_000 });
    assert.deepEqual(await stack.inventory.kinds(id), ['reserve', 'release']);
  }

  before(async function () {
    this.timeout(180_000);
    stripe = await startFakeStripe();
    shop = await startShopServices((call) => behaviorOf(call));
    stack = await startStack({
      ...shop.env,
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_SECRET_KEY: stripe.secretKey,
      STRIPE_API_URL: stripe.url,
      SPLIT_ROLES: 'off',
      STEP_TIMEOUT_MS: String(TIMEOUT_MS),
      STEP_DEADLINE_MS: String(DEADLINE_MS),
    });
    otherApi = await stack.startApi({ STEP_EXECUTION: 'local', PAYMENT_CAPTURE: 'manual' });
  });
  beforeEach(() => {
    behaviorOf = () => 'works';
    stripe.heal();
    stripe.account.setFault(undefined);
  });
  after(async () => {
    await stopStack();
    await Promise.all([stripe.close(), shop.close()]);
  });

  // This comes first, because a worker that has just had 429s holds new payments back.
  it('ends each order at its first deadline while the retries for a paused account meet Stripe’s limit', async () => {
    const first = stripe.requests.length;
    const creates = () => stripe.requests.slice(first).filter((one) => one.operation === 'create');
    stripe.account.setFault(PAUSED);
    const ids = [...(await placeMany(3)), ...(await placeMany(3, { api: otherApi }))];
    // Until the service has seen ten failures, a 429 is a limit.
    await until(() => creates().length >= 20);
    stripe.setRateLimit({ perSecond: 1, isPerEndpoint: true });

    for (const id of ids) {
      await ended(stack, id);
      const { status, reason } = await read(id);
      assert.deepEqual(
        [status, reason, await overflowsOf(id), stripe.moneyOf(id).charges],
        ['cancelled', 'payment-unavailable', [], 0],
      );
    }
    assert.ok(creates().some(({ fault }) => fault === 'rate-limit'));
  });

  it('confirms a sale that takes Stripe more than three deadlines, and serves a refund first', async () => {
    const earlier = await place();
    await assertAllConfirmed([earlier]);
    stripe.setRateLimit({ perSecond: 2 });

    const ids = await placeMany(SALE_ORDERS);
    const refund = await stack.send(`/orders/${earlier}/refunds`, {
      headers: { 'idempotency-key': 'refund' },
      body: { amount: 100 },
    });

    assert.equal(refund.json['status'], 'succeeded');
    assert.ok(ids.some((id) => stripe.moneyOf(id).charges === 0));
    await assertAllConfirmed(ids);
    assert.ok((await Promise.all(ids.map(overflowsOf))).flat().includes('orders/overflow/payment'));
    const metrics = await (await fetch(`http://127.0.0.1:${stack.env['PORT']!}/metrics`)).text();
    assert.match(metrics, /_count\{step="payment",direction="forward",result="limited"\} [1-9]/);
  });

  it('confirms orders with local steps and manual capture at Stripe’s limit', async () => {
    stripe.setRateLimit({ perSecond: 1, isPerEndpoint: true });

    await assertAllConfirmed(await placeMany(SALE_ORDERS / 2, { api: otherApi }));
  });

  it('refunds no charged order for a limited step, while its check’s rejections go on', async () => {
    const mayCall = tokenBucket(1);
    limitStep('label', () => !mayCall());
    const ids = await placeMany(SALE_ORDERS);
    await until(() => ids.every((id) => stripe.moneyOf(id).charges === 1));
    const limiting = behaviorOf;
    behaviorOf = (call) => (call.name === 'fraud' ? 'rejects' : limiting(call));

    const rejected = await stack.post(ORDER);

    assert.equal(rejected.status, 422);
    const labelled = shop.lines.filter(
      ({ name, orderId }) => name === 'label' && ids.includes(orderId),
    );
    assert.ok(labelled.length < ids.length);
    await assertAllConfirmed(ids);
  });

  it('confirms an order whose check returns only 429 for more than a deadline', async () => {
    let firstMs: number | undefined;
    limitStep('fraud', () => Date.now() - (firstMs ??= Date.now()) < DEADLINE_MS * 1.3);

    await assertAllConfirmed([await place()]);
  });

  it('cancels an order that waits in an overflow queue', async () => {
    limitStep('points', () => true);
    const id = await place();
    await until(async () => (await overflowsOf(id)).includes('orders/overflow/custom#points'));

    await stack.send(`/orders/${id}/cancel`);

    await assertRefunded(id, 'order-cancelled');
  });

  it('ends charged orders if a step returns only 429', async () => {
    limitStep('points', () => true);

    const ids = await placeMany(6);

    for (const id of ids) await assertRefunded(id, 'custom-unavailable');
    const failures = (await eventsOf(ids[0]!)).map(
      (event) => event.activityTaskFailedEventAttributes?.failure?.applicationFailureInfo?.type,
    );
    assert.ok(failures.includes('StepLimited'));
  });

  it('ends an order that alone is limited, while others are served', async () => {
    let limited: string | undefined;
    limitStep('label', ({ body }) => body.orderId === (limited ??= body.orderId));
    const id = await place();
    await until(() => limited !== undefined);

    await until(async () => {
      await assertAllConfirmed([await place()]);
      return (await read(id)).status !== 'processing';
    });

    await assertRefunded(id, 'custom-unavailable');
  });

  it('confirms new orders while a step limits only its compensations', async () => {
    let isRejecting = true;
    let limited = 0;
    behaviorOf = ({ name, isCompensation }) => {
      if (name === 'label' && !isCompensation && isRejecting) return 'rejects';
      if (name !== 'points' || !isCompensation) return 'works';
      limited += 1;
      return 'limits';
    };
    const rejected = await placeMany(8);
    await until(() =>
      rejected.every((id) =>
        shop.lines.some((one) => one.orderId === id && one.kind === 'rejected'),
      ),
    );
    isRejecting = false;
    await until(() => limited > 20);

    await assertAllConfirmed(await placeMany(6));

    await until(() => rejected.every((id) => stripe.moneyOf(id).refunded === 3_000));
  });
});
