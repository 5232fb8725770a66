/** stripe-mock checks each request against Stripe's OpenAPI description, and returns fixed objects. */
import assert from 'node:assert/strict';
import { parseConfig } from '../../../../src/platform/config/config.ts';
import type { Config } from '../../../../src/platform/config/config.ts';
import type { NewPayment, Provider } from '../../../../src/services/payment/adapter/provider.ts';
import { createStripeClient } from '../../../../src/services/payment/stripe/client.ts';
import { createStripeProvider } from '../../../../src/services/payment/stripe/provider.ts';
import { startStripeMock } from './programs.ts';
import type { StandIn } from './programs.ts';

const PLAIN: NewPayment = {
  chargeKey: 'ORD-1:pay',
  orderId: 'ORD-1',
  amount: 1000,
  currency: 'EUR',
  capture: 'automatic',
  paymentMethod: 'pm_card_visa',
};
const FULL: NewPayment = {
  ...PLAIN,
  capture: 'manual',
  paymentCustomer: 'cus_1',
  returnUrl: 'https://shop.example/done',
};

describe('the Stripe provider against stripe-mock', () => {
  let mock: StandIn;
  let config: Config;
  let provider: Required<Provider>;
  let log: unknown[];

  before(async function () {
    this.timeout(600_000);
    mock = await startStripeMock();
    config = parseConfig({ STRIPE_API_URL: mock.url, STRIPE_SECRET_KEY: mock.secretKey });
    const write = (...line: unknown[]): void => void log.push(line);
    provider = createStripeProvider(config, { info: write, error: write });
  });
  beforeEach(() => void (log = []));
  after(() => mock.stop());

  it('sends valid requests for a payment, with and without the optional fields', async () => {
    for (const payment of [PLAIN, FULL]) {
      const { id, amount, currency, capture } = await provider.create(payment, 'key');
      assert.deepEqual([amount, currency, capture], [1000, 'EUR', payment.capture]);
      assert.equal((await provider.confirm(id, 'key', payment)).id, id);
      assert.equal((await provider.retrieve(id)).id, id);
      assert.equal((await provider.capture(id, 'key')).id, id);
      assert.equal((await provider.cancel(id, 'key')).id, id);
    }
  });

  it('sends valid requests for refunds and lists', async () => {
    const refund = { refundKey: 'REF-1:refund', orderId: 'ORD-1', amount: 300, currency: 'EUR' };

    assert.equal((await provider.refund('pi_1', 'key', refund)).amount, 300);
    assert.equal((await provider.refunds('pi_1')).length, 1);
    assert.ok((await provider.list(new Date(0), 'pi_1')).newest);
    assert.deepEqual(log, []);
  });

  it('sends valid requests for disputes, events, the search and totals', async () => {
    const query = { since: new Date(0), withPayments: true };

    // Each of these returns undefined for a request that Stripe rejects.
    assert.ok(await provider.dispute('pi_1'));
    assert.ok(await provider.events(query, 'evt_1'));
    assert.ok(await provider.search('ORD-1:pay'));
    assert.equal((await provider.totals({ from: new Date(0), to: new Date() })).payments.length, 1);
    assert.deepEqual([await provider.diagnose(), log], [[], []]);
  });

  it('would notice an invalid request', async () => {
    const params = { amount: 1000, currency: 'eur', no_such_parameter: true };

    await assert.rejects(createStripeClient(config).paymentIntents.create(params), {
      statusCode: 400,
    });
  });
});
