import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseEnvFile } from '../../src/cli/env-file/parse.js';

const read = (content: string | Buffer, warnings: string[] = []): Record<string, string> =>
  Object.fromEntries(
    parseEnvFile(Buffer.from(content), (line, flaw) => warnings.push(`${line}: ${flaw}`)).map(
      ({ name, value }) => [name, value],
    ),
  );

describe('an env file', () => {
  for (const [content, value] of [
    ['\ufeffMETRICS_TOKEN=tok', 'tok'],
    [Buffer.from('\ufeffMETRICS_TOKEN=tök\r\n', 'utf16le'), 'tök'],
    ['A=1\n \t \nMETRICS_TOKEN=tok', 'tok'],
    ['A=1\n  # a comment\n\tMETRICS_TOKEN = tok\t', 'tok'],
    ['A=1\rexport  METRICS_TOKEN=tok\r', 'tok'],
    ['METRICS_TOKEN=tok # a comment', 'tok'],
    ['METRICS_TOKEN= # none', ''],
    ['METRICS_TOKEN="tok#123"# a comment', 'tok#123'],
    ['METRICS_TOKEN=\'a\\n"b"\'', 'a\\n"b"'],
    ['METRICS_TOKEN="a\\nb\r\nc"', 'a\nb\nc'],
    ['METRICS_TOKEN=a=$b"c"', 'a=$b"c"'],
    ['METRICS_TOKEN=old\nMETRICS_TOKEN=new\n;METRICS_TOKEN=off', 'new'],
    ['COLOUR=#fff\nJSON="{"a":1}"\nMETRICS_TOKEN=tok', 'tok'],
    ['Logging:Level=debug\nhosts[0]=a\nPGADMIN_PASSWORD=a#b\nMETRICS_TOKEN=tok', 'tok'],
    ['METRICS_TOKEN=tok\nexport METRICS_TOKEN\nset +a\n', 'tok'],
    ['METRICS_TOKEN="tok" // a comment', 'tok'],
    ['METRICS_TOKEN=tok# a comment', 'tok'],
  ] as const) {
    it(`reads ${JSON.stringify(content.toString())}`, () => {
      assert.equal(read(content)['METRICS_TOKEN'], value);
    });
  }

  it('takes a # for a comment only in our own settings', () => {
    assert.deepEqual(read('PORT=3000#api\nFAULTS=on#test\nSMS_TOKEN=tok#123'), {
      PORT: '3000',
      FAULTS: 'on',
      SMS_TOKEN: 'tok#123',
    });
  });

  it('takes a # after an address for a comment', () => {
    assert.deepEqual(read('HOST=127.0.0.1#local\nDATABASE_URL=postgres://shop:pw@db/orders#main'), {
      HOST: '127.0.0.1',
      DATABASE_URL: 'postgres://shop:pw@db/orders',
    });
  });

  for (const line of [
    'DATABASE_URL=postgres://db/orders?password=secret#1',
    '$env:METRICS_TOKEN="secret"',
    'METRICS_TOKEN: secret==',
    'ENV PORT 3000',
    'PGPASSWORD=secret# cd',
    '"PORT": 3000,',
    'HOST="a" METRICS_TOKEN=secret',
    'API_KEYS="a:secret",b:secret',
    'OTEL_EXPORTER_OTLP_ENDPOINT=https://a:secret#1@host',
    'ORDER_STEPS=a=https://host/secret#1,b=https://host',
    'export METRICS_TOKEN secret',
    'METRICS_TOKEN=secret#123',
    'METRICS_TOKEN=#secret',
    'API_KEYS=shop:secret#1',
    'DATABASE_URL=postgres://shop:secret#1@db/orders',
    'PGPASSWORD=secret#1',
    'METRICS_TOKEN="secret',
    'METRICS_TOKEN="secret\\"1"',
    'METRICS_TOKEN: secret',
    'set METRICS_TOKEN=secret',
    'METRICS_TOKEN=secrét',
  ]) {
    it(`names the line of ${line}, and not its value`, () => {
      const content = Buffer.from(`A="1\n2"\n\n${line}\nB=2\n`, 'latin1');

      assert.throws(() => read(content), /^Error: line 4: (?!.*secr)/);
    });
  }

  for (const [line, values] of [
    ['Production secrets', {}],
    ['SENTRY_DSN', {}],
    ['METRICS_TOKEN', {}],
    ['secret', {}],
    ['TEMPORAL_API_KEY # secret', {}],
    ['[production]', {}],
    ['---Production---', {}],
    ['OUTBOUND_PROXY=http://h:1# me@x', { OUTBOUND_PROXY: 'http://h:1' }],
    ['=== Database ===', {}],
    ['source ./secret.env', {}],
    ['Change PORT before the launch', {}],
    ['PORT and HOST follow', {}],
    ['TASK_QUEUE=orders# main', { TASK_QUEUE: 'orders' }],
    ['TEMPORAL_NAMESPACE=shop#1', { TEMPORAL_NAMESPACE: 'shop' }],
    ['TASK_QUEUE="orders" main', { TASK_QUEUE: 'orders' }],
    ['TASK_QUEUE="orders', { TASK_QUEUE: '"orders' }],
    ['METRICS_TOKEN="secret",', { METRICS_TOKEN: 'secret' }],
    ['STRIPE_WEBHOOK_SECRET=secret# live', { STRIPE_WEBHOOK_SECRET: 'secret' }],
    ['DATABASE_URL=postgres://db/a?ssl=1#main', { DATABASE_URL: 'postgres://db/a?ssl=1' }],
    ['API_KEYS=a:secret,', { API_KEYS: 'a:secret,' }],
    ['A="1\nMETRICS_TOKEN=secret"', { A: '1\nMETRICS_TOKEN=secret' }],
  ] as const) {
    it(`warns about ${JSON.stringify(line)}, and reads the lines around it`, () => {
      const warnings: string[] = [];

      const found = read(`PAYMENT_TOKEN=tok\n${line}\nPORT=1\n`, warnings);

      assert.deepEqual(found, { PAYMENT_TOKEN: 'tok', ...values, PORT: '1' });
      assert.match(warnings.join('\n'), /^2: (?!.*secr).*$/);
    });
  }

  for (const content of [
    'API_KEYS=a:secret,\n  b:secret',
    'STRIPE_SECRET_KEY=sk_test_1\nsecret9X',
    'PORT=\n3000',
    'METRICS_TOKEN=\nsupersecret',
    'METRICS_TOKEN=a1b2\nc3d4 # live',
    'OPERATOR_KEYS=ada:t1\n , bob:t2',
    'METRICS_TOKEN=9F3A\nB7C41E0D',
  ]) {
    it(`stops at the wrapped value ${JSON.stringify(content)}`, () => {
      assert.throws(() => read(content), /^Error: line 2: it seems to continue (?!.*secr)/);
    });
  }

  it('may be .env.example with its variables enabled', () => {
    const enabled = readFileSync('.env.example', 'utf8').replaceAll(/^# (?=[A-Z_]+=\S*$)/gm, '');

    assert.equal(read(enabled)['PORT'], '3000');
  });
});
