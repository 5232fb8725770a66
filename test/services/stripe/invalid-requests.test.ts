import assert from 'node:assert/strict';
import type { FakeStripe } from '../../../hammer/fake-stripe/server.js';
import { findDeployment } from '../../../src/cli/deployment.js';
import { paymentChecks } from '../../../src/cli/doctor/payment-checks.js';
import { USES } from '../../../src/cli/used-settings.js';
import { newOrder, startOnFakeStripe, TOKEN } from './service.js';
import type { StripeService } from './service.js';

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

  async function findings(): Promise<string> {
    const env = { PAYMENT_URL: url, ORDER_SAGA_URL: url, PAYMENT_TOKEN: TOKEN };
    return (await paymentChecks(await findDeployment(env, USES.doctor)))
      .filter(({ name }) => name.startsWith('provider '))
      .map(({ state, name, detail }) => `${state} ${name}: ${detail}`)
      .join('\n');
  }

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

  it('says nothing of a declined card', async () => {
    await service.charge(order, { paymentMethod: 'pm_declined' });

    assert.equal(await findings(), '');
  });
});
