import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { parseConfig, serviceOf } from '../../src/platform/config/config.ts';
import { isSecret } from '../../src/platform/config/secret-files.ts';
import { SETTINGS, usedByProcess } from '../../src/platform/settings/index.ts';
import { temporalConfig } from '../../src/platform/temporal/connect.ts';

describe('a secret in a file', () => {
  let folder: string;
  before(() => (folder = temporaryFolder('secrets')));
  after(() => rmSync(folder, { recursive: true }));

  const file = (content: string | Buffer) => {
    const path = join(folder, randomUUID());
    writeFileSync(path, content);
    return path;
  };

  const SECRETS = {
    DATABASE_URL: 'postgres://u:p@db/orders',
    PAYMENT_DATABASE_URL: 'postgres://u:p@db/payment',
    INVENTORY_DATABASE_URL: 'postgres://u:p@db/inventory',
    TEMPORAL_API_KEY: 'cloud-key',
    PAYMENT_URL: 'http://payment/?key=k',
    INVENTORY_URL: 'http://inventory/?key=k',
    PAYMENT_TOKEN: 'pay',
    INVENTORY_TOKEN: 'stock',
    HTTPS_PROXY: 'http://u:p@proxy:1',
    HTTP_PROXY: 'http://u:p@proxy:2',
    STRIPE_SECRET_KEY: 'sk_test_1',
    STRIPE_WEBHOOK_SECRET: 'whsec_1',
    ORDER_CHECKS: 'fraud=http://u:p@fraud',
    ORDER_STEPS: 'a=http://u:p@a,b=http://b',
    API_KEYS: 'a:1,b:2',
    OPERATOR_KEYS: 'ops:3',
    ORDER_SAGA_TOKEN: 'tenant',
    ORDER_SAGA_OPERATOR_TOKEN: 'operator',
    PAYLOAD_ENCRYPTION_KEYS: `k1:${Buffer.alloc(32, 1).toString('base64')}`,
    METRICS_TOKEN: 'metrics',
    OTEL_EXPORTER_OTLP_HEADERS: 'authorization=x',
  };
  const ON = { OUTBOUND_PROXY: 'on', OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector' };
  const filesOf = (pathOf: (value: string) => string) =>
    Object.fromEntries(
      Object.entries(SECRETS).map(([name, value]) => [`${name}_FILE`, pathOf(value)]),
    );

  it('configures the same as its variable, for every secret', () => {
    const files = filesOf((value) => file(`${value}\n`));

    assert.deepEqual(SETTINGS.map(({ name }) => name).filter(isSecret), Object.keys(SECRETS));
    assert.deepEqual(parseConfig({ ...ON, ...files }), parseConfig({ ...ON, ...SECRETS }));
    assert.equal(temporalConfig(files).connectionOptions.apiKey, 'cloud-key');
  });

  it('is never ignored if it is missing, and the error repeats no path', () => {
    assert.throws(
      () => parseConfig({ ...ON, ...filesOf(() => join(folder, 'hunter2')) }),
      ({ message }: Error) => {
        for (const name of Object.keys(SECRETS))
          assert.ok(message.includes(` ${name}_FILE names does not exist`), name);
        return !message.includes('hunter2');
      },
    );
  });

  it('may have a byte order mark, Windows line ends, and a list one entry per line', () => {
    const text = '\ufeff a:1\r\n\r\nb:2,\r\nc:3\r\n';

    for (const encoding of ['utf8', 'utf16le'] as const) {
      assert.deepEqual(
        parseConfig({ API_KEYS_FILE: file(Buffer.from(text, encoding)) }).apiKeys,
        parseConfig({ API_KEYS: 'a:1,b:2,c:3' }).apiKeys,
      );
    }
  });

  for (const [content, flaw] of [
    [' \n', 'is empty'],
    ['one\ntwo', 'has more than one line'],
    ['METRICS_TOKEN=one', 'must hold only the value'],
    [Buffer.from('one', 'utf16le'), 'is not UTF-8'],
    [Buffer.from('café', 'latin1'), 'is not UTF-8'],
  ] as const) {
    it(`is rejected if it is ${JSON.stringify(String(content))}`, () => {
      const env = { METRICS_TOKEN_FILE: file(content) };

      assert.throws(() => parseConfig(env), new RegExp(`METRICS_TOKEN_FILE names ${flaw}`));
    });
  }

  it('may be set beside its variable only if both agree', () => {
    const METRICS_TOKEN_FILE = file('one\n');

    assert.equal(parseConfig({ METRICS_TOKEN_FILE, METRICS_TOKEN: 'one' }).metricsToken, 'one');
    assert.throws(
      () => parseConfig({ METRICS_TOKEN_FILE, METRICS_TOKEN: 'two' }),
      /both set, and differ/,
    );
  });

  it('need not be mounted for a process that does not use it', () => {
    const env = { STRIPE_SECRET_KEY_FILE: join(folder, 'none'), OTHER_TOKEN_FILE: folder };

    assert.deepEqual(parseConfig(env, usedByProcess('worker')), parseConfig({}));
    assert.deepEqual(temporalConfig(env).connectionOptions, temporalConfig({}).connectionOptions);
    assert.throws(() => parseConfig(env, usedByProcess('payment')), /STRIPE_SECRET_KEY_FILE/);
  });

  it('works for the token of a step’s own service', () => {
    const env = { SHIPPING_URL: 'http://shipping', SHIPPING_TOKEN_FILE: file('ship\n') };

    assert.equal(serviceOf(parseConfig({}), 'SHIPPING', env).token, 'ship');
  });
});
