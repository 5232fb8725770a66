import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { built, ROOT } from '../support/build.ts';
import { selfSigned } from '../support/certificate.ts';
import { runProcess } from '../support/process.ts';

const BIN = join(ROOT, 'bin/order-saga.js');
const SUBMIT = ['submit', '-u', 'ada', '-a', '1'];

/** Declines every order, and has a list that is larger than one block. */
const api: RequestListener = ({ method }, response) => {
  const declined = { type: '/problems/payment-declined', orderId: 'ORD-1', status: 402 };
  const list = { orders: [], nextCursor: 'c'.repeat(10_000) };
  response.writeHead(method === 'POST' ? 402 : 200, { 'content-type': 'application/json' });
  response.end(JSON.stringify(method === 'POST' ? declined : list));
};

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

describe('order-saga, with its streams and certificates,', () => {
  const server = createServer(api);
  let cwd: string;
  let env: Record<string, string | undefined>;

  before(async () => {
    await built();
    cwd = temporaryFolder('streams');
    const ORDER_SAGA_URL = `http://127.0.0.1:${await listen(server)}`;
    env = { PATH: process.env['PATH'], ORDER_SAGA_URL, ORDER_SAGA_TOKEN: 't' };
  });
  after(async () => {
    server.close();
    await rm(cwd, { recursive: true });
  });

  for (const [args, exitCode] of [
    [SUBMIT, 1],
    [['list', '--json'], 0],
    [['list', '--limit', '0'], 2],
  ] as const) {
    it(`keeps the exit code ${exitCode} of "${args.join(' ')}" if its pipes are closed`, async () => {
      const child = spawn(BIN, args, { cwd, env });
      child.stdout.destroy();
      child.stderr.destroy();

      assert.deepEqual(await once(child, 'exit'), [exitCode, null]);
    });
  }

  for (const [args, exitCode] of [
    [['list', '--json'], 7],
    [['--help'], 7],
    [SUBMIT, 1],
  ] as const) {
    it(`reports a failed write of "${args.join(' ')}", and exits with ${exitCode}`, async () => {
      // Standard output is open only for reading.
      const ran = await runProcess('sh', ['-c', '"$@" 1< "$1"', 'sh', BIN, ...args], { cwd, env });

      assert.equal(ran.exitCode, exitCode);
      assert.match(ran.stderr, /The output was not written/);
    });
  }

  it('reports a file that takes only a part of the output', async () => {
    const script = 'ulimit -f 1; "$@" > list.json';

    const ran = await runProcess('sh', ['-c', script, 'sh', BIN, 'list', '--json'], { cwd, env });

    assert.equal(ran.exitCode, 7);
    assert.match(ran.stderr, /EFBIG/);
  });

  it('trusts the NODE_EXTRA_CA_CERTS of an env file', async () => {
    const { key, cert } = await selfSigned('127.0.0.1');
    const secure = createTlsServer({ key, cert }, api);
    const options = {
      cwd,
      env: { ...env, ORDER_SAGA_URL: `https://127.0.0.1:${await listen(secure)}` },
    };
    await writeFile(join(cwd, 'ca.pem'), cert);
    await writeFile(join(cwd, 'ca.env'), 'NODE_EXTRA_CA_CERTS=ca.pem\n');

    const without = await runProcess(BIN, ['list', '--json'], options);
    const trusting = await runProcess(BIN, ['list', '--json', '--env-file', 'ca.env'], options);
    secure.close();

    assert.deepEqual([without.exitCode, trusting.exitCode], [4, 0]);
    assert.match(without.stdout, /certificate is self-signed/);
  });

  const withEnvFile = async (name: string, lines: readonly string[], variables: object) => {
    await writeFile(join(cwd, 'a.env'), lines.join('\n'));
    return runProcess(BIN, [name, '--json', '--env-file', 'a.env'], {
      cwd,
      env: { ...env, ...variables },
    });
  };

  it('warns about each line of an env file that does not do what it says', async () => {
    const doubtful = [
      'TASK_QUEUE=${SECRET}',
      'TEMPORAL_NAMESPACE="shop-$SECRET"',
      'PGHOST=$(cat secret)',
      'METRICS_TOKEN=secret',
      'INVENTORY_TOKEN=secret',
    ];
    const sound = [
      'INVENTORY_TOKEN=',
      'ORDER_SAGA_TOKEN=${OVERRIDDEN}',
      "PGUSER='$MEANT'",
      "OPERATOR_KEYS='ada:${MEANT}'",
      'PGAPPNAME=pa$$word%C3%A9',
      'OTHER=${HOME}',
    ];

    const { exitCode, stderr } = await withEnvFile('list', [...doubtful, ...sound], {
      METRICS_TOKEN: '',
    });

    assert.equal(exitCode, 0, stderr);
    assert.deepEqual(
      stderr.match(/(?<=^warning: a.env, line )\d+/gm),
      doubtful.map((_, index) => String(index + 1)),
    );
    assert.match(stderr, /METRICS_TOKEN .* empty in the environment.*\n.*empty in a.env, line 6/);
    assert.doesNotMatch(stderr, /secret/i);
  });

  for (const line of [
    'OPERATOR_KEYS=ada:${SECRET}',
    'API_KEYS="shop:$SECRET"',
    'PAYMENT_TOKEN=$(cat secret)',
    'PGPASSWORD=%SECRET%',
    'DATABASE_URL=postgres://shop:{{ secret }}@127.0.0.1:1/orders',
  ]) {
    it(`stops at the placeholder in ${line}`, async () => {
      const { exitCode, stderr } = await withEnvFile('list', ['PORT=3000', line], {});

      assert.equal(exitCode, 2);
      assert.match(stderr, /a\.env cannot be read: line 2: \w+ has a placeholder/);
      assert.doesNotMatch(stderr, /secret/i);
    });
  }

  it('lists the warnings of an env file among the checks of doctor', async () => {
    const { origin, host } = new URL(env['ORDER_SAGA_URL']!);
    const servers = { PAYMENT_URL: origin, INVENTORY_URL: origin, TEMPORAL_ADDRESS: host };

    const { stdout } = await withEnvFile('doctor', ['TASK_QUEUE=${QUEUE}'], servers);

    assert.match(stdout, /"name":"env file","state":"warn","detail":"a.env, line 1: TASK_QUEUE/);
  });

  it('refuses a stock file from a pipe that never ends', async () => {
    const script = `(echo sku,available; yes B,1) | "$0" stock import -`;
    const options = { cwd, env: { ...env, INVENTORY_URL: env['ORDER_SAGA_URL'] } };

    const { exitCode, stderr } = await runProcess('sh', ['-c', script, BIN], options);

    assert.match(stderr, /larger than 120 MB/);
    assert.equal(exitCode, 2);
  });
});
