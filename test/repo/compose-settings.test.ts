import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import packageJson from '../../package.json' with { type: 'json' };
import { parseConfig } from '../../src/platform/config/config.ts';
import { requireNamedProvider } from '../../src/platform/config/payment-config.ts';
import { SETTINGS } from '../../src/platform/settings/index.ts';
import { ALL_SERVERS } from '../../src/platform/settings/setting.ts';
import { COMPOSE_INVENTORY_TOKEN } from '../../src/platform/tokens/tokens.ts';
import { ROOT } from '../support/build.ts';

interface Service {
  readonly image?: string;
  readonly environment?: Readonly<Record<string, string>>;
}

interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
}

/** Variables that configure Compose itself, and that no process reads. */
const COMPOSE_ONLY =
  /^(?:POSTGRES_PASSWORD|\w+_DB_PASSWORD|NETWORK_PREFIX|TEMPORAL_RETENTION|WORKER_STOP_GRACE)$/;

describe('the services of docker-compose.yml', () => {
  let text: string;
  let compose: ComposeFile;

  before(async () => {
    text = await read('docker-compose.yml');
    compose = parse(interpolate(text, {}), { merge: true }) as ComposeFile;
  });

  const environmentOf = (service: string, set: Variables = {}): Variables => {
    const { services } = parse(interpolate(text, set), { merge: true }) as ComposeFile;
    const entries = Object.entries<string | number | null>(services[service]?.environment ?? {});
    return Object.fromEntries(entries.map(([name, value]) => [name, String(value ?? '')]));
  };
  const configOf = (service: string, set?: Variables) => parseConfig(environmentOf(service, set));

  it('pass each setting to the containers that use it, as the table of settings says', () => {
    const set = Object.fromEntries(SETTINGS.map(({ name }) => [name, `value-of-${name}`]));

    const disagreements = ALL_SERVERS.flatMap((service) => {
      const env = environmentOf(service, set);
      return SETTINGS.filter(({ usedBy }) => usedBy.includes(service)).flatMap(
        ({ name, compose: mark }) => {
          const expected = mark === 'fixed' || mark === 'omitted' ? mark : 'passed on';
          const isPassedOn = env[name]?.endsWith(`value-of-${name}`);
          const actual = isPassedOn === undefined ? 'omitted' : isPassedOn ? 'passed on' : 'fixed';
          return actual === expected ? [] : [`${service}: ${name} is ${actual}, not ${expected}`];
        },
      );
    });

    assert.deepEqual(disagreements, []);
  });

  it('name no variable that is missing from the table of settings', () => {
    const given = Object.values(compose.services)
      .filter(({ image }) => image?.startsWith('order-saga:'))
      .flatMap(({ environment = {} }) => Object.keys(environment));
    const interpolated = (text.match(/(?<=\$\{)\w+/g) ?? []).filter(
      (name) => !COMPOSE_ONLY.test(name),
    );

    assert.ok(given.length > 50 && interpolated.length > 50);
    assert.deepEqual(
      [...given, ...interpolated].filter(
        (name) => !SETTINGS.some((row) => row.name === name.replace(/_FILE$/, '')),
      ),
      [],
    );
  });

  it('have no default that disagrees with the table of settings', () => {
    // The lookahead lets a nested variable match too.
    const defaults = [...text.matchAll(/\$\{(\w+):?-(?=([^}]+))/g)];

    const disagreements = defaults.flatMap(([, name, value = '']) =>
      SETTINGS.filter(
        (row) => row.name === name && row.compose !== 'own default' && row.default !== value,
      ).map((row) => `${row.name} defaults to ${value}, not ${row.default ?? 'nothing'}`),
    );

    assert.ok(defaults.length > 20);
    assert.deepEqual(disagreements, []);
  });

  it('give the API and the worker the bundled service’s capabilities and token', () => {
    for (const service of ['api', 'worker']) {
      const set = { PAYMENT_TOKEN: 't', PAYMENT_CAPTURE: 'manual' };
      const { payments, paymentToken } = configOf(service, set);

      assert.deepEqual(payments.capabilities, ['pending', 'capture', 'refunds', 'changes']);
      assert.deepEqual([payments.capture, paymentToken], ['manual', 't']);
    }
  });

  it('pass on the capabilities of your own payment service', () => {
    const own = { PAYMENT_URL: 'http://own.test' };

    const { payments } = configOf('api', { ...own, PAYMENT_CAPABILITIES: 'refunds' });

    assert.deepEqual(payments.capabilities, ['refunds']);
    assert.match(environmentOf('api', own)['PAYMENT_CAPABILITIES'] ?? '', /^none,/);
  });

  it('do not lose PAYMENT_EXTRA_CAPABILITIES silently', () => {
    const set = { PAYMENT_CAPABILITIES: 'refunds', PAYMENT_EXTRA_CAPABILITIES: 'changes' };

    for (const service of ['api', 'worker'])
      assert.throws(() => configOf(service, set), /set PAYMENT_CAPABILITIES=refunds,changes$/);
  });

  it('tell the payment service where browsers find it, and where the API is', () => {
    const { payments, orderSagaUrl } = configOf('payment', { PAYMENT_PORT: '4001' });

    assert.equal(payments.publicUrl, 'http://127.0.0.1:4001');
    assert.equal(orderSagaUrl, 'http://api:3000');
  });

  it('switch to Stripe, and stop the API if a live key meets the demo tokens', () => {
    const stripe = { PAYMENT_PROVIDER: 'stripe', STRIPE_WEBHOOK_SECRET: 'whsec_1' };
    const test = { ...stripe, STRIPE_SECRET_KEY: 'sk_test_1' };

    const { provider, stripe: keys } = configOf('payment', test).payments;

    assert.deepEqual([provider, keys.secretKey], ['stripe', 'sk_test_1']);
    assert.deepEqual(configOf('api', test).payments.stripe.webhookSecrets, ['whsec_1']);
    assert.equal(configOf('api', test).orderDefaults, false);
    const live = { ...stripe, STRIPE_SECRET_KEY: 'sk_live_1' };
    const listed = { ...live, API_KEYS: 'demo:demo-token' };
    assert.throws(() => configOf('api', listed), /API_KEYS has a demo token/);
  });

  const STRIPE = { PAYMENT_PROVIDER: 'stripe' };
  for (const [set, expected] of [
    [{}, 'demo:demo-token ops:ops-token'],
    [{ ...STRIPE, STRIPE_SECRET_KEY: 'rk_test_1' }, 'demo:demo-token ops:ops-token'],
    [{ ...STRIPE, STRIPE_SECRET_KEY: 'sk_live_1' }, ''],
    [{ ...STRIPE, STRIPE_SECRET_KEY_FILE: '/run/key' }, ''],
    [{ PAYMENT_URL: 'http://own.test' }, ''],
    [{ API_KEYS: 'shop:own' }, 'shop:own'],
    [{ OPERATOR_KEYS: 'ada:own' }, 'ada:own'],
    [{ API_KEYS: '' }, ''],
    [{ OPERATOR_KEYS: '' }, ''],
    [{ PAYMENT_URL: 'http://own.test', API_KEYS: 'demo:demo-token' }, 'demo:demo-token'],
  ] as const) {
    it(`give the API the tokens "${expected}" with ${JSON.stringify(set)}`, () => {
      const { apiKeys, operatorKeys } = configOf('api', set);

      const pairs = [...apiKeys, ...operatorKeys].map(({ name, token }) => `${name}:${token}`);
      assert.equal(pairs.join(' '), expected);
    });
  }

  it('name no provider for the user, so that a Stripe key alone stops the start', () => {
    for (const service of ['api', 'payment']) {
      const { payments } = configOf(service, { STRIPE_SECRET_KEY: 'sk_test_1' });

      assert.throws(() => requireNamedProvider(payments), /PAYMENT_PROVIDER must be set/);
    }
    assert.throws(
      () => configOf('payment', { STRIPE_SECRET_KEY_FILE: '/not/mounted' }),
      /STRIPE_SECRET_KEY cannot be read/,
    );
  });

  it('share a default token for the inventory, which yields to the login in your own URL', () => {
    for (const service of ['inventory', 'stock', 'worker', 'api'])
      assert.equal(configOf(service, { FAULTS: 'on' }).inventory.token, COMPOSE_INVENTORY_TOKEN);

    const { token, login } = configOf('worker', { INVENTORY_URL: 'http://u:p@own.test' }).inventory;

    assert.deepEqual([token, login], [undefined, 'u:p']);
  });

  it('tag the image with the version in package.json', () => {
    const images = Object.values(compose.services).map(({ image = '' }) => image);

    assert.deepEqual(
      [...new Set(images.filter((image) => image.startsWith('order-saga:')))],
      [`order-saga:${packageJson.version}`],
    );
  });

  it('give the console the same services as the worker, and the services’ FAULTS', () => {
    const { api, worker, payment } = compose.services;

    for (const name of ['PAYMENT_URL', 'INVENTORY_URL']) {
      assert.ok(worker?.environment?.[name]);
      assert.equal(api?.environment?.[name], worker.environment[name]);
    }
    assert.equal(api?.environment?.['FAULTS'], payment?.environment?.['FAULTS']);
  });
});

type Variables = Readonly<Record<string, string>>;

/** Fills in `${NAME:-default}` and `${NAME:+replacement}` as Compose does, innermost first. */
function interpolate(text: string, set: Variables): string {
  const filledIn = text.replace(
    /\$\{(\w+):?([-+])([^{}]*)\}/g,
    (_all, name: string, operator: string, other: string) =>
      operator === '-' ? (set[name] ?? other) : name in set ? other : '',
  );
  return filledIn === text ? text : interpolate(filledIn, set);
}

const read = (file: string): Promise<string> => readFile(join(ROOT, file), 'utf8');
