import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseEnvFile } from '../../src/cli/env-file.js';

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
    ['Logging:Level=debug\nhosts[0]=a\nPGADMIN_PASSWORD=a#b\nMETRICS_TOKEN=tok', 'tok'],
    ['METRICS_TOKEN=tok\nexport METRICS_TOKEN\nset +a\n', 'tok'],
    ['METRICS_TOKEN="tok" // a comment', 'tok'],
    ['METRICS_TOKEN=tok# a comment', 'tok'],
  ] as const) {
    it(`reads ${JSON.stringify(content.toString())}`, () => {
      assert.equal(read(content)['METRICS_TOKEN'], value);
    });
  }

  it('takes a # for a comment only where no value can have one', () => {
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
    'secret',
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

  it('may be .env.example with its variables enabled', () => {
    const enabled = readFileSync('.env.example', 'utf8').replaceAll(/^# (?=[A-Z_]+=\S*$)/gm, '');

    assert.equal(read(enabled)['PORT'], '3000');
  });
});
