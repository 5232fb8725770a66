import assert from 'node:assert/strict';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import type { FakeStripe } from '../support/fake-stripe/server.ts';
import { startShopServices } from '../support/shop-services.ts';
import type { Behavior, ShopCall, ShopServices } from '../support/shop-services.ts';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { freeEventsAt } from '../../src/saga/client/temporal/wakes.ts';
import { command } from '../cli/command.ts';
import { stackOf } from '../support/launched-stack.ts';
import { ended } from '../support/money.ts';
import { loseRows } from '../support/records.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { isUp } from '../support/wire.ts';

const SECRET = 'whsec_test';
const ORDER = {
  userId: 'ada',
  amount: 3_000,
  currency: 'USD',
  paymentMethod: 'pm_card_visa',
  items: [{ sku: 'DEFAULT', quantity: 1 }],
};
const WAIT_SECONDS = 5 * 86_400;

describe('an order that waits', () => {
  let stripe: FakeStripe;
  let shop: ShopServices;
  let stack: RunningStack;
  /** Its orders have local steps and manual capture. It has other deadlines, and plans `gift`, which the worker has retired. */
  let otherApi: string;
  let behaviors: Record<string, Behavior>;
  let id: string;
  const calls: ShopCall[] = [];

  const read = async () => (await stack.get(`/orders/${id}`)).json as OrderDocument;
  const stepOf = async (name: string) => (await read()).steps.find((step) => step.name === name)!;
  const cli = (args: string[], env = {}) =>
    command({ DATA_DIR: stack.env['DATA_DIR'], ...env }, args);
  const wake = () => stack.send(`/orders/${id}/wake`);
  const reviews = () =>
    calls.filter((call) => call.key === `${id}:custom#points` && !call.isCompensation).length;
  const intent = () => stripe.intentOf(id).id;
  const refundInDashboard = (amount: number) =>
    stripe.account.refund({ payment_intent: intent(), amount: String(amount) });
  const notify = () =>
    stripe.sendWebhooksTo({
      url: `http://127.0.0.1:${stack.env['PORT']!}/stripe/webhook`,
      secret: SECRET,
    });
  const untilStuck = () => until(async () => (await read()).status === 'needs_attention');
  const resolve = (more = {}) =>
    stack.send(`/orders/${id}/undo/resolve`, {
      token: 'ops-token',
      body: { step: 'payment', why: 'test', ...more },
    });

  async function place(options: { api?: string } = {}, change = {}): Promise<void> {
    const headers = { prefer: 'respond-async' };
    id = String(
      (await stack.post({ ...ORDER, ...change }, { ...options, headers })).json['orderId'],
    );
  }

  async function placeInReview(options?: { api: string }): Promise<void> {
    behaviors = { points: 'waits' };
    await place(options);
    await until(async () => (await stepOf('custom#points')).waitingSince !== undefined);
  }

  /** The first poll comes five seconds into the review, when the order no longer counts as quick. */
  async function placeInLongReview(options?: { api: string }): Promise<void> {
    await placeInReview(options);
    await until(() => reviews() > 1);
  }

  async function decide(behavior: Behavior = 'works'): Promise<void> {
    behaviors = { points: behavior };
    await wake();
  }

  async function assertCancelledFor(cause: string, reason = 'order-cancelled'): Promise<void> {
    await ended(stack, id);
    const order = await read();
    assert.deepEqual(
      [order.status, order.reason, order.cancelRequest?.cause, order.attention],
      ['cancelled', reason, cause, []],
    );
    assert.deepEqual(await stack.inventory.kinds(id), ['reserve', 'release']);
    const { exitCode, out } = await cli(['explain', id]);
    assert.equal(exitCode, 0, out);
  }

  before(async function () {
    this.timeout(180_000);
    stripe = await startFakeStripe();
    shop = await startShopServices(
      (call) => {
        calls.push(call);
        return behaviors[call.isCompensation ? `undo ${call.name}` : call.name] ?? 'works';
      },
      () => undefined,
    );
    const giftUrl = shop.env.ORDER_CHECKS.replace('fraud=', '').replace('fraud', 'gift');
    stack = await startStack({
      ...shop.env,
      ORDER_STEPS: `${shop.env.ORDER_STEPS},gift:retired=${giftUrl}`,
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_SECRET_KEY: stripe.secretKey,
      STRIPE_API_URL: stripe.url,
      // As during a rotation.
      STRIPE_WEBHOOK_SECRET: `whsec_old, ${SECRET}`,
      SPLIT_ROLES: 'off',
      ORDER_STEP_WAIT_SECONDS: String(WAIT_SECONDS),
    });
    otherApi = await stack.startApi({
      ORDER_STEPS: `${shop.env.ORDER_STEPS},gift=${giftUrl}`,
      ORDER_STEP_WAIT_SECONDS: '600',
      STEP_EXECUTION: 'local',
      PAYMENT_CAPTURE: 'manual',
      STEP_DEADLINE_MS: '10000',
      ATTENTION_AFTER_SECONDS: '3',
    });
  });
  // Unless a test asks for notifications, neither they nor the feed of changes tell an order anything.
  beforeEach(() => {
    behaviors = {};
    stripe.sendWebhooksTo(undefined);
    stripe.deny('list-events');
  });
  after(async () => {
    await stopStack();
    await Promise.all([stripe.close(), shop.close()]);
  });

  describe('and whose money is gone', () => {
    it('is cancelled during its review by a full refund, and says why', async () => {
      await placeInReview();
      notify();

      refundInDashboard(3_000);

      await assertCancelledFor('payment-refunded');
      assert.deepEqual(
        [stripe.moneyOf(id).refunded, (await read()).amountRefunded],
        [3_000, 3_000],
      );
      assert.match((await cli(['status', id])).out, /because the payment was refunded in full/);
      assert.equal((await stepOf('custom#points')).details, undefined);
    });

    it('is not confirmed although the notification is lost', async () => {
      await placeInLongReview();
      refundInDashboard(1_000);
      refundInDashboard(2_000);

      await decide();

      await assertCancelledFor('payment-refunded');
    });

    it('is not confirmed after a slow reservation', async () => {
      await stack.inventory.faults([{ operation: 'reserve', fault: 'error-before', status: 503 }]);
      try {
        await place();
        await until(async () => {
          const { endedAt = '' } = await stepOf('payment');
          return Date.now() - Date.parse(endedAt) > 5_000;
        });
        refundInDashboard(3_000);
      } finally {
        await stack.inventory.faults([]);
      }

      await assertCancelledFor('payment-refunded');
    });

    it('is not confirmed if staff have captured its hold and refunded it', async () => {
      await placeInLongReview({ api: otherApi });
      stripe.account.capture(intent());
      refundInDashboard(3_000);

      await decide();

      await assertCancelledFor('payment-refunded');
    });

    it('is not confirmed if a crash has lost the record of its local steps', async () => {
      behaviors = { points: 'is late' };
      await place({ api: otherApi });
      await until(() => reviews() > 0);

      await stack.whileDown('worker', () => {
        behaviors = {};
        stripe.account.capture(intent());
        return Promise.resolve(refundInDashboard(3_000));
      });

      await until(() => isUp(`http://127.0.0.1:${stack.env['PORT']!}/readyz`));
      await assertCancelledFor('payment-refunded');
    });

    it('is not confirmed if Postgres loses it just before its commit', async () => {
      await placeInLongReview();
      refundInDashboard(3_000);
      behaviors = { label: 'is late' };
      await wake();
      await until(() => calls.some(({ key }) => key === `${id}:custom#label`));
      const { sagaId } = await read();

      await loseRows(stack, { ids: [id] });

      await stack.temporal.workflow.result(sagaId);
      await assertCancelledFor('payment-refunded');
    });

    it('is not confirmed after a dispute, whose compensation needs an operator', async () => {
      await placeInLongReview();
      stripe.account.dispute(intent());

      await decide();

      await untilStuck();
      assert.equal((await resolve()).status, 202);
      await assertCancelledFor('payment-disputed', 'resolved-by-operator');
      assert.equal(stripe.moneyOf(id).refunded, 0);
    });

    it('waits with its commit while the payment cannot be read', async () => {
      await placeInLongReview();
      refundInDashboard(3_000);
      stripe.deny('list-events', 'list-refunds');
      const before = stripe.requests.length;

      await decide();
      const reads = () =>
        stripe.requests.slice(before).filter(({ operation }) => operation === 'list-refunds');
      await until(() => reads().length > 2);
      stripe.deny('list-events');

      await assertCancelledFor('payment-refunded');
    });
  });

  it('is confirmed after a partial refund and an inquiry, and shows them', async () => {
    await placeInLongReview();
    refundInDashboard(2_999);
    stripe.account.dispute(intent(), 'warning_needs_response');

    await decide();

    assert.equal(await ended(stack, id), 'confirmed');
    const { amountRefunded, dispute } = await read();
    assert.deepEqual([amountRefunded, dispute?.status], [2_999, 'warning_needs_response']);
  });

  it('is confirmed by its stored view if the payment stays unreadable for a step deadline', async () => {
    await placeInLongReview({ api: otherApi });
    stripe.deny('list-events', 'list-refunds');

    await decide();

    assert.equal(await ended(stack, id), 'confirmed');
    const [{ updatedAt }, { endedAt }] = [await read(), await stepOf('capture')];
    assert.ok(Date.parse(updatedAt) - Date.parse(endedAt!) >= 10_000);
  });

  it('has the wait that it began with, whichever process shows or restarts it', async () => {
    const secondsOf = async (name: string) => {
      const { waitingSince = '', expiresAt = '' } = await stepOf(name);
      return (Date.parse(expiresAt) - Date.parse(waitingSince)) / 1_000;
    };

    await placeInReview({ api: otherApi });
    assert.equal(await secondsOf('custom#points'), 600);
    const { sagaId: workflowId } = await read();
    const { waitingSince } = await stepOf('custom#points');
    await stack.loseWorkflow(workflowId);
    await until(async () => {
      await wake();
      return (await stepOf('custom#points')).waitingSince !== waitingSince;
    });
    assert.equal(await secondsOf('custom#points'), 600);
    await decide();
    await ended(stack, id);
    assert.equal((await stepOf('custom#points')).expiresAt, undefined);

    await placeInReview();
    assert.equal(await secondsOf('custom#points'), WAIT_SECONDS);
    assert.match((await cli(['status', id])).out, /The wait expires at \d{4}-/);
    await stack.send(`/orders/${id}/cancel`);

    await place({}, { paymentMethod: 'pm_card_authenticationRequired' });
    await until(async () => (await stepOf('payment')).waitingSince !== undefined);
    assert.equal(await secondsOf('payment'), 1_800);
    await stack.send(`/orders/${id}/cancel`);
    await ended(stack, id);
  });

  it('still calls a retired step, which a new order does not plan', async () => {
    const called = async (options?: { api: string }) => {
      await place(options);
      assert.equal(await ended(stack, id), 'confirmed');
      return calls.filter(({ body }) => body.orderId === id).map(({ name }) => name);
    };

    assert.deepEqual(await called({ api: otherApi }), ['fraud', 'points', 'label', 'gift']);
    assert.deepEqual(await called(), ['fraud', 'points', 'label']);
  });

  it('makes doctor warn if a hold may expire first, and list a retired step', async () => {
    const { out } = await cli(['doctor'], { PAYMENT_CAPTURE: 'manual' });

    assert.match(out, /ok +ORDER_STEPS +points, label, gift \(retired\)/);
    assert.match(out, /warn +ORDER_STEP_WAIT_SECONDS +is 432000/);
  });

  for (const [behavior, end] of [
    ['works', 'confirmed'],
    ['rejects', 'cancelled'],
  ] as const) {
    it(`outlasts a 404, and drops the details of its wait when it is ${end}`, async () => {
      await placeInReview();
      assert.deepEqual((await stepOf('custom#points')).details, { state: 'in review' });

      await decide('is not found');
      await until(async () => /404/.test((await stepOf('custom#points')).lastError ?? ''));
      await decide(behavior);

      assert.equal(await ended(stack, id), end);
      assert.equal((await read()).reason, end === 'confirmed' ? null : 'order-rejected');
      assert.equal((await stepOf('custom#points')).details, undefined);
    });
  }

  it('does not take 200 pending_review for an approval', async () => {
    await placeInReview({ api: otherApi });

    await decide('waits with 200');

    await until(async () => {
      assert.equal((await read()).status, 'processing');
      return /it has "status"/.test((await stepOf('custom#points')).lastError ?? '');
    });
    await decide('rejects');
    assert.deepEqual([await ended(stack, id), stripe.moneyOf(id).charged], ['cancelled', 0]);
  });

  it('has a wallet’s client secret beside its redirect, which only the shop gets', async () => {
    await place({}, { paymentMethod: 'pm_alipay', returnUrl: 'https://shop.example/' });
    await until(async () => (await read()).nextAction !== null);

    const { client_secret: clientSecret } = stripe.intentOf(id);
    const url = `${stripe.url}/authenticate/${intent()}`;
    assert.deepEqual((await read()).nextAction, { type: 'redirect', url, clientSecret });
    const shown = [
      (await stack.get(`/orders/${id}`, 'ops-token')).text,
      (await cli(['status', id])).out,
      (await cli(['explain', id, '--json'])).out,
    ];
    assert.ok(shown.every((text) => text.includes(id) && !text.includes(clientSecret)));
    await stack.send(`/orders/${id}/cancel`);
  });

  it('stops its history from growing with wakes', async () => {
    await placeInReview();
    const handle = stack.temporal.workflow.getHandle((await read()).sagaId);
    const length = async () => (await handle.describe()).historyLength;
    const startMs = (await handle.describe()).startTime.getTime();
    while ((await length()) < freeEventsAt(Date.now() - startMs)) await wake();
    const [before, begunMs] = [await length(), Date.now()];

    for (let round = 0; round < 30; round += 1) {
      const responses = await Promise.all(Array.from({ length: 10 }, wake));
      assert.ok(responses.every(({ status }) => status === 202));
    }

    // In each ten seconds, a wake and two polls at most.
    const periods = Math.ceil((Date.now() - begunMs) / 10_000) + 1;
    assert.ok((await length()) - before < periods * 40, `${before} to ${await length()} events`);
    behaviors = {};
    await until(async () => (await wake()).json['status'] === 'confirmed');
  });

  it('stops being payable when it is cancelled during 3-D Secure, although two services are down', async () => {
    behaviors = { 'undo label': 'fails' };
    await stack.inventory.faults([{ operation: 'release', fault: 'error-before', status: 503 }]);
    try {
      await place({}, { paymentMethod: 'pm_card_authenticationRequired' });
      await until(async () => (await stepOf('payment')).waitingSince !== undefined);

      await stack.send(`/orders/${id}/cancel`);

      await until(async () => (await stepOf('payment')).compensationState === 'done');
      const { status, attention } = await read();
      assert.deepEqual([status, attention, stripe.moneyOf(id).open], ['compensating', [], 0]);
    } finally {
      behaviors = {};
      await stack.inventory.faults([]);
    }
    assert.equal(await ended(stack, id), 'cancelled');
  });

  it('says what a partial capture has taken, also after another error and a resolve', async () => {
    await placeInReview({ api: otherApi });
    stripe.account.capture(intent()).amount_received = 2_000;

    await decide('rejects');

    await untilStuck();
    stripe.deny('list-events', 'retrieve', 'cancel');
    await stack.send(`/orders/${id}/undo/retry`, {
      token: 'ops-token',
      body: { step: 'payment', why: 'test' },
    });
    await until(async () => !(await stepOf('payment')).compensationLastError?.includes('$20'));
    const { out } = await cli(['status', id]);
    assert.match(out, /Charged \$20.00 of \$30.00 at the provider, refund needs an operator/);
    assert.doesNotMatch(out, /hold/i);
    assert.match(String((await resolve({ paidOutside: true })).json['detail']), /captured \$20.00/);
    assert.match(String((await resolve()).json['warning']), /captured \$20.00/);
    await ended(stack, id);
    assert.match((await cli(['status', id])).out, /Charged \$20.00 of \$30.00.*check the provider/);
  });

  it('shows a partial capture during its review, once a read has met it', async () => {
    await placeInReview({ api: otherApi });
    stripe.account.capture(intent()).amount_received = 2_000;
    notify();

    refundInDashboard(500);

    await until(async () => (await read()).amountCaptured === 2_000);
    assert.match((await cli(['status', id])).out, /Charged \$20.00 of \$30.00 at the provider\n/);
    const { env } = await stackOf(stack.env['DATA_DIR']!);
    const notified = await fetch(`${otherApi}/payment-notifications`, {
      method: 'POST',
      headers: {
        authorization: `Bearer ${env['PAYMENT_TOKEN']!}`,
        'content-type': 'application/json',
      },
      body: JSON.stringify({ orderId: id }),
    });
    assert.equal(notified.status, 204);
    await stack.send(`/orders/${id}/cancel`);
  });

  it('does not say that the provider holds nothing if its hold cannot be read', async () => {
    await placeInReview({ api: otherApi });
    stripe.deny('list-events', 'retrieve', 'cancel');

    await decide('rejects');

    await untilStuck();
    const { status, json } = await resolve({ paidOutside: true });
    assert.equal(status, 409);
    assert.match(String(json['detail']), /could not be read, so it is unknown/);
  });
});
