import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { OrderDocument } from '../../../src/orders/documents.ts';
import { settlePayment } from '../../support/approval.ts';
import { ended } from '../../support/money.ts';
import { startStack } from '../../support/stack.ts';
import type { RunningStack, WireResponse } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { ApiError, PAUSED } from '../../support/fake-stripe/account.ts';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';

const SECRET = 'whsec_test';
const ORDER = {
  userId: 'u1',
  amount: 4_500,
  currency: 'USD',
  items: [{ sku: 'DEFAULT', quantity: 1 }],
};
const NOTHING = { charges: 0, charged: 0, refunded: 0, held: 0, open: 0 };
const PAID = { ...NOTHING, charges: 1, charged: 4_500 };

const idOf = ({ json }: WireResponse): string => String(json['orderId']);

describe('npm start with PAYMENT_PROVIDER=stripe and manual capture', () => {
  let stripe: FakeStripe;
  let stack: RunningStack;

  const sendWebhooks = (copies: number, isThin = false) =>
    stripe.sendWebhooksTo({
      url: `http://127.0.0.1:${stack.env['PORT']!}/stripe/webhook`,
      secret: SECRET,
      copies: () => copies,
      isThin: () => isThin,
    });
  const pay = (paymentMethod: string, change = {}) =>
    stack.post({ ...ORDER, paymentMethod, ...change });
  const read = async (order: WireResponse) =>
    (await stack.get(`/orders/${idOf(order)}`)).json as OrderDocument;
  const refund = (order: WireResponse, body: object) =>
    stack.send(`/orders/${idOf(order)}/refunds`, {
      body,
      headers: { 'idempotency-key': randomUUID() },
    });
  const signalsOf = async ({ json }: WireResponse) => {
    const handle = stack.temporal.workflow.getHandle(String(json['sagaId']));
    await handle.result();
    return (await handle.fetchHistory()).events?.filter(
      (event) => event.workflowExecutionSignaledEventAttributes,
    ).length;
  };

  before(async function () {
    this.timeout(180_000);
    stripe = await startFakeStripe();
    stack = await startStack({
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_SECRET_KEY: stripe.secretKey,
      STRIPE_API_URL: stripe.url,
      STRIPE_WEBHOOK_SECRET: SECRET,
      PAYMENT_CAPTURE: 'manual',
      SPLIT_ROLES: 'off',
    });
  });
  beforeEach(() => {
    sendWebhooks(2);
    stripe.deny();
  });
  after(async () => {
    await stack.stop();
    await stripe.close();
  });

  it('charges, and shows the payment’s id', async () => {
    const order = await pay('pm_card_visa');

    assert.deepEqual([order.status, stripe.moneyOf(idOf(order))], [201, PAID]);
    assert.deepEqual(
      [(await read(order)).paymentId, await signalsOf(order)],
      [stripe.intentOf(idOf(order)).id, 0],
    );
  });

  it('shows a decline’s code', async () => {
    const order = await pay('pm_card_visa_chargeDeclinedInsufficientFunds');

    assert.equal(order.json['declineCode'], 'insufficient_funds');
    assert.deepEqual(
      [order.status, (await read(order)).failure],
      [402, { declineCode: 'insufficient_funds' }],
    );
  });

  it('alerts and waits while the account is paused, and then confirms the order', async () => {
    stripe.account.setFault(PAUSED);
    let hasEnded = false;
    const placing = pay('pm_card_visa').finally(() => (hasEnded = true));
    const hasAlerted = async () => (await stack.log('payment')).includes('"account-fault"');

    await until(async () => hasEnded || hasAlerted());
    stripe.account.setFault(undefined);

    const orderId = idOf(await placing);
    assert.deepEqual([await ended(stack, orderId), stripe.moneyOf(orderId)], ['confirmed', PAID]);
    await until(hasAlerted);
  });

  it('retries less often while Stripe fails, and then pays once', async () => {
    const recover = stripe.reject('create', new ApiError(503, 'Stripe is down.'));
    const headers = { prefer: 'respond-async' };
    const order = await stack.post({ ...ORDER, paymentMethod: 'pm_card_visa' }, { headers });
    const workflow = stack.temporal.workflow.getHandle(String(order.json['sagaId']));

    // The payment service asks for one second.
    await until(async () => {
      const [call] = (await workflow.describe()).raw.pendingActivities ?? [];
      return Number(call?.currentRetryInterval?.seconds) >= 2;
    }).finally(recover);

    const orderId = idOf(order);
    assert.deepEqual([await ended(stack, orderId), stripe.moneyOf(orderId)], ['confirmed', PAID]);
  });

  it('cancels the hold of a sold-out order', async () => {
    const order = await pay('pm_card_visa', { items: [{ sku: 'SOLD-OUT', quantity: 1 }] });

    assert.deepEqual([order.status, stripe.moneyOf(idOf(order))], [422, NOTHING]);
    assert.deepEqual(order.json['skus'], ['SOLD-OUT']);
  });

  it('charges a ConfirmationToken, with the order’s description', async () => {
    const token = stripe.account.createToken('pm_card_visa', { isManual: true });

    const order = await pay(token, { description: 'Two books' });

    assert.deepEqual([order.status, stripe.moneyOf(idOf(order))], [201, PAID]);
    assert.equal(stripe.intentOf(idOf(order)).description, 'Two books');
  });

  it('resumes after 3-D Secure when the webhook comes', async () => {
    const order = await pay('pm_card_authenticationRequired', {
      returnUrl: 'https://shop.example/done',
    });

    await settlePayment(order, 'approve');

    assert.ok(await signalsOf(order));
    assert.deepEqual(
      [(await read(order)).status, stripe.moneyOf(idOf(order))],
      ['confirmed', PAID],
    );
  });

  it('resumes without a webhook when the shop reads the order, and stores no client secret', async () => {
    sendWebhooks(0);
    const order = await pay('pm_card_authenticationRequired');
    const { id, client_secret: clientSecret } = stripe.intentOf(idOf(order));
    assert.deepEqual(order.json['nextAction'], { type: 'client_secret', clientSecret });

    stripe.account.settle(id, true);

    assert.deepEqual(
      [await ended(stack, idOf(order)), stripe.moneyOf(idOf(order))],
      ['confirmed', PAID],
    );
    const logs = (await Promise.all((['api', 'payment'] as const).map(stack.log))).join();
    assert.ok(!logs.includes(clientSecret) && !logs.includes(stripe.secretKey));
  });

  it('refunds in parts, and rejects what an outside refund has taken', async () => {
    const order = await pay('pm_card_visa');
    stripe.account.refund({ payment_intent: stripe.intentOf(idOf(order)).id, amount: '4000' });

    const responses = [await refund(order, { amount: 300 }), await refund(order, { amount: 300 })];

    assert.deepEqual(
      responses.map(({ json }) => json['type'] ?? json['status']),
      ['succeeded', '/problems/refund-exceeds-charge'],
    );
    assert.deepEqual(
      [stripe.moneyOf(idOf(order)).refunded, (await read(order)).amountRefunded],
      [4_300, 4_300],
    );
  });

  for (const [events, copies, isThin] of [
    ['snapshot', 1, false],
    ['thin', 1, true],
    ['lost', 0, false],
  ] as const) {
    it(`shows an outside refund and a dispute, with ${events} events`, async () => {
      const order = await pay('pm_card_visa');
      const { id } = stripe.intentOf(idOf(order));
      sendWebhooks(copies, isThin);
      // Only one of the two ways may tell the order.
      if (copies > 0) stripe.deny('list-events');

      stripe.account.refund({ payment_intent: id, amount: '2000' });
      await until(async () => (await read(order)).amountRefunded === 2_000);
      stripe.account.dispute(id);
      await until(async () => (await read(order)).dispute?.status === 'needs_response');

      assert.equal((await refund(order, {})).json['type'], '/problems/order-disputed');
    });
  }

  it('frees the amount of a refund that fails after it has succeeded', async () => {
    const order = await pay('pm_card_visa');
    const location = (await refund(order, {})).headers.get('location')!;
    const { id } = stripe.account
      .refunds()
      .find(({ metadata }) => metadata['order_id'] === idOf(order))!;

    stripe.account.settleRefund(id, 'failed');

    await until(async () => (await stack.get(location)).json['status'] === 'failed');

    assert.deepEqual([(await read(order)).amountRefunded, stripe.moneyOf(idOf(order))], [0, PAID]);
  });
});
