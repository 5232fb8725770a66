import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { built, ROOT } from '../support/build.ts';
import { runProcess } from '../support/process.ts';

const LIMIT = 1024 * 1024;

describe('the size limit of env and secret files', () => {
  let cwd: string;

  before(async () => {
    await built();
    cwd = temporaryFolder('limit');
    await writeFile(join(cwd, 'stock.csv'), `sku,available\n${'MUG-5,12\n'.repeat(250_000)}`);
    await writeFile(join(cwd, 'full.env'), '\nDATA_DIR=last-line'.padStart(LIMIT, '#'));
    await writeFile(join(cwd, 'over.env'), '#'.repeat(LIMIT + 1));
  });
  after(() => rm(cwd, { recursive: true }));

  const run = (script: string) =>
    runProcess('bash', ['--norc', '-c', script, join(ROOT, 'bin/order-saga.js')], {
      cwd,
      env: { PATH: process.env['PATH'] },
    });

  for (const [script, subject] of [
    ['"$0" list --env-file /dev/zero', '/dev/zero'],
    ['"$0" list --env-file stock.csv', 'stock.csv'],
    ['"$0" list --env-file over.env', 'over.env'],
    ['"$0" list --env-file <(yes A=1)', '/dev/fd/'],
    ['"$0" list --env-file <(echo NODE_EXTRA_CA_CERTS=/dev/zero)', 'NODE_EXTRA_CA_CERTS'],
    ['ORDER_SAGA_TOKEN_FILE=/dev/zero "$0" list', 'ORDER_SAGA_TOKEN_FILE'],
    ['METRICS_TOKEN_FILE=<(cat over.env; echo rest) "$0" migrate', 'METRICS_TOKEN_FILE'],
    ['TEMPORAL_TLS_CLIENT_KEY_PATH=/dev/zero "$0" migrate', 'TEMPORAL_TLS_CLIENT_KEY_PATH'],
    ['TEMPORAL_CONFIG_FILE=stock.csv "$0" migrate', 'TEMPORAL_CONFIG_FILE'],
    ['DATABASE_URL="postgres://127.0.0.1:1/a?sslrootcert=stock.csv" "$0" migrate', 'sslrootcert'],
  ] as const) {
    it(`stops ${script}`, async () => {
      const { exitCode, stderr } = await run(script);

      assert.equal(exitCode, 2, stderr);
      assert.match(stderr, new RegExp(`^error: .*${subject}.* is larger than 1 MiB`));
    });
  }

  it('admits an env file of exactly that size from a pipe', async () => {
    const { stderr } = await run('"$0" list --env-file <(cat full.env)');

    assert.match(stderr, /No stack runs on last-line\./);
  });

  it('admits a secret from a pipe', async () => {
    const { stderr } = await run('DATABASE_URL_FILE=<(echo postgres://127.0.0.1:1/a) "$0" list');

    assert.match(stderr, /DATABASE_URL_FILE is set/);
  });
});
