import assert from 'node:assert/strict';
import dns from 'node:dns';
import { mock } from 'node:test';
import { startServer } from '../../support/local-server.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import {
  alertCount,
  backUp,
  definite,
  newOrder,
  NOTHING,
  PAID,
  startOnFakeStripe,
  startStripeService,
  TOKEN,
} from './service.ts';
import type { StripeService } from './service.ts';

const NEEDS_ACTION = { paymentMethod: 'pm_card_authenticationRequired' };
const REFUNDED = { ...PAID, refunded: 1000 };

describe('the payment service in Stripe mode', () => {
  let database: TestDatabase;
  let stripe: FakeStripe;
  let service: StripeService;
  let stop: () => Promise<void>;
  let order: string;
  let firstRequest: number;

  const requests = (operation?: string) =>
    stripe.requests
      .slice(firstRequest)
      .filter((one) => one.operation === (operation ?? one.operation));
  const keysOf = (operation: string) => new Set(requests(operation).map(({ key }) => key));
  const paymentId = (): string => stripe.intentOf(order).id;
  const refundOutside = (amount: number) =>
    stripe.account.refund({ payment_intent: paymentId(), amount: String(amount) });
  const settleRefund = (status: 'succeeded' | 'failed'): void =>
    stripe.account.settleRefund(stripe.account.refundsOf(paymentId()).at(-1)!.id, status);
  const summaryOf = async (call: Promise<{ summary: string }>) => (await call).summary;

  before(async () => {
    ({ database, stripe, service, stop } = await startOnFakeStripe());
    await service.charge(newOrder());
  });
  beforeEach(() => {
    stripe.heal();
    order = newOrder();
    firstRequest = stripe.requests.length;
  });
  after(() => stop());

  describe('a charge', () => {
    it('takes two calls, and names the order at Stripe and the payment in its response', async () => {
      const { status, body } = await service.charge(order, { paymentCustomer: 'cus_1' });

      assert.deepEqual([status, body['paymentId']], [201, paymentId()]);
      assert.deepEqual(
        requests().map(({ operation }) => operation),
        ['create', 'confirm'],
      );
      const { metadata, customer } = stripe.intentOf(order);
      assert.deepEqual(metadata, { order_id: order, charge_key: `${order}:pay` });
      assert.equal(customer, 'cus_1');
      assert.deepEqual(await service.ledger(order), ['charge 1000']);
    });

    it('is cancelled before it is declined, and keeps its decline code', async () => {
      const card = { paymentMethod: 'pm_card_visa_chargeDeclinedInsufficientFunds' };
      stripe.fail('cancel', 'key-in-use');
      assert.equal((await service.charge(order, card)).status, 503);

      for (const { status, body } of [
        await service.charge(order, card),
        await service.charge(order, card),
      ]) {
        assert.deepEqual(
          [status, body['declineCode'], body['paymentId']],
          [402, 'insufficient_funds', paymentId()],
        );
      }
      assert.equal(stripe.intentOf(order).status, 'canceled');
    });

    for (const [declineCode, fields] of Object.entries({
      unknown_payment_method: { paymentMethod: 'pm_nobody' },
      unknown_customer: { paymentCustomer: 'nobody' },
      amount_too_large: { amount: 100_000_000 },
      amount_not_representable: { amount: 1050, currency: 'MGA' },
      invalid_currency: { currency: 'KPW' },
    })) {
      it(`is declined with ${declineCode}`, async () => {
        const { status, body } = await service.charge(order, fields);

        assert.deepEqual([status, body['declineCode']], [402, declineCode]);
        assert.deepEqual(stripe.intentsOf(order), []);
      });
    }

    it("reaches Stripe in Stripe's units, and the ledger in ours", async () => {
      await service.charge(order, { currency: 'ISK' });
      await service.refund(order, 300);

      assert.deepEqual(stripe.moneyOf(order), { ...PAID, charged: 100_000, refunded: 30_000 });
      assert.deepEqual(await service.ledger(order), ['charge 1000', 'refund 300']);
    });

    it('is made once if Stripe forgets its keys between two attempts', async () => {
      stripe.fail('confirm', 'error-after');
      stripe.fail('retrieve', 'key-in-use');
      assert.equal(await summaryOf(service.charge(order)), '503 provider-unavailable');
      stripe.expireKeys();

      assert.equal((await service.charge(order)).status, 201);
      assert.deepEqual(stripe.moneyOf(order), PAID);
    });

    it('changes its key after a stored 500, and not after a 429', async () => {
      stripe.fail('confirm', 'rate-limit');
      stripe.fail('confirm', 'error-before');

      assert.equal((await definite(() => service.charge(order))).status, 201);
      const [first, second, third] = requests('confirm').map(({ key }) => key);
      assert.equal(second, first);
      assert.notEqual(third, first);
    });

    it('continues when its caller disconnects', async () => {
      const url = await service.app.listen({ host: '127.0.0.1', port: 0 });
      const [create, caller] = [stripe.hold('create'), new AbortController()];
      const call = fetch(`${url}/charges`, {
        method: 'POST',
        headers: {
          authorization: `Bearer ${TOKEN}`,
          'content-type': 'application/json',
          'idempotency-key': `${order}:pay`,
        },
        body: JSON.stringify({
          orderId: order,
          amount: 1000,
          currency: 'EUR',
          paymentMethod: 'pm_ok',
        }),
        signal: caller.signal,
      });
      await create.arrived;
      caller.abort();
      await assert.rejects(call);
      create.release();

      await until(async () => (await service.ledger(order)).length > 0);
      assert.deepEqual(stripe.moneyOf(order), PAID);
    });

    it('is not found if nothing has sent it', async () => {
      assert.equal((await service.read(order))['status'], 404);
      assert.deepEqual(await service.ledger(order), []);
    });

    it('is read without a payment ID if Stripe has rejected its create', async () => {
      await service.charge(order, { paymentMethod: 'pm_nobody' });

      const charge = await service.read(order);

      assert.deepEqual(
        [charge['state'], charge['declineCode'], 'paymentId' in charge],
        ['declined', 'unknown_payment_method', false],
      );
    });

    it('takes a key of 255 characters', async () => {
      const body = { orderId: order, amount: 1000, currency: 'EUR', paymentMethod: 'pm_ok' };

      assert.equal((await service.send('/charges', order.padEnd(255, 'x'), body)).status, 201);
    });
  });

  describe('a pending payment', () => {
    it('shows its client secret on request, and neither stores nor logs it', async () => {
      assert.equal(await summaryOf(service.charge(order, NEEDS_ACTION)), '202 pending');

      const clientSecret = stripe.intentOf(order).client_secret;
      assert.deepEqual((await service.read(order))['nextAction'], {
        type: 'client_secret',
        clientSecret,
      });
      const { rows } = await database.pool.query('table provider_payments');
      assert.doesNotMatch(JSON.stringify(rows) + service.log(), /_secret_|sk_test_/);
    });

    it('redirects if it has a return URL, and is paid after the approval', async () => {
      const fields = { ...NEEDS_ACTION, returnUrl: 'https://bücher.example/danke' };
      await service.charge(order, fields);
      const { next_action: action } = stripe.account.intentOf(paymentId());
      assert.equal(action?.redirect_to_url?.return_url, 'https://xn--bcher-kva.example/danke');
      const { url } = (await service.read(order))['nextAction'] as { url: string };

      await fetch(url, { method: 'POST', body: new URLSearchParams({ result: 'approve' }) });

      assert.equal((await service.charge(order, fields)).status, 201);
      assert.equal((await service.read(order))['nextAction'], undefined);
      assert.deepEqual(stripe.moneyOf(order), PAID);
    });

    it('is declined after a failed authentication', async () => {
      await service.charge(order, NEEDS_ACTION);
      stripe.account.settle(paymentId(), false);

      const { body } = await service.charge(order, NEEDS_ACTION);
      assert.equal(body['declineCode'], 'payment_intent_authentication_failure');
      assert.deepEqual(stripe.moneyOf(order), NOTHING);
    });

    it('is declined without a code if an update has cleared its error', async () => {
      await service.charge(order, NEEDS_ACTION);
      stripe.account.settle(paymentId(), false);
      Object.assign(stripe.intentOf(order), { last_payment_error: null, latest_charge: 'ch_1' });

      const charge = await service.read(order);

      assert.deepEqual([charge['state'], 'declineCode' in charge], ['declined', false]);
      assert.equal((await service.charge(order, NEEDS_ACTION)).status, 402);
      assert.deepEqual(stripe.moneyOf(order), NOTHING);
    });

    it('is refunded if the approval overtakes the cancel', async () => {
      await service.charge(order, NEEDS_ACTION);
      const cancel = stripe.hold('cancel');
      const compensation = service.compensate(order);
      await cancel.arrived;
      stripe.account.settle(paymentId(), true);
      cancel.release();

      assert.equal(await summaryOf(compensation), '200 refunded');
      assert.deepEqual(stripe.moneyOf(order), REFUNDED);
    });

    it('is not reported as voided while it is processing', async () => {
      await service.charge(order, { paymentMethod: 'pm_processing' });
      assert.equal((await service.compensate(order)).status, 503);
      stripe.account.settle(paymentId(), false);

      assert.equal(await summaryOf(service.compensate(order)), '200 voided');
      assert.deepEqual(stripe.moneyOf(order), NOTHING);
    });
  });

  describe('a hold', () => {
    it('is captured, or voided without a refund', async () => {
      const soldOut = newOrder();
      await Promise.all([service.authorize(order), service.authorize(soldOut)]);
      await Promise.all([service.capture(order), service.compensate(soldOut)]);

      assert.deepEqual(await service.ledger(order), ['authorize 1000', 'charge 1000']);
      assert.deepEqual(await service.ledger(soldOut), ['authorize 1000', 'void 0']);
      assert.deepEqual([stripe.moneyOf(order), stripe.moneyOf(soldOut)], [PAID, NOTHING]);
    });

    it('is neither captured nor refunded for another order', async () => {
      await service.authorize(order);
      const [path, orderId] = [`/charges/${order}:pay`, newOrder()];

      const responses = [
        await service.send(`${path}/capture`, `${orderId}:cap`, { orderId }),
        await service.send(`${path}/refunds`, `${orderId}:refund`, { orderId, amount: 300 }),
      ];

      for (const { summary } of responses) assert.equal(summary, '422 order-mismatch');
      assert.deepEqual(stripe.moneyOf(order), { ...NOTHING, held: 1000 });
    });

    it('cannot be refunded', async () => {
      await service.authorize(order);

      assert.equal((await service.refund(order, 300)).body['failureCode'], 'nothing_charged');
      assert.deepEqual(requests('refund'), []);
    });

    it('cannot be captured after it expired', async () => {
      await service.authorize(order);
      stripe.account.cancel(paymentId(), 'automatic');

      const { status, body } = await service.capture(order);
      assert.deepEqual([status, body['declineCode']], [402, 'expired']);
      assert.equal(await summaryOf(service.compensate(order)), '200 voided');
    });
  });

  describe('a compensation', () => {
    it('stops a confirm that is in flight', async () => {
      const confirm = stripe.hold('confirm');
      const charge = service.charge(order);
      await confirm.arrived;

      assert.equal(await summaryOf(service.compensate(order)), '200 voided');
      confirm.release();
      assert.equal(await summaryOf(charge), '409 charge-voided');
      assert.deepEqual(stripe.moneyOf(order), NOTHING);
    });

    it('refunds the 700 that remain after an outside refund of 300', async () => {
      await service.charge(order);
      refundOutside(300);

      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
      assert.deepEqual(stripe.moneyOf(order), REFUNDED);
      assert.deepEqual(await service.ledger(order), ['charge 1000', 'refund 300', 'refund 700']);
    });

    it('refunds what remains if an outside refund overtakes it', async () => {
      await service.charge(order);
      const refund = stripe.hold('refund');
      const compensation = service.compensate(order);
      await refund.arrived;
      refundOutside(300);
      refund.release();

      assert.equal(await summaryOf(compensation), '200 refunded');
      assert.deepEqual(stripe.moneyOf(order), REFUNDED);
    });

    it('does not send a pending or failed refund again, and ends when an operator has refunded', async () => {
      await service.charge(order, { paymentMethod: 'pm_card_pendingRefund' });
      assert.equal((await service.compensate(order)).status, 503);
      assert.equal((await service.compensate(order)).status, 503);
      settleRefund('failed');
      stripe.expireKeys();

      for (let attempt = 0; attempt < 3; attempt += 1) {
        assert.equal(await summaryOf(service.compensate(order)), '422 refund-needs-operator');
      }
      assert.equal(requests('refund').length, 1);
      refundOutside(1000);
      settleRefund('succeeded');
      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
    });

    it('needs an operator while the charge is disputed, and refunds once the dispute is won', async () => {
      await service.charge(order, { paymentMethod: 'pm_card_createDispute' });

      for (const { summary, body } of [
        await service.compensate(order),
        await service.compensate(order),
      ]) {
        assert.deepEqual(
          [summary, body['failureCode']],
          ['422 refund-needs-operator', 'charge_disputed'],
        );
      }
      stripe.account.dispute(paymentId(), 'won');
      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
      assert.deepEqual(stripe.moneyOf(order), REFUNDED);
    });

    it('sends nothing if partial refunds have returned the whole charge', async () => {
      await service.charge(order);
      await service.refund(order, 400);
      await service.refund(order, 600, 'second');

      assert.equal(await summaryOf(service.compensate(order)), '200 already-refunded');
      assert.deepEqual([requests('refund').length, stripe.moneyOf(order)], [2, REFUNDED]);
    });

    it('needs an operator if the outside refund that had ended it fails', async () => {
      await service.charge(order);
      const { id } = refundOutside(400);
      refundOutside(600);
      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
      stripe.account.settleRefund(id, 'failed');

      const { summary, body } = await service.compensate(order);

      assert.equal(summary, '422 refund-needs-operator');
      assert.match(String(body['detail']), /^400 of 1000 .*\(expired_or_canceled_card\)/);
      assert.deepEqual(requests('refund'), []);
    });

    it('says why a refund is pending, although a later one has no reason', async () => {
      await service.charge(order);
      Object.assign(refundOutside(400), {
        status: 'pending',
        pending_reason: 'insufficient_funds',
      });

      const { status, body } = await service.compensate(order);

      assert.deepEqual([status, body['pendingReason']], [503, 'insufficient_funds']);
      assert.equal(stripe.account.refundsOf(paymentId()).length, 2);
    });

    it('waits for an outside refund that is pending without a reason', async () => {
      await service.charge(order);
      refundOutside(1000).status = 'pending';

      const { status, body } = await service.compensate(order);

      assert.deepEqual([status, 'pendingReason' in body], [503, false]);
      assert.match(String(body['detail']), /^A refund is pending at the provider\. /);
      settleRefund('succeeded');
      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
      assert.deepEqual(requests('refund'), []);
    });

    it('counts the refunds on a second page', async () => {
      await service.charge(order);
      for (let count = 0; count < 101; count += 1) refundOutside(1);

      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
      assert.deepEqual(
        requests('refund').map(({ params }) => params['amount']),
        ['899'],
      );
      assert.equal((await service.ledger(order)).length, 103);
    });

    it('rejects the key of another order', async () => {
      await service.charge(order);
      const body = { orderId: newOrder(), chargeKey: `${order}:pay` };

      assert.equal(await summaryOf(service.send('/refunds', 'key', body)), '422 order-mismatch');
      assert.equal((await service.charge(order)).status, 201);
    });
  });

  describe('a partial refund', () => {
    it('succeeds three times of twenty, through two processes at once', async () => {
      const other = await startStripeService(database.pool, stripe);
      await service.charge(order);

      const responses = await Promise.all(
        Array.from({ length: 20 }, (_, n) => (n % 2 ? service : other).refund(order, 300, `r${n}`)),
      );

      await other.app.close();
      const count = (wanted: string) =>
        responses.filter(({ summary }) => summary === wanted).length;
      assert.deepEqual([count('201 succeeded'), count('422 refund-failed')], [3, 17]);
      // Calls in flight reserve nothing here, so more than three may reach Stripe, which caps their sum.
      assert.deepEqual(stripe.moneyOf(order), { ...PAID, refunded: 900 });
    });

    it('counts outside refunds', async () => {
      await service.charge(order);
      refundOutside(800);

      assert.equal((await service.refund(order, 300)).body['failureCode'], 'amount_too_large');
      assert.deepEqual(requests('refund'), []);
    });

    it('is found in the list after Stripe forgot its key', async () => {
      await service.charge(order);
      stripe.fail('refund', 'late', 2);
      assert.equal((await service.refund(order, 300)).status, 503);
      await stripe.deliverLate();
      stripe.expireKeys();

      assert.equal(await summaryOf(service.refund(order, 300)), '201 succeeded');
      assert.deepEqual(stripe.moneyOf(order), { ...PAID, refunded: 300 });
    });

    it('keeps its key after a stored 500, and needs an operator after 23 hours', async () => {
      await service.charge(order);
      stripe.fail('refund', 'error-before');
      assert.equal((await service.refund(order, 700)).status, 503);
      assert.equal((await service.refund(order, 700)).status, 503);
      const age =
        "update provider_refunds set created_at = now() - interval '23 hours' where order_id = $1";
      await database.pool.query(age, [order]);
      stripe.expireKeys();

      assert.equal(await summaryOf(service.refund(order, 700)), '422 refund-needs-operator');
      assert.deepEqual([requests('refund').length, keysOf('refund').size], [2, 1]);
      assert.equal(await summaryOf(service.refund(order, 700, 'second')), '201 succeeded');
    });

    it('frees its amount if Stripe rejects it, and stays failed', async () => {
      await service.charge(order, { paymentMethod: 'pm_card_createDispute' });
      assert.equal((await service.refund(order, 1000)).body['failureCode'], 'charge_disputed');
      stripe.account.dispute(paymentId(), 'won');
      stripe.expireKeys();

      assert.equal(await summaryOf(service.refund(order, 1000)), '422 refund-failed');
      assert.equal(await summaryOf(service.refund(order, 1000, 'second')), '201 succeeded');
    });

    it('may be pending, succeed and then fail, which alerts once', async () => {
      const before = await alertCount('refund-failed');
      await service.charge(order, { paymentMethod: 'pm_card_pendingRefund' });
      assert.equal(await summaryOf(service.refund(order, 300)), '202 pending');
      settleRefund('succeeded');
      assert.equal(await summaryOf(service.refund(order, 300)), '201 succeeded');
      settleRefund('failed');

      const failureCode = 'expired_or_canceled_card';
      assert.deepEqual((await service.read(order))['refunds'], [
        { refundKey: `${order}:first:refund`, amount: 300, status: 'failed', failureCode },
      ]);
      assert.equal(await summaryOf(service.refund(order, 300)), '422 refund-failed');
      assert.equal(await alertCount('refund-failed'), before + 1);
      assert.match(service.log(), new RegExp(`"level":50.*${order}.*A refund failed`));
      assert.equal(requests('refund').length, 1);
    });
  });

  describe('after a database restore, with every key forgotten by Stripe', () => {
    async function losing(work: () => Promise<unknown>): Promise<void> {
      const restore = await backUp(database.pool);
      await work();
      await restore();
      stripe.expireKeys();
    }

    it('reads a lost charge instead of reporting it unknown', async () => {
      await losing(() => service.charge(order));

      const { state, amountCharged } = await service.read(order);

      assert.deepEqual([state, amountCharged], ['charged', 1000]);
      assert.equal((await service.read(newOrder()))['status'], 404);
    });

    it('does not report a lost charge unknown while it cannot list', async () => {
      await losing(() => service.charge(order));
      stripe.fail('list', 'key-in-use', 100);

      assert.equal((await service.read(order))['status'], 503);
      stripe.heal();
      assert.equal((await service.read(order))['state'], 'charged');
    });

    it('puts a lost charge back into the ledger without a call for it', async () => {
      await losing(() => service.charge(order));

      await until(async () => (await service.ledger(order)).length > 0);

      assert.deepEqual(await service.ledger(order), ['charge 1000']);
    });

    it('refunds a lost charge instead of reporting it voided', async () => {
      await losing(() => service.charge(order));

      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
      assert.deepEqual(stripe.moneyOf(order), REFUNDED);
    });

    it('does not report voided while it cannot list', async () => {
      await losing(() => service.charge(order));
      stripe.fail('list', 'key-in-use');

      assert.equal((await service.compensate(order)).status, 503);
      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
    });

    it('does not charge again, in the running process or in a new one', async () => {
      await losing(() => service.charge(order));
      assert.equal((await service.charge(order)).status, 201);
      const second = newOrder();
      await losing(() => service.charge(second));
      const restarted = await startStripeService(database.pool, stripe);
      assert.equal((await restarted.charge(second)).status, 201);

      await restarted.app.close();
      assert.deepEqual([stripe.moneyOf(order), stripe.moneyOf(second)], [PAID, PAID]);
    });

    it('adopts the payment that was confirmed, and not an unconfirmed one', async () => {
      await losing(async () => {
        await service.charge(order);
        const metadata = { 'metadata[order_id]': order, 'metadata[charge_key]': `${order}:pay` };
        stripe.account.create({
          amount: '1000',
          currency: 'eur',
          payment_method: 'pm_ok',
          ...metadata,
        });
      });

      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
    });

    it('does not report a refunded charge as paid', async () => {
      await service.charge(order);
      await losing(() => service.compensate(order));

      assert.equal(await summaryOf(service.charge(order)), '409 charge-voided');
      assert.equal(await summaryOf(service.compensate(order)), '200 refunded');
      assert.equal(requests('refund').length, 1);
    });

    it('does not repeat a partial refund', async () => {
      await losing(() => service.charge(order).then(() => service.refund(order, 300)));

      assert.equal(await summaryOf(service.refund(order, 300)), '201 succeeded');
      assert.deepEqual(stripe.moneyOf(order), { ...PAID, refunded: 300 });
    });

    it('finds a payment behind a page of newer ones, despite a rate limit', async () => {
      await losing(() => service.charge(order));
      for (let count = 0; count < 100; count += 1)
        stripe.account.create({ amount: '1', currency: 'eur' });
      const firstPage = stripe.hold('list');
      const compensation = service.compensate(order);
      await firstPage.arrived;
      stripe.fail('list', 'key-in-use');
      firstPage.release();

      assert.equal(await summaryOf(compensation), '200 refunded');
    });

    /** @returns how many alerts two listings of Stripe's payments raise. */
    async function unexpectedPayments(): Promise<number> {
      const before = await alertCount('unexpected-payment');
      await service.compensate(newOrder());
      await service.compensate(newOrder());
      return (await alertCount('unexpected-payment')) - before;
    }

    for (const [what, fields] of [
      ['money', { payment_method: 'pm_ok' }],
      ['a hold', { payment_method: 'pm_ok', capture_method: 'manual' }],
      ['a pending payment', { payment_method: 'pm_processing' }],
    ] as const) {
      it(`alerts once on ${what} that appears on a voided charge`, async () => {
        await service.compensate(order);
        const metadata = { 'metadata[order_id]': order, 'metadata[charge_key]': `${order}:pay` };
        const payment = { amount: '1000', currency: 'eur', ...fields, ...metadata };
        stripe.account.confirm(stripe.account.create(payment).id, {});

        assert.equal(await unexpectedPayments(), 1);
      });
    }

    for (const [state, end] of [
      ['voided', () => service.authorize(order).then(() => service.compensate(order))],
      ['declined', () => service.charge(order, { paymentMethod: 'pm_declined' })],
    ] as const) {
      it(`alerts once if the provider shows a ${state} payment as paid`, async () => {
        await end();
        Object.assign(stripe.intentOf(order), { status: 'succeeded', amount_received: 1000 });

        assert.equal(await unexpectedPayments(), 1);
      });
    }
  });

  describe('its connection to Stripe', () => {
    it('is reported at GET /provider, to callers with the token', async () => {
      const { body } = await service.send('/provider');

      assert.deepEqual(body, { provider: 'stripe', livemode: false, ok: true });
      assert.equal((await service.app.inject('/provider')).statusCode, 401);
    });

    it('names a wrong key without showing it, and declines nothing', async () => {
      const wrong = await startStripeService(database.pool, {
        ...stripe,
        secretKey: 'sk_test_wrong',
      });

      const [charge, provider] = [await wrong.charge(order), await wrong.send('/provider')];

      assert.deepEqual([charge.status, (await wrong.send('/readyz')).status], [503, 200]);
      assert.match(String(provider.body['problem']), /^Stripe rejected STRIPE_SECRET_KEY/);
      assert.match(String(provider.body['problem']), /revoked, or does not allow this IP address/);
      assert.match(wrong.log(), /"level":50.*Stripe rejected STRIPE_SECRET_KEY/);
      assert.doesNotMatch(wrong.log(), /sk_test_wrong/);
      await wrong.app.close();
    });

    it("does not take a gateway's error page for an empty list", async () => {
      const gateway = await startServer((_request, response) => response.writeHead(404).end('{}'));
      const behind = await startStripeService(database.pool, { ...stripe, url: gateway.url });

      assert.equal((await behind.compensate(order)).status, 503);
      await behind.app.close();
      gateway.close();
    });

    for (const [url, expected] of [
      ['', 'api.stripe.com:443'],
      ['https://stand-in.example', 'stand-in.example:443'],
      ['http://stand-in.example', 'http://stand-in.example/v1/payment_intents'],
    ] as const) {
      it(`asks its proxy for ${expected} with STRIPE_API_URL=${url}`, async () => {
        const targets = new Set<string | undefined>();
        const proxy = await startServer((request, response) => {
          targets.add(request.url?.split('?')[0]);
          response.writeHead(502).end();
        });
        proxy.server.on('connect', (request, socket) => {
          targets.add(request.url);
          socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
        });
        const env = { OUTBOUND_PROXY: 'on', HTTP_PROXY: proxy.url, HTTPS_PROXY: proxy.url };
        // A call that misses the proxy must not leave this machine.
        const { lookup } = dns;
        const lookups = mock.method(dns, 'lookup', (host: string, ...rest: [never, never]) => {
          assert.ok(!expected.includes(host), `${host} was resolved.`);
          lookup(host, ...rest);
        });
        try {
          const proxied = await startStripeService(database.pool, { ...stripe, url }, env);

          const { body } = await proxied.send('/provider').finally(() => proxied.app.close());

          assert.deepEqual([body['ok'], [...targets]], [false, [expected]]);
        } finally {
          lookups.mock.restore();
          proxy.close();
        }
      });
    }

    it('does not start with a path in STRIPE_API_URL, which the SDK would ignore', async () => {
      await assert.rejects(
        startStripeService(database.pool, { ...stripe, url: `${stripe.url}/stripe` }),
        /STRIPE_API_URL must have only a protocol, a host and a port/,
      );
    });

    it('goes through the proxy with OUTBOUND_PROXY=on', async () => {
      const urls: string[] = [];
      const proxy = await startServer(({ url = '' }, response) => {
        urls.push(url);
        response.end('{"object":"list","data":[],"has_more":false}');
      });
      const env = { OUTBOUND_PROXY: 'on', HTTP_PROXY: proxy.url };
      const proxied = await startStripeService(database.pool, stripe, env);

      assert.equal((await proxied.send('/provider')).body['ok'], true);
      assert.ok(urls[0]?.startsWith(`${stripe.url}/v1/payment_intents?`), urls.join());
      await proxied.app.close();
      proxy.close();
    });
  });
});
