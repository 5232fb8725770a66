import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { servicesToStart } from '../../src/launcher/bundled-services.ts';
import { joiningEnvironment, stackSettings } from '../../src/launcher/environment.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { temporaryFolder } from '../support/cleanup.ts';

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
    assert.deepEqual(tokensWith({}), { payment: undefined, inventory: undefined });
  });

  it('has an inventory token with FAULTS on too, if other machines can reach the service', () => {
    const { payment, inventory } = tokensWith({ HOST, FAULTS: 'on' });

    assert.equal(payment, undefined);
    assert.ok(inventory);
  });

  it('leaves out the bundled inventory if the user’s own replaces it and it would need a token', async () => {
    const env = {
      HOST,
      INVENTORY_URL: 'http://stock.test',
      INVENTORY_PORT: String(await freePort()),
    };
    const said: string[] = [];
    const servicesWith = (more: object) =>
      servicesToStart(stackSettings({ ...env, ...more }), (line) => said.push(line));

    assert.deepEqual(await servicesWith({}), ['payment']);
    assert.deepEqual(await servicesWith({ INVENTORY_TOKEN: 'own' }), ['payment', 'inventory']);
    assert.match(said.join(), /INVENTORY_URL is set, and INVENTORY_TOKEN is not/);
  });

  it('has the order defaults only for the bundled demo', () => {
    assert.equal(joiningWith({})['ORDER_DEFAULTS'], 'on');
    assert.equal(joiningWith({ PAYMENT_URL: 'http://own.test' })['ORDER_DEFAULTS'], undefined);
  });

  it('needs a provider beside a Stripe key, also one in a file', () => {
    const file = join(temporaryFolder('key'), 'key');
    writeFileSync(file, 'sk_test_1\n');

    for (const key of [{ STRIPE_SECRET_KEY: 'sk_test_1' }, { STRIPE_SECRET_KEY_FILE: file }]) {
      assert.throws(
        () => stackSettings({ ...key, PAYMENT_PROVIDER: '' }),
        /PAYMENT_PROVIDER must be set/,
      );
      assert.equal(joiningWith({ ...key, PAYMENT_PROVIDER: 'demo' })['PAYMENT_PROVIDER'], 'demo');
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

  it('passes the payment capabilities on', () => {
    const capabilitiesWith = (env: Record<string, string>): readonly string[] =>
      parseConfig(joiningWith(env)).payments.capabilities;

    assert.deepEqual(capabilitiesWith({}), ['pending', 'capture', 'refunds', 'changes']);
    assert.deepEqual(capabilitiesWith({ PAYMENT_CAPABILITIES: 'refunds' }), ['refunds']);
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
      PAYMENT_PROVIDER: 'demo',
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
