/**
 * Open-source projects' recordings of Stripe confirm these behaviours:
 *
 * - A create moves no money, and a confirm pays, holds or declines.
 * - A cancelled payment cannot be paid, and a paid one cannot be cancelled.
 * - 3-D Secure and Alipay redirects, holds, and partial captures.
 * - Refunds cannot exceed the charge, and a dispute rules them out.
 *
 * No recording has these, so the adapter and the fake follow Stripe's documentation:
 *
 * - A repeated create or refund is made once, and a 500 is stored under its key.
 * - A second confirm is rejected, and a race between a confirm and a cancel has one winner.
 * - ConfirmationTokens, payment method types other than `card` in a request, and the units of ISK, MGA and KWD.
 * - Pending and failed refunds, inquiries, prevented disputes, and lists of payments and events.
 * - Restricted keys, and account faults other than 401 and 403.
 */
import assert from 'node:assert/strict';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import {
  alertCount,
  backUp,
  definite,
  newOrder,
  NOTHING,
  PAID,
  startStripeService,
} from './service.ts';
import type { StripeService } from './service.ts';

describe('the payment service, with states from recorded Stripe traffic,', () => {
  let database: TestDatabase;
  let stripe: FakeStripe;
  let service: StripeService;
  let order: string;

  before(async () => {
    [database, stripe] = await Promise.all([createDatabase('payment'), startFakeStripe()]);
    service = await startStripeService(database.pool, stripe);
    await service.charge(newOrder());
  });
  beforeEach(() => void (order = newOrder()));
  after(async () => {
    await service.app.close();
    await Promise.all([stripe.close(), database.drop()]);
  });

  describe('while a capture is processing,', () => {
    beforeEach(async () => {
      await service.authorize(order, { paymentMethod: 'pm_slow_capture' });
      for (let attempt = 0; attempt < 3; attempt += 1)
        assert.equal((await service.capture(order)).summary, '503 provider-unavailable');
      assert.equal(stripe.intentOf(order).status, 'processing');
    });

    it('waits until it has succeeded', async () => {
      stripe.account.settle(stripe.intentOf(order).id, true);

      assert.equal((await service.capture(order)).status, 201);
      assert.deepEqual(stripe.moneyOf(order), PAID);
    });

    it('declines it if it fails', async () => {
      stripe.account.settle(stripe.intentOf(order).id, false);

      assert.equal((await service.capture(order)).status, 402);
      assert.deepEqual(stripe.moneyOf(order), NOTHING);
    });

    it('cancels it for a compensation', async () => {
      assert.equal((await service.compensate(order)).summary, '200 voided');
      assert.deepEqual(stripe.moneyOf(order), NOTHING);
    });
  });

  it('redirects to a wallet, with the client secret', async () => {
    await service.charge(order, { paymentMethod: 'pm_alipay', returnUrl: 'https://shop.example/' });

    const url = `${stripe.url}/authenticate/${stripe.intentOf(order).id}`;
    const intent = stripe.intentOf(order);
    const expected = { type: 'redirect', url, clientSecret: intent.client_secret };
    assert.deepEqual((await service.read(order))['nextAction'], expected);
    for (const wallet of ['cashapp', 'swish']) {
      const type = `${wallet}_handle_redirect_or_display_qr_code`;
      Object.assign(intent, { next_action: { type, [type]: { hosted_instructions_url: url } } });
      assert.deepEqual((await service.read(order))['nextAction'], expected);
    }
  });

  it('offers only a redirect if Stripe returns no client secret', async () => {
    await service.charge(order, { paymentMethod: 'pm_alipay', returnUrl: 'https://shop.example/' });
    const intent = stripe.intentOf(order);
    Object.assign(intent, { client_secret: null });

    const url = `${stripe.url}/authenticate/${intent.id}`;
    assert.deepEqual((await service.read(order))['nextAction'], { type: 'redirect', url });
    intent.next_action = { type: 'use_stripe_sdk' };
    const { state, nextAction } = await service.read(order);
    assert.deepEqual([state, nextAction], ['pending', undefined]);
  });

  it('declines a single-use method whose confirm has met an account fault, and takes nothing', async () => {
    const fields = { paymentMethod: stripe.account.createMethod() };
    const confirm = stripe.hold('confirm');
    const first = service.charge(order, fields);
    await confirm.arrived;
    stripe.account.setFault('testmode_charges_only');
    confirm.release();
    assert.equal((await first).status, 503);
    stripe.account.setFault(undefined);

    const { status, body } = await definite(() => service.charge(order, fields));

    assert.deepEqual([status, body['declineCode']], [402, 'invalid_request']);
    assert.deepEqual(stripe.moneyOf(order), NOTHING);
  });

  it('charges a single-use method after an account fault that came before its confirm', async () => {
    const fields = { paymentMethod: stripe.account.createMethod() };
    stripe.account.setFault('testmode_charges_only');
    assert.equal((await service.charge(order, fields)).status, 503);
    stripe.account.setFault(undefined);

    assert.equal((await definite(() => service.charge(order, fields))).status, 201);
    assert.deepEqual(stripe.moneyOf(order), PAID);
  });

  it('skips and reports a payment with an unknown status, even if a restore has lost its row', async () => {
    const restore = await backUp(database.pool);
    await service.authorize(order);
    stripe.intentOf(order).status = 'requires_reauthorization';
    await service.app.close();
    await restore();
    stripe.expireKeys();
    const alerts = await alertCount('unreadable-payment');
    service = await startStripeService(database.pool, stripe);

    assert.equal((await service.charge(newOrder())).status, 201);

    assert.equal(await alertCount('unreadable-payment'), alerts + 1);
    const { findings } = (await service.send('/provider')).body;
    assert.match(
      JSON.stringify(findings),
      new RegExp(`${order} was skipped.*requires_reauthorization`),
    );
    assert.equal((await service.authorize(order)).status, 503);
    assert.equal((await service.compensate(order)).status, 503);
    assert.equal(stripe.intentsOf(order).length, 1);
  });
});
