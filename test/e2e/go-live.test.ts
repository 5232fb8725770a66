import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import type { FakeStripe } from '../support/fake-stripe/server.ts';
import { freeStackPorts } from '../../src/launcher/ports.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { startAddedServices } from '../support/added-steps.ts';
import { built, ROOT } from '../support/build.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { execute, startProcess } from '../support/process.ts';
import type { TestProcess } from '../support/process.ts';
import { blocksOf, moved } from '../support/shell.ts';
import { stopStack } from '../support/stack.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { isUp } from '../support/wire.ts';

const argumentsOf = (line: string): string[] => [
  '--',
  join(ROOT, 'bin/order-saga.js'),
  ...line.split(' '),
  '--env-file',
  'production.env',
];

describe('the go-live checklist, with the manual’s production.env,', () => {
  const databases: TestDatabase[] = [];
  const processes: TestProcess[] = [];
  let stripe: FakeStripe;
  let cwd: string;
  /** Only what differs from the defaults in a test. */
  let env: Record<string, string>;

  /** @throws Error unless the command exits with 0. */
  const run = async (line: string): Promise<string> =>
    (await execute(process.execPath, argumentsOf(line), { cwd, env })).stdout;

  /** The manual's file, with this test's servers and secrets in place of its examples. */
  async function productionEnv(): Promise<string> {
    const [block = ''] = blocksOf(await readFile(join(ROOT, 'docs/deployment.md'), 'utf8'), 'ini');
    let text = moved(block, env);
    for (const name of ['orders', 'payment', 'inventory'] as const) {
      const database = await createDatabase(name);
      databases.push(database);
      text = text.replace(`postgres://shop:secret@db/${name}`, database.url);
    }
    return text
      .replace('temporal:7233', (await sharedTemporal()).address)
      .replace('WORKER_PORT=3100', `WORKER_PORT=${await freePort()}`)
      .replace('/run/secrets/', `${cwd}/`)
      .replaceAll(/<(\w+) token>/g, '$1-0123456789abcdef0123456789abcdef');
  }

  before(async () => {
    await Promise.all([built(), stopStack()]);
    stripe = await startFakeStripe();
    cwd = temporaryFolder('go-live');
    const ports = await freeStackPorts();
    env = {
      ...ports,
      ...(await startAddedServices()),
      STRIPE_API_URL: stripe.url,
      TASK_QUEUE: 'go-live',
      HOME: cwd,
    };
    await writeFile(join(cwd, 'stripe-key'), stripe.secretKey);
    await writeFile(join(cwd, 'production.env'), await productionEnv());
    await run('migrate');
    for (const name of ['payment', 'inventory', 'worker', 'api'])
      processes.push(startProcess(process.execPath, argumentsOf(`start ${name}`), { cwd, env }));
    await processes.at(-1)?.waitUntil(() => isUp(`http://127.0.0.1:${env['PORT']!}/readyz`));
    for (const one of processes) await one.prints('listening');
  });
  after(async () => {
    await Promise.all(processes.map(({ stop }) => stop()));
    await Promise.all([stripe.close(), ...databases.map(({ drop }) => drop())]);
    await rm(cwd, { recursive: true });
  });

  it('stocks a SKU, and places, refunds, explains and audits an order', async () => {
    await run('stock set BOOK 25 --available');

    const placed = await run('submit -u ada -a 3000 -c USD -i BOOK=2 -p pm_card_visa -w 60');
    const [orderId] = /ORD-[\w-]+/.exec(placed) ?? assert.fail(placed);
    await run(`refund ${orderId} -w 60`);

    assert.equal(stripe.moneyOf(orderId).refunded, 3_000);
    assert.match(await run(`explain ${orderId}`), /refund/);
    assert.match(await run('audit --from 2020-01-01'), /Orders: 1, with differences: 0/);
  });

  it('issues a staff token', async () => {
    await run('clients add support --operator --tenant shop --read-only');

    assert.match(await run('clients list'), /support/);
  });

  it('passes doctor, which knows every address', async () => {
    assert.doesNotMatch(await run('doctor'), /^warn +(?:addresses|env file)/m);
  });

  it('checks the inventory service', async () => {
    await run('stock set SAMPLE 1000 --available');

    await run('conformance inventory --step-body {"items":[{"sku":"SAMPLE","quantity":1}]}');
  });
});
