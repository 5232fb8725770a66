import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import Stripe from 'stripe';
import { ApiError } from '../support/fake-stripe/account.ts';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import type { FakeStripe } from '../support/fake-stripe/server.ts';
import type { Movement } from '../../src/domain/account/index.ts';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { command } from '../cli/command.ts';
import { assertMovementsAddUp } from '../support/movements.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startReceiver } from '../webhooks/support.ts';
import type { Event, Receiver } from '../webhooks/support.ts';

const SECRET = 'whsec_test';
const ORDER = { userId: 'u1', amount: 4_500, currency: 'USD', paymentMethod: 'pm_card_visa' };
const IN_STOCK = { items: [{ sku: 'DEFAULT', quantity: 1 }] };
const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const AT_ONCE = { prefer: 'respond-async, wait=0' };

describe('an order whose money changes at Stripe', () => {
  let stripe: FakeStripe;
  let stack: RunningStack;
  let receiver: Receiver;

  const webhookUrl = () => `http://127.0.0.1:${stack.env['PORT']!}/stripe/webhook`;
  const sendWebhooks = (options: { copies?: () => number; isThin?: () => boolean } = {}) =>
    stripe.sendWebhooksTo({
      url: webhookUrl(),
      secret: SECRET,
      ...options,
    });
  const place = async (change: object, headers = {}) =>
    String((await stack.post({ ...ORDER, ...change }, { headers })).json['orderId']);
  const read = async (id: string) => (await stack.get(`/orders/${id}`)).json as OrderDocument;
  const refundsOf = async (id: string) =>
    (await stack.get(`/orders/${id}/refunds`)).json['refunds'] as RefundDocument[];
  const refund = (id: string, body: object, headers = {}) =>
    stack.send(`/orders/${id}/refunds`, {
      body,
      headers: { 'idempotency-key': randomUUID(), ...headers },
    });
  const resolve = (path: string, step: string) =>
    stack.send(`/orders/${path}/resolve`, {
      token: 'ops-token',
      body: { step, why: 'bank transfer' },
    });
  const cli = (...args: string[]) => command({ DATA_DIR: stack.env['DATA_DIR']! }, args);
  const intentOf = (id: string) => stripe.intentOf(id).id;
  const inDashboard = (id: string, amount: number) =>
    stripe.account.refund({ payment_intent: intentOf(id), amount: String(amount) });
  const lastRefundOf = (id: string) =>
    stripe.account.refunds().findLast(({ payment_intent }) => payment_intent === intentOf(id))!.id;
  const untilOrder = (id: string, is: (order: OrderDocument) => boolean) =>
    until(async () => is(await read(id)));
  const untilKept = (id: string) =>
    untilOrder(id, ({ attention }) => attention.join() === 'money-kept');

  async function eventOf(id: string, type: string): Promise<Event['data']> {
    const find = () =>
      receiver.received
        .map(({ body }) => JSON.parse(body) as Event)
        .findLast((event) => event.type === type && event.data['orderId'] === id);
    await until(() => find() !== undefined);
    return find()!.data;
  }

  async function assertExplained(id: string): Promise<void> {
    const { exitCode, out, err } = await cli('explain', id);
    assert.equal(exitCode, 0, out + err);
  }

  before(async function () {
    this.timeout(180_000);
    [stripe, receiver] = await Promise.all([startFakeStripe(), startReceiver()]);
    stack = await startStack({
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_SECRET_KEY: stripe.secretKey,
      SPLIT_ROLES: 'off',
      STRIPE_API_URL: stripe.url,
      STRIPE_WEBHOOK_SECRET: SECRET,
      ATTENTION_AFTER_SECONDS: '3',
      STEP_TIMEOUT_MS: '3000',
      RECONCILE_INTERVAL_SECONDS: '1',
    });
    await stack.send('/webhook-endpoints', { body: { url: receiver.url } });
  });
  beforeEach(() => {
    stripe.heal();
    sendWebhooks();
  });
  after(async () => {
    await stack.stop();
    await stripe.close();
    receiver.close();
  });

  for (const mode of ['regular', 'local']) {
    it(`keeps its payment ID and its date if it is rebuilt from a history with ${mode} steps`, async () => {
      const api = await stack.startApi({ ...stack.env, STEP_EXECUTION: mode });
      const { json } = await stack.post(
        { ...ORDER, ...IN_STOCK },
        { api, headers: { prefer: 'wait=60' } },
      );
      const [id, handle] = [
        String(json['orderId']),
        stack.temporal.workflow.getHandle(String(json['sagaId'])),
      ];
      await handle.result();

      await stack.ordersPool.query(
        'with lost as (delete from claims where resource_id = $1) delete from orders where order_id = $1',
        [id],
      );

      await untilOrder(id, ({ status }) => status === 'confirmed');
      const { paymentId, createdAt } = await read(id);
      assert.deepEqual(
        [paymentId, createdAt],
        [intentOf(id), (await handle.describe()).startTime.toISOString()],
      );
      assert.ok((await stack.get(`/orders?search=${intentOf(id)}`)).text.includes(id));
    });
  }

  it('holds a resolve until its payment is permanently unreadable, and reports the dispute that it has missed', async () => {
    stripe.deny('refund');
    let restoreReads = (): void => {};
    try {
      const id = await place(SOLD_OUT, AT_ONCE);
      await untilOrder(id, ({ status }) => status === 'needs_attention');
      stripe.deny(
        'refund',
        'retrieve',
        'list-refunds',
        'list-disputes',
        'list-events',
        'retrieve-dispute',
      );
      stripe.account.dispute(intentOf(id));

      await resolve(`${id}/undo`, 'payment');
      await untilOrder(id, ({ steps }) => steps[0]?.hold?.paymentUnread === true);

      const missing = new ApiError(404, 'No such payment.', { code: 'resource_missing' });
      restoreReads = stripe.reject('list-refunds', missing);
      stripe.deny('refund');
      const { json } = await resolve(`${id}/undo`, 'payment');

      assert.match(String(json['warning']), /Check the provider first: .* and for a dispute/);
      await untilOrder(
        id,
        ({ status, steps }) =>
          status === 'cancelled' && steps[0]?.interventions?.[0]?.paymentUnread === true,
      );
      restoreReads();
      stripe.deny();
      stripe.account.dispute(intentOf(id), 'won');

      await untilOrder(id, ({ dispute }) => dispute?.status === 'won');
      assert.match(
        (await cli('explain', id)).out,
        /could not be read and counts as paid, but the dispute is won/,
      );
    } finally {
      restoreReads();
      stripe.deny();
    }
  });

  it('needs an operator if the refund of a sold-out order fails later, and takes a new refund', async () => {
    const id = await place(SOLD_OUT);

    stripe.account.settleRefund(lastRefundOf(id), 'failed');

    await untilKept(id);
    assert.equal((await eventOf(id, 'order.needs_attention'))['amountRefunded'], 0);
    assert.equal((await eventOf(id, 'refund.failed'))['amount'], 4_500);
    assert.match((await cli('list', '--operator')).out, new RegExp(`${id}.*money-kept`));
    assert.match((await cli('status', id)).out, /\$45\.00 not returned: needs an operator/);
    await assertExplained(id);

    assert.equal((await refund(id, { restock: true })).json['type'], '/problems/validation-failed');
    assert.equal((await refund(id, {})).status, 201);
    const { attention, amountRefunded, status } = await read(id);
    assert.deepEqual([status, attention, amountRefunded], ['cancelled', [], 4_500]);
    assert.deepEqual([(await refund(id, {})).status, stripe.moneyOf(id).refunded], [409, 4_500]);
    await assertExplained(id);
  });

  it('needs an operator while Stripe asks for action on a refund that had succeeded', async () => {
    const id = await place(IN_STOCK);
    await refund(id, { amount: 1_000 });
    const before = await refundsOf(id);
    const made = stripe.account.refunds().find((one) => one.id === lastRefundOf(id))!;

    Object.assign(made, { status: 'requires_action' });
    // The read of `explain` shows the change to the payment service, whose feed then lists it.
    await cli('explain', id);

    const { attention, amountRefunded, returnedRefunds } = await eventOf(
      id,
      'order.needs_attention',
    );
    assert.deepEqual(
      [attention, amountRefunded, returnedRefunds],
      [
        ['refund-returned'],
        1_000,
        [{ providerRefundId: made.id, amount: 1_000, reason: 'requires_action' }],
      ],
    );
    assert.deepEqual((await read(id)).returnedRefunds, returnedRefunds);
    assert.deepEqual(await refundsOf(id), before);
    assert.match((await cli('list', '--operator')).out, new RegExp(`${id}.*refund-returned`));
    assert.match((await cli('status', id)).out, /has come back .*\(requires_action\)/);
    await assertExplained(id);

    stripe.account.settleRefund(made.id, 'failed');

    await untilOrder(
      id,
      (order) => order.attention.join() === 'refund-owed' && order.amountRefunded === 0,
    );
  });

  for (const [how, options] of [
    ['a snapshot event', {}],
    ['a thin event', { isThin: () => true }],
    ['the change feed, if the webhook is lost', { copies: () => 0 }],
  ] as const) {
    it(`learns of a refund in the Dashboard from ${how}`, async () => {
      sendWebhooks(options);
      const id = await place(IN_STOCK);

      inDashboard(id, 2_000);

      const event = await eventOf(id, 'refund.succeeded');
      assert.deepEqual([event['origin'], event['amount']], ['provider', 2_000]);
      assert.deepEqual([await refundsOf(id), (await read(id)).amountRefunded], [[event], 2_000]);
    });
  }

  it('has read the payment when it accepts a thin event, and rejects an old signature', async () => {
    sendWebhooks({ copies: () => 0 });
    const id = await place(IN_STOCK);
    inDashboard(id, 2_000);
    const send = async (objectId: string, ageSeconds: number) => {
      const related = { id: objectId, type: 'refund' };
      const event = { object: 'v2.core.event', type: 'v1.refund.created', related_object: related };
      const payload = JSON.stringify(event);
      const timestamp = Math.floor(Date.now() / 1_000) - ageSeconds;
      const signature = Stripe.webhooks.generateTestHeaderString({
        payload,
        secret: SECRET,
        timestamp,
      });
      const init = { method: 'POST', body: payload, headers: { 'stripe-signature': signature } };
      return (await fetch(webhookUrl(), init)).status;
    };

    assert.deepEqual([await send(lastRefundOf(id), 600), await send('re_unknown', 0)], [400, 200]);
    assert.deepEqual(
      [await send(lastRefundOf(id), 0), (await read(id)).amountRefunded],
      [200, 2_000],
    );
  });

  it('counts a refund in the Dashboard before it admits another one', async () => {
    sendWebhooks({ copies: () => 0 });
    const id = await place(IN_STOCK);
    inDashboard(id, 2_000);

    assert.equal((await refund(id, { amount: 2_501 })).json['refundable'], 2_500);
    assert.equal((await refund(id, { restock: true })).json['amount'], 2_500);
    assert.deepEqual(
      [(await read(id)).amountRefunded, stripe.moneyOf(id).refunded],
      [4_500, 4_500],
    );
    await assertExplained(id);
  });

  it('shows a dispute, and takes no refund until it is won', async () => {
    const id = await place(IN_STOCK);

    stripe.account.dispute(intentOf(id));

    const { dispute } = (await eventOf(id, 'order.disputed')) as OrderDocument;
    assert.deepEqual([dispute?.status, dispute?.amount], ['needs_response', 4_500]);
    assert.deepEqual((await read(id)).dispute, dispute);
    const rejected = await refund(id, { amount: 1 });
    assert.deepEqual([rejected.status, rejected.json['type']], [409, '/problems/order-disputed']);

    stripe.account.dispute(intentOf(id), 'won');
    assert.equal((await refund(id, { amount: 1 })).status, 201);
  });

  it('dates a dispute by its balance transaction, also if only the poll finds that', async () => {
    const id = await place(IN_STOCK);
    const opened = stripe.account.dispute(intentOf(id));
    await eventOf(id, 'order.disputed');
    const { dispute } = await read(id);
    const dateOfDispute = async () =>
      ((await stack.get(`/orders/${id}/movements`)).json['movements'] as Movement[])[1]?.providerAt;
    sendWebhooks({ copies: () => 0 });

    stripe.account.withdraw(opened, opened.created - 60);

    await until(async () => (await dateOfDispute()) !== undefined);
    assert.equal(await dateOfDispute(), new Date((opened.created - 60) * 1000).toISOString());
    assert.deepEqual((await read(id)).dispute, dispute);
  });

  it('has a net of 0 if Stripe gives back the refunded part of a lost dispute', async () => {
    const from = new Date().toISOString();
    const id = await place({ ...IN_STOCK, amount: 10_000 });
    await refund(id, { amount: 3_000 });
    stripe.account.dispute(intentOf(id));
    await eventOf(id, 'order.disputed');
    const lost = stripe.account.dispute(intentOf(id), 'lost');
    await untilOrder(id, ({ dispute }) => dispute?.status === 'lost');

    stripe.account.reinstate(lost, 3_000);

    await untilOrder(id, ({ dispute }) => dispute?.amount === 7_000);
    const { json } = await stack.get(`/orders/${id}/movements`);
    assert.deepEqual(
      (json['movements'] as Movement[]).map(({ kind, amount }) => `${kind} ${amount}`),
      ['charge 10000', 'refund -3000', 'dispute -10000', 'dispute-returned 3000'],
    );
    assert.deepEqual((await read(id)).attention, []);
    await assertExplained(id);
    await assertMovementsAddUp(stack, from);
  });

  it('needs an operator if a bank debit succeeds after the resolve, and takes another resolve', async () => {
    const id = await place({ ...IN_STOCK, paymentMethod: 'pm_processing' });
    await stack.send(`/orders/${id}/cancel`, { body: {} });
    await untilOrder(id, ({ status }) => status === 'needs_attention');
    await resolve(`${id}/undo`, 'payment');
    await untilOrder(
      id,
      ({ status, attention }) => status === 'cancelled' && attention.length === 0,
    );

    stripe.account.settle(intentOf(id), true);

    await untilKept(id);
    await assertExplained(id);
    assert.equal((await resolve(`${id}/undo`, 'payment')).status, 202);
    assert.deepEqual([(await read(id)).attention, (await refund(id, {})).status], [[], 409]);
  });

  it('holds a resolve if a bank debit has succeeded just before it', async () => {
    sendWebhooks({ copies: () => 0 });
    const id = await place({ ...IN_STOCK, paymentMethod: 'pm_processing' });
    await stack.send(`/orders/${id}/cancel`, { body: {} });
    await untilOrder(id, ({ status }) => status === 'needs_attention');
    stripe.fail('refund', 'rate-limit', 100);

    stripe.account.settle(intentOf(id), true);

    const { json } = await resolve(`${id}/undo`, 'payment');
    assert.match(String(json['warning']), /The call is held/);
    await untilOrder(id, ({ steps }) => steps[0]?.hold?.amountDue === 4_500);
  });

  describe('while the refund of a sold-out order is pending,', () => {
    async function stuckOrder(): Promise<string> {
      const id = await place({ ...SOLD_OUT, paymentMethod: 'pm_card_pendingRefund' }, AT_ONCE);
      await untilOrder(
        id,
        (order) => order.status === 'needs_attention' && order.amountPending === 4_500,
      );
      return id;
    }

    it('shows the reason, and ends as soon as the refund does', async () => {
      const id = await stuckOrder();
      assert.equal(typeof (await refundsOf(id))[0]?.pendingReason, 'string');

      stripe.account.settleRefund(lastRefundOf(id), 'succeeded');

      await untilOrder(id, ({ status }) => status === 'cancelled');
      assert.equal((await read(id)).amountRefunded, 4_500);
      // The compensation's own retry may end the order before the payment is read again.
      await until(async () => (await refundsOf(id)).length === 0);
    });

    it('warns at a resolve, and shows that the provider has paid after all', async () => {
      const id = await stuckOrder();

      const { json } = await resolve(`${id}/undo`, 'payment');
      // The stuck call keeps asking for its refund, so an attempt may be in flight.
      assert.match(
        String(json['warning']),
        /Pay nothing: the provider's refund is pending|Wait: a call may be in flight/,
      );

      await untilOrder(id, ({ status }) => status === 'cancelled');
      assert.deepEqual((await read(id)).debts?.[0]?.next, { do: 'wait', because: 'pending' });
      stripe.account.settleRefund(lastRefundOf(id), 'succeeded');
      await untilOrder(id, ({ amountRefunded }) => amountRefunded === 4_500);
    });
  });

  it('counts a refund that was resolved and made in the Dashboard once, and takes further ones', async () => {
    const id = await place(IN_STOCK);
    // The compensation of an earlier test's order may still be in flight.
    stripe.fail('refund', 'error-before', 1, intentOf(id));
    const { refundId } = (await refund(id, { amount: 2_000 }, AT_ONCE)).json;
    assert.equal((await eventOf(id, 'refund.needs_attention'))['refundId'], refundId);
    await resolve(`${id}/refunds/${String(refundId)}`, 'refund');

    inDashboard(id, 2_000);

    assert.equal((await eventOf(id, 'refund.succeeded'))['refundId'], refundId);
    assert.equal((await refund(id, { amount: 1_000 })).status, 201);
    assert.deepEqual(
      [(await read(id)).amountRefunded, stripe.moneyOf(id).refunded],
      [3_000, 3_000],
    );
    assert.equal((await refundsOf(id)).length, 2);
    await assertExplained(id);
  });

  for (const [what, [pay, takeBack]] of Object.entries({
    'its Dashboard refund has failed': [
      (id: string) => inDashboard(id, 4_500),
      (id: string) => stripe.account.settleRefund(lastRefundOf(id), 'failed'),
    ],
    'the shop has won its dispute': [
      (id: string) => stripe.account.dispute(intentOf(id)),
      (id: string) => stripe.account.dispute(intentOf(id), 'won'),
    ],
  } as const)) {
    it(`pays a full refund that got 503 and was resolved, once ${what}`, async () => {
      const id = await place(IN_STOCK);
      stripe.fail('refund', 'error-before', 1, intentOf(id));
      const replaces = String((await refund(id, {}, AT_ONCE)).json['refundId']);
      await eventOf(id, 'refund.needs_attention');
      await resolve(`${id}/refunds/${replaces}`, 'refund');
      pay(id);
      await eventOf(id, 'refund.succeeded');
      takeBack(id);
      await untilOrder(id, ({ failedRefunds }) => failedRefunds !== undefined);

      const { status } = await refund(id, { replaces });

      assert.deepEqual([status, stripe.moneyOf(id).refunded], [201, 4_500]);
    });
  }

  it('fails the audit if Stripe has the money of a declined order', async () => {
    const id = await place({ ...IN_STOCK, paymentMethod: 'pm_card_visa_chargeDeclined' });
    Object.assign(stripe.intentOf(id), { status: 'succeeded', amount_received: 4_500 });

    const { exitCode, out } = await cli('audit');

    assert.equal(exitCode, 5);
    assert.match(out, new RegExp(`${id}.*has charged \\$45\\.00, but the payment service`, 's'));
  });
});
