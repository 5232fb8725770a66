import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { stackSettings } from '../../src/launcher/environment.ts';
import { greeting } from '../../src/launcher/greeting.ts';
import { unreadEnvFileWarning } from '../../src/launcher/unread-env-file.ts';
import { loadSecretFiles } from '../../src/platform/config/config.ts';

describe('the greeting of npm start', () => {
  const shown = (env: Record<string, string>): string => {
    const address = 'http://127.0.0.1:1';
    const services = { api: address, worker: undefined, payment: address, inventory: address };
    const temporal = { temporal: '127.0.0.1:2', temporalUi: undefined };
    const postgres = {
      postgres: 'postgres://127.0.0.1:3/orders',
      postgresFolder: '/data/postgres',
    };
    return greeting(stackSettings(env), { ...services, ...temporal, ...postgres }).join('\n');
  };

  const STRIPE = { PAYMENT_PROVIDER: 'stripe', STRIPE_SECRET_KEY: 'sk_test_hidden' };
  const bodyOf = (text: string): unknown => JSON.parse(/-d '(.*)'$/m.exec(text)?.[1] ?? '');
  const ORDER = { userId: 'user-1', amount: 1_000 };
  const FULL_ORDER = { ...ORDER, currency: 'USD', items: [{ sku: 'DEFAULT', quantity: 1 }] };

  it('shows the support console, and an order with the fields that the settings require', () => {
    assert.match(shown({}), /Support console +http:/);
    assert.doesNotMatch(shown({}), /Stripe/);
    assert.deepEqual(bodyOf(shown({})), ORDER);
    assert.deepEqual(bodyOf(shown({ ORDER_DEFAULTS: 'off' })), {
      ...FULL_ORDER,
      paymentMethod: 'pm_ok',
    });
    for (const env of [STRIPE, { ...STRIPE, ORDER_DEFAULTS: 'on' }]) {
      assert.deepEqual(bodyOf(shown(env)), { ...FULL_ORDER, paymentMethod: 'pm_card_visa' });
    }
  });

  it('says that .env is not read, unless it is passed', () => {
    const folder = temporaryFolder('env');
    assert.equal(unreadEnvFileWarning(folder, []), undefined);

    writeFileSync(join(folder, '.env'), 'PAYMENT_PROVIDER=stripe');

    assert.match(
      unreadEnvFileWarning(folder, ['--env-file', 'other.env'])!,
      /not read.*-- --env-file \.env/,
    );
    for (const args of [['--env-file', './.env'], [`--env-file=${folder}/.env`]])
      assert.equal(unreadEnvFileWarning(folder, args), undefined);
  });

  it('shows Stripe’s mode and whether webhooks are on, and no secret', () => {
    const text = shown({ ...STRIPE, STRIPE_WEBHOOK_SECRET: 'whsec_hidden' });

    assert.match(text, /Stripe +test mode\n +Stripe webhooks +http:.*\/stripe\/webhook\n/);
    assert.doesNotMatch(text, /hidden/);
    assert.match(shown(STRIPE), /Stripe webhooks +off: STRIPE_WEBHOOK_SECRET is not set/);
  });

  it('shows no token that came from a file', () => {
    const folder = temporaryFolder('greeting');
    writeFileSync(join(folder, 'keys'), 'shop:filed-token\n');
    const { env } = process;
    try {
      process.env = { API_KEYS_FILE: join(folder, 'keys') };
      loadSecretFiles();
      const text = shown(process.env as Record<string, string>);

      assert.match(text, /Bearer \$ORDER_SAGA_TOKEN/);
      assert.doesNotMatch(text, /filed-token/);
    } finally {
      process.env = env;
      rmSync(folder, { recursive: true });
    }
  });

  it('shows no token and no test payment method with a live key', () => {
    const text = shown({
      ...STRIPE,
      STRIPE_SECRET_KEY: 'sk_live_hidden',
      API_KEYS: 'shop:hidden-token',
    });

    assert.match(text, /Stripe +LIVE mode/);
    assert.match(text, /-H "Authorization: Bearer \$ORDER_SAGA_TOKEN"/);
    assert.doesNotMatch(text, /hidden|demo-token|pm_card|pm_ok|faults/i);
  });

  it('shows the password file only if the orders database is embedded', () => {
    assert.match(shown({}), /Password file/);
    assert.match(shown({ PAYMENT_DATABASE_URL: 'postgres://db/payment' }), /Password file/);
    assert.doesNotMatch(shown({ DATABASE_URL: 'postgres://db/orders' }), /Password file/);
  });
});
