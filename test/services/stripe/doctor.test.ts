import assert from 'node:assert/strict';
import { PAUSED } from '../../support/fake-stripe/account.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { findDeployment } from '../../../src/cli/deployment.ts';
import { paymentChecks } from '../../../src/cli/doctor/payment-checks.ts';
import { USES } from '../../../src/cli/used-settings.ts';
import { newOrder, startOnFakeStripe, TOKEN } from './service.ts';
import type { StripeService } from './service.ts';

async function findingsAt(url: string): Promise<string> {
  const env = { PAYMENT_URL: url, ORDER_SAGA_URL: url, PAYMENT_TOKEN: TOKEN };
  return (await paymentChecks(await findDeployment(env, USES.doctor)))
    .filter(({ name }) => name.startsWith('provider '))
    .map(({ state, name, detail }) => `${state} ${name}: ${detail}`)
    .join('\n');
}

describe('doctor, after Stripe has rejected a payment', () => {
  let stripe: FakeStripe;
  let service: StripeService;
  let stop: () => Promise<void>;
  let url: string;
  let order: string;

  beforeEach(async () => {
    ({ stripe, service, stop } = await startOnFakeStripe());
    url = await service.app.listen({ host: '127.0.0.1', port: 0 });
    order = newOrder();
  });
  afterEach(() => stop());

  const findings = () => findingsAt(url);

  it('names a mismatch with the Payment Element until a payment succeeds, without an alert', async () => {
    const paymentMethod = stripe.account.createToken('pm_card_visa');

    const { status, body } = await service.authorize(order, { paymentMethod });

    assert.deepEqual([status, body['declineCode']], [402, 'invalid_request']);
    assert.match(await findings(), /^warn provider checkout: .*capture_method does not match/);
    assert.doesNotMatch(service.log(), /"level":50/);
    await service.charge(newOrder());
    assert.equal(await findings(), '');
  });

  for (const paymentMethod of ['pm_other_mode', 'ctoken_other_mode']) {
    it(`names the unknown ${paymentMethod}`, async () => {
      assert.equal((await service.charge(order, { paymentMethod })).status, 402);

      assert.match(await findings(), /^warn provider checkout: .*No such .*_other_mode/);
    });
  }

  it('names a paused account until a payment succeeds', async () => {
    stripe.account.setFault(PAUSED);
    await service.charge(order);
    stripe.account.setFault(undefined);

    assert.match(await findings(), /^fail provider account: .*cannot currently make live charges/);
    await service.charge(order);
    assert.equal(await findings(), '');
  });

  it('says nothing of a declined card', async () => {
    await service.charge(order, { paymentMethod: 'pm_declined' });

    assert.equal(await findings(), '');
  });
});

describe('doctor, before any payment,', () => {
  for (const [isLive, expected] of [
    [true, 'fail provider account: Stripe has not enabled live charges for it.'],
    [false, ''],
  ] as const) {
    it(`${isLive ? 'reports a live account' : 'accepts a sandbox'} whose charges are not enabled`, async () => {
      const { stripe, service, stop } = await startOnFakeStripe({ isLive });
      try {
        const url = await service.app.listen({ host: '127.0.0.1', port: 0 });
        stripe.account.setFault(PAUSED);

        assert.equal(await findingsAt(url), expected);
        stripe.account.setFault(undefined);
        assert.equal(await findingsAt(url), '');
      } finally {
        await stop();
      }
    });
  }
});
