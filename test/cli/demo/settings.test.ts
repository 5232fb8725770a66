import assert from 'node:assert/strict';
import { demoSettings } from '../../../src/cli/demo/settings.ts';
import { stackSettings } from '../../../src/launcher/environment.ts';

const SHOP = {
  DATA_DIR: '/shop',
  DATABASE_URL: 'postgres://127.0.0.1/shop',
  PAYMENT_DATABASE_URL: 'postgres://127.0.0.1/payments',
  TEMPORAL_ADDRESS: '127.0.0.1:1',
  FAULTS: 'off',
};

describe('the settings of npm run demo', () => {
  for (const [what, payments] of [
    ['a live Stripe key', { PAYMENT_PROVIDER: ' Stripe', STRIPE_SECRET_KEY: 'sk_live_x' }],
    ['a payment service that may call Stripe', { PAYMENT_URL: 'http://127.0.0.1:2' }],
  ] as const) {
    it(`leave out ${what}, and the servers that hold the shop’s orders`, () => {
      const env = demoSettings({ ...SHOP, ...payments, TEMPORAL_CLI_PATH: '/bin/temporal' });

      const { config } = stackSettings(env);
      assert.deepEqual([config.payments.provider, config.faults], [undefined, true]);
      assert.deepEqual(
        Object.keys({ ...SHOP, ...payments }).filter((name) => name in env),
        [],
      );
      assert.equal(env['TEMPORAL_CLI_PATH'], '/bin/temporal');
    });
  }

  it('otherwise keep the user’s servers, but not the settings that would break the scenarios', () => {
    const env = demoSettings({ ...SHOP, PAYMENT_CAPTURE: 'manual', ORDER_DEFAULTS: 'off' });

    const { config } = stackSettings(env);
    assert.deepEqual(
      [config.databaseUrl, config.payments.capture, config.orderDefaults],
      [SHOP.DATABASE_URL, 'automatic', true],
    );
  });
});
