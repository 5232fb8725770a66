import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseEnvFile } from '../../src/cli/env-file/parse.ts';

const read = (content: string | Buffer): Record<string, string> =>
  Object.fromEntries(parseEnvFile(Buffer.from(content)).map(({ name, value }) => [name, value]));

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
    ['PGADMIN_PASSWORD=a#b\nOPEN="a\nMETRICS_TOKEN=tok\nB="b"', 'tok'],
    ['JSON="{\n  \\"a\\": 1\n}"\nMETRICS_TOKEN=tok', 'tok'],
    ['METRICS_TOKEN="tok\\"\nB="b"', 'tok\\'],
    ['Logging:Level=debug\nProgramFiles(x86)=C\nhosts[0]=a\nMETRICS_TOKEN=tok', 'tok'],
    ['__proto__=a\nMETRICS_TOKEN=tok', 'tok'],
  ] as const) {
    it(`reads ${JSON.stringify(content.toString())}`, () => {
      assert.equal(read(content)['METRICS_TOKEN'], value);
    });
  }

  it('keeps a # in the variable of another program', () => {
    assert.deepEqual(read('SMS_TOKEN=tok#123 # live'), { SMS_TOKEN: 'tok#123' });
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
    'METRICS_TOKEN=secret\0',
    'DATA_DIR=secrét',
    'Production secrets',
    'METRICS_TOKEN',
    '[production]',
    'source ./secret.env',
    'env:METRICS_TOKEN=secret',
    'bob:secret==',
    'PORT=3000#secret',
    'METRICS_TOKEN=secret# a comment',
    'DATABASE_URL=postgres://shop:secret@db/orders#main',
    'TASK_QUEUE="orders" secret',
    'TASK_QUEUE="secret',
    'METRICS_TOKEN="secret",',
    'METRICS_TOKEN="secret" // a comment',
    'OTHER="1\nMETRICS_TOKEN=secret"',
    'API_KEYS=a:secret,\n  b:secret',
    'ORDER_CHECKS=age=https://host/secret,\n  fraud=https://host/fraud',
    'ORDER_STEPS=a=https://host/secret,\\\nb=https://host/b',
  ]) {
    it(`names the line of ${JSON.stringify(line)}, and not its value`, () => {
      const content = Buffer.from(`A="1\n2"\n\n${line}\nB=2\n`, 'latin1');

      assert.throws(() => read(content), /^Error: line 4: (?!.*secr)/);
    });
  }

  it('names another program’s unquoted JSON of several lines, and reads it once it is quoted', () => {
    const json = '{\n  "type": "service_account",\n  "key": "secret"\n}';

    assert.throws(
      () => read(`PORT=1\nGOOGLE_CREDENTIALS=${json}\nHOST=a`),
      /^Error: line 3: the value of GOOGLE_CREDENTIALS .* from line 2.*single quotes\.$/,
    );
    assert.doesNotThrow(() => read(`PORT=1\nGOOGLE_CREDENTIALS='${json}'\nHOST=a`));
  });

  for (const content of [
    'STRIPE_SECRET_KEY=sk_test_1\nsecret9X',
    'PORT=\n3000',
    'METRICS_TOKEN=\n"secret"',
    'METRICS_TOKEN=\nsupersecret',
    'METRICS_TOKEN=a1b2\nc3d4 # live',
    'OPERATOR_KEYS=ada:t1\n , bob:t2',
    'METRICS_TOKEN=9F3A\nB7C41E0D',
  ]) {
    it(`stops at the wrapped value ${JSON.stringify(content)}`, () => {
      assert.throws(() => read(content), /^Error: line 2: it must be NAME=value(?!.*secr)/);
    });
  }

  it('may be .env.example with its variables enabled', () => {
    const enabled = readFileSync('.env.example', 'utf8').replaceAll(/^# (?=[A-Z_]+=\S*$)/gm, '');

    assert.equal(read(enabled)['PORT'], '3000');
  });
});
