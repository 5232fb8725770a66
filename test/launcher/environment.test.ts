import assert from 'node:assert/strict';
import { joiningEnvironment, stackSettings } from '../../src/launcher/environment.js';
import { parseConfig } from '../../src/platform/config.js';

describe('the environment of the processes of npm start', () => {
  const joiningWith = (env: Record<string, string>) =>
    joiningEnvironment(stackSettings(env), {
      databaseUrl: 'postgres://db/orders',
      paymentDatabaseUrl: 'postgres://db/payment',
      inventoryDatabaseUrl: 'postgres://db/inventory',
      temporalAddress: '127.0.0.1:1',
      temporalUiUrl: undefined,
      temporalConfigFile: '/none',
    });
  const tokensWith = (env: Record<string, string>) => {
    const { PAYMENT_TOKEN: payment, INVENTORY_TOKEN: inventory } = joiningWith(env);
    return { payment, inventory };
  };
  const HOST = '0.0.0.0';

  it('has a token for each service that other machines can reach, and none on loopback', () => {
    const { payment = '', inventory = '' } = tokensWith({ HOST });

    assert.ok(payment.length > 40 && inventory.length > 40);
    assert.notEqual(payment, inventory);
    assert.notEqual(payment, tokensWith({ HOST }).payment);
    for (const env of [{}, { HOST, FAULTS: 'on' }]) {
      assert.deepEqual(tokensWith(env), { payment: undefined, inventory: undefined });
    }
  });

  const STRIPE = { PAYMENT_PROVIDER: 'stripe', STRIPE_SECRET_KEY: 'sk_test_1' };

  it('has a payment token with Stripe, and names a missing key', () => {
    assert.ok(tokensWith(STRIPE).payment);
    assert.equal(stackSettings(STRIPE).config.orderDefaults, false);
    assert.throws(
      () => stackSettings({ ...STRIPE, STRIPE_SECRET_KEY: '' }),
      /STRIPE_SECRET_KEY must be set/,
    );
    assert.throws(
      () => stackSettings({ ...STRIPE, STRIPE_SECRET_KEY: 'pk_test_1' }),
      /must begin with sk_test_/,
    );
  });

  it('has no faults and no demo tokens with a live key', () => {
    const live = { ...STRIPE, STRIPE_SECRET_KEY: 'sk_live_1' };

    const { faults, apiKeys, operatorKeys, webhookAllowPrivate } = stackSettings({
      ...live,
      FAULTS: 'on',
    }).config;

    assert.deepEqual([faults, apiKeys, operatorKeys, webhookAllowPrivate], [false, [], [], false]);
    assert.throws(
      () => stackSettings({ ...live, API_KEYS: 'shop:demo-token' }),
      /API_KEYS has a demo token/,
    );
  });

  it('has all payment capabilities for the bundled service, and only the listed ones for another', () => {
    const capabilitiesWith = (env: Record<string, string>) =>
      stackSettings(env).config.payments.capabilities;
    const PAYMENT_URL = 'http://payment.example';

    assert.deepEqual(capabilitiesWith({}), ['pending', 'capture', 'refunds', 'changes']);
    assert.deepEqual(capabilitiesWith({ PAYMENT_URL }), []);
    assert.deepEqual(capabilitiesWith({ PAYMENT_URL, PAYMENT_CAPABILITIES: 'Refunds, pending' }), [
      'pending',
      'refunds',
    ]);
    assert.throws(() => capabilitiesWith({ PAYMENT_CAPABILITIES: 'refund' }), /not "refund"/);
    assert.throws(
      () => capabilitiesWith({ PAYMENT_URL, PAYMENT_CAPTURE: 'manual' }),
      /needs a service with "capture"/,
    );
  });

  it('passes the payment capabilities on, with the extra ones', () => {
    const capabilitiesWith = (env: Record<string, string>): readonly string[] =>
      parseConfig(joiningWith(env)).payments.capabilities;
    const extra = { PAYMENT_EXTRA_CAPABILITIES: 'changes' };

    assert.deepEqual(capabilitiesWith({}), ['pending', 'capture', 'refunds', 'changes']);
    assert.deepEqual(capabilitiesWith({ ...extra, PAYMENT_CAPABILITIES: 'refunds' }), [
      'refunds',
      'changes',
    ]);
    assert.deepEqual(capabilitiesWith({ ...extra, PAYMENT_CAPABILITIES: 'none' }), []);
  });

  it('generates no token for the user’s own service', () => {
    const PAYMENT_URL = 'http://payment.example';

    assert.equal(tokensWith({ HOST, PAYMENT_URL }).payment, undefined);
    assert.ok(tokensWith({ HOST, PAYMENT_URL }).inventory);
    assert.equal(tokensWith({ HOST, PAYMENT_URL, PAYMENT_TOKEN: 'own' }).payment, 'own');
  });

  it('records the settings of the stack for stack.json, but no secret that a command does not need', () => {
    const shared = { STEP_TIMEOUT_MS: '5', API_KEYS: 'shop:token', no_proxy: 'localhost' };

    const joining = joiningWith({
      ...shared,
      STRIPE_SECRET_KEY: 'sk_test_hidden',
      STRIPE_WEBHOOK_SECRET: 'whsec_hidden',
      OTEL_EXPORTER_OTLP_HEADERS: 'authorization=hidden',
      ORDER_SAGA_TOKEN: 'hidden',
      TEMPORAL_API_KEY: 'hidden',
    });

    assert.deepEqual(joining, { ...joining, ...shared });
    assert.doesNotMatch(JSON.stringify(joining), /hidden/);
  });
});
