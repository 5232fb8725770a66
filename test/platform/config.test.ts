import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ConfigError, parseConfig, serviceOf } from '../../src/platform/config/config.ts';
import type { Environment } from '../../src/platform/config/config.ts';
import { temporalConfig } from '../../src/platform/temporal/connect.ts';

describe('the environment', () => {
  it('is rejected with one line per invalid variable, and without their secrets', () => {
    const wrong = {
      IDEMPOTENCY_TTL_SECONDS: '7d',
      WAIT_SECONDS: '61',
      FAULTS: 'maybe',
      STEP_EXECUTION: 'batched',
      DATABASE_URL: 'mysql://u:secret@db/orders',
      API_KEYS: 'acme:good,secret',
    };

    assert.throws(
      () => parseConfig(wrong),
      (error) => {
        assert.ok(error instanceof ConfigError);
        const [, ...lines] = error.message.split('\n');
        assert.deepEqual(
          lines.map((line) => /^ {2}([A-Z_]+)/.exec(line)?.[1]).sort(),
          Object.keys(wrong).sort(),
        );
        assert.doesNotMatch(error.message, /secret/);
        return true;
      },
    );
  });

  it('limits activities on Temporal Cloud only, unless a limit is set', () => {
    const limitAt = (TEMPORAL_ADDRESS: string, MAX_ACTIVITIES_PER_SECOND = '') =>
      parseConfig({ TEMPORAL_ADDRESS, MAX_ACTIVITIES_PER_SECOND }).maxActivitiesPerSecond;

    assert.equal(limitAt('shop.a1b2c.tmprl.cloud:7233'), 150);
    assert.equal(limitAt('us-east-1.aws.api.temporal.io:7233'), 150);
    assert.equal(limitAt('shop.a1b2c.tmprl.cloud:7233', '0'), undefined);
    assert.equal(limitAt('temporal:7233'), undefined);
    assert.equal(limitAt('temporal:7233', '40'), 40);
    const TEMPORAL_TLS_SERVER_NAME = 'shop.a1b2c.tmprl.cloud';
    const privately = parseConfig({ TEMPORAL_ADDRESS: '10.0.0.5:7233', TEMPORAL_TLS_SERVER_NAME });
    assert.equal(privately.maxActivitiesPerSecond, 150);
  });

  it('ignores Kubernetes service links in port variables', () => {
    const link = 'tcp://10.96.0.7:3001';
    const links = { PAYMENT_PORT: link, WORKER_PORT: link, TEMPORAL_UI_PORT: link };

    assert.deepEqual(parseConfig(links), parseConfig({}));
    // No Service has an empty name.
    assert.throws(() => parseConfig({ PORT: link }), ConfigError);
  });

  it('needs a host in a Postgres socket URL, and the error says so', () => {
    const socketOn = (host: string): string =>
      `postgres://u:secret@${host}/orders?host=/cloudsql/db`;

    assert.throws(() => parseConfig({ DATABASE_URL: socketOn('') }), /localhost for a socket/);
    assert.ok(parseConfig({ DATABASE_URL: socketOn('localhost') }).databaseUrl);
  });
});

describe('a switch', () => {
  const switches: Readonly<Record<string, (env: Environment) => boolean>> = {
    FAULTS: (env) => parseConfig(env).faults,
    SPLIT_ROLES: (env) => parseConfig(env).splitRoles,
    OUTBOUND_PROXY: (env) =>
      parseConfig({ ...env, HTTP_PROXY: 'proxy:3128' }).payment.proxy !== undefined,
    OTEL_SDK_DISABLED: (env) =>
      !parseConfig({ ...env, OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector' }).tracing,
    TEMPORAL_TLS: (env) => Boolean(temporalConfig(env).connectionOptions.tls),
  };

  for (const [name, isOn] of Object.entries(switches)) {
    it(`${name} takes the usual spellings, and no other value`, () => {
      for (const value of ['on', 'ON', 'true', 'True', '1', 'yes', 'Y', 'enabled', ' true\r']) {
        assert.equal(isOn({ [name]: value }), true, value);
      }
      for (const value of ['off', 'Off', 'false', 'FALSE', '0', 'no', 'n', 'disabled', '']) {
        assert.equal(isOn({ [name]: value }), false, value);
      }
      for (const value of ['ture', '2', 'require', '"on"', 'on # for Cloud']) {
        const named = new RegExp(`${name} must be on or off`);
        assert.throws(() => isOn({ [name]: value }), named);
        assert.throws(() => parseConfig({ [name]: value }), named);
      }
    });
  }
});

describe('a value as people type it:', () => {
  it('quotes and comments from an env file are named as the cause', () => {
    for (const env of [
      { PORT: '3000   # API' },
      { FAULTS: '"on"' },
      { DATABASE_URL: "'postgres://u:secret@db/orders'" },
      { API_KEYS: '"acme:secret"' },
    ]) {
      assert.match(errorOf(env), /Remove quotes and comments/);
    }
  });

  it('a log level may have any case', () => {
    const levels = ['INFO', 'Debug', 'WARNING'].map((LOG_LEVEL) => parseConfig({ LOG_LEVEL }));

    assert.deepEqual(
      levels.map(({ logLevel }) => logLevel),
      ['info', 'debug', 'warn'],
    );
  });

  it('a Temporal variable may end in a line break', () => {
    const { namespace, connectionOptions } = temporalConfig({
      TEMPORAL_NAMESPACE: 'shop\r',
      TEMPORAL_API_KEY: 'key\n',
    });

    assert.deepEqual([namespace, connectionOptions.apiKey], ['shop', 'key']);
  });

  it('.env.example gives the defaults if all after the = counts as the value', () => {
    const text = readFileSync(new URL('../../.env.example', import.meta.url), 'utf8');
    const lines = [...text.matchAll(/^(?:# )?([A-Z]\w*)=(.*)$/gm)];
    const env = Object.fromEntries(lines.map(([, name = '', value = '']) => [name, value]));

    assert.ok(lines.length > 40);
    assert.doesNotMatch(Object.values(env).join(''), /[\s#"']/);
    assert.deepEqual(parseConfig(env), parseConfig({}));
  });
});

describe('a configured URL', () => {
  it('of a service is split into an address that may be printed, and its secrets', () => {
    const url = 'https://shop:s%40cret%@pay.example/v1/?code=secret';
    const config = parseConfig({ PAYMENT_URL: url });

    assert.equal(config.paymentUrl, 'https://pay.example/v1');
    assert.deepEqual([config.payment.login, config.payment.query], ['shop:s@cret%', 'code=secret']);
    assert.deepEqual(serviceOf(config, 'POINTS', { POINTS_URL: url }), config.payment);
    assert.throws(() => serviceOf(config, 'POINTS', {}), /POINTS_URL must be set/);
  });

  it('of the Web UI loses its credentials, because every tenant gets links to it', () => {
    const { temporalUiUrl } = parseConfig({ TEMPORAL_UI_URL: 'https://ops:secret@ui.example/t' });

    assert.equal(temporalUiUrl, 'https://ui.example/t');
  });

  for (const [env, message] of [
    [{ PAYMENT_URL: 'http://u:secret@pay', PAYMENT_TOKEN: 'secret' }, /PAYMENT_URL.*PAYMENT_TOKEN/],
    [{ PAYMENT_URL: 'http://u:sec/secret@pay' }, /PAYMENT_URL.*%2F/],
    [{ PAYMENT_URL: 'http://u:12/secret@pay' }, /PAYMENT_URL.*%2F/],
    [{ INVENTORY_URL: 'http://u:12#secret@stock' }, /INVENTORY_URL.*%23/],
    [{ ORDER_SAGA_URL: 'http://u:secret@api' }, /ORDER_SAGA_URL must have no credentials/],
    [{ PUBLIC_URL: 'https://shop.example/?secret' }, /PUBLIC_URL must have no credentials/],
    [{ PUBLIC_URL: '/shop' }, /PUBLIC_URL must be a URL/],
    [{ OUTBOUND_PROXY: 'on' }, /HTTPS_PROXY or HTTP_PROXY must be set/],
    [{ OUTBOUND_PROXY: 'on', https_proxy: 'ftp://u:secret@p' }, /https_proxy must be/],
  ] as const) {
    it(`is rejected without its secret: ${JSON.stringify(env)}`, () => {
      assert.match(errorOf(env), message);
    });
  }
});

function errorOf(env: Environment): string {
  try {
    parseConfig(env);
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    assert.doesNotMatch(error.message, /secret/);
    return error.message;
  }
  assert.fail(`${JSON.stringify(env)} was accepted`);
}

describe('several secrets in STRIPE_WEBHOOK_SECRET', () => {
  const secretsOf = (separator: string) =>
    parseConfig({ PAYMENT_PROVIDER: 'stripe', STRIPE_WEBHOOK_SECRET: `whsec_a${separator}whsec_b` })
      .payments.stripe.webhookSecrets;

  it('may be separated by commas or white space', () => {
    for (const separator of [',', ', ', ' ', '\r\n'])
      assert.deepEqual(secretsOf(separator), ['whsec_a', 'whsec_b']);
  });

  it('stop the start with any other separator', () => {
    for (const separator of [';', '|', ':', '/', '+', '\\n', '，', '', '| ', ' | '])
      assert.throws(() => secretsOf(separator), /STRIPE_WEBHOOK_SECRET .*with commas/, separator);
  });
});
