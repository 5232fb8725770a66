import assert from 'node:assert/strict';
import { access, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import pg from 'pg';
import type { ProcessName, Stack } from '../../src/launcher/stack-file.ts';
import {
  folderOf,
  launchStack,
  living,
  pidsOf,
  READY,
  removeFolders,
  stackEnvironment,
  stackOf,
} from '../support/launched-stack.ts';
import { startServer } from '../support/local-server.ts';
import type { TestProcess } from '../support/process.ts';
import { until } from '../support/until.ts';

// The tests share one stack and depend on their order, because a start takes seconds.
describe('the embedded stack', function () {
  this.timeout(180_000);
  let env: Awaited<ReturnType<typeof stackEnvironment>>;
  let launcher: TestProcess;

  before(async () => {
    env = await stackEnvironment();
    launcher = launchStack(env);
    await launcher.prints(READY);
  });

  after(async () => {
    // The last test stops the stack, unless it fails.
    if ((await living([launcher.pid])).length > 0) process.kill(launcher.pid, 'SIGTERM');
    await launcher.exitCode;
    await removeFolders(env);
  });

  it('prints its addresses and an example order', () => {
    const output = launcher.output();

    for (const name of ['PORT', 'PAYMENT_PORT', 'INVENTORY_PORT', 'TEMPORAL_UI_PORT']) {
      assert.ok(output.includes(`http://127.0.0.1:${env[name]}`), name);
    }
    assert.match(output, /curl -i \S+\/orders -H 'Authorization: Bearer demo-token'/);
    assert.ok(output.includes('Temporal CLI'));
  });

  it('records its running processes and the variables to join it in stack.json', async () => {
    const stack = await stackOf(env.DATA_DIR);

    assert.deepEqual(Object.keys(stack.roles).sort(), [
      ...['api', 'inventory', 'payment', 'postgres', 'temporal', 'worker'],
    ]);
    assert.deepEqual(await living(pidsOf(stack)), pidsOf(stack));
    assert.equal(stack.env['TEMPORAL_ADDRESS'], `127.0.0.1:${env['TEMPORAL_PORT']}`);
    assert.deepEqual(await stockOf(stack), { DEFAULT: 1_000_000, LOW: 1, 'SOLD-OUT': 0 });
  });

  it('is reported and left unchanged by a second start', async () => {
    const before = await readFile(join(env.DATA_DIR, 'stack.json'), 'utf8');

    const second = launchStack(env);

    assert.equal(await second.exitCode, 1);
    assert.ok(second.output().includes(`launcher pid ${launcher.pid}`), second.output());
    assert.equal(await readFile(join(env.DATA_DIR, 'stack.json'), 'utf8'), before);
    assert.equal((await living(pidsOf(await stackOf(env.DATA_DIR)))).length, 6);
  });

  it('makes a start on another folder name the ports in use, without creating that folder', async () => {
    const DATA_DIR = join(folderOf(env), 'other');

    const other = launchStack({ ...env, DATA_DIR });

    assert.equal(await other.exitCode, 1);
    const lines = other.output().split('\n');
    for (const name of Object.keys(env).filter((key) => key.endsWith('PORT'))) {
      const line = `  Port ${env[name]} is in use: set ${name} to a free port.`;
      assert.equal(lines.filter((one) => one === line).length, 1, other.output());
    }
    await assert.rejects(access(DATA_DIR));
  });

  it('reports a data folder that is not writable', async () => {
    const other = await stackEnvironment();
    const DATA_DIR = join(folderOf(env), 'a-file');
    await writeFile(DATA_DIR, '');

    const failed = launchStack({ ...other, DATA_DIR });

    assert.equal(await failed.exitCode, 1);
    const message = `DATA_DIR is ${DATA_DIR}, which is not writable`;
    assert.ok(failed.output().includes(message), failed.output());
    await removeFolders(other);
  });

  for (const name of ['payment', 'temporal', 'postgres'] as const) {
    it(`restarts ${name} when it is killed`, async () => {
      const killed = (await stackOf(env.DATA_DIR)).roles[name]!.pid;

      process.kill(killed, 'SIGKILL');

      await launcher.prints(`${name} was ended by SIGKILL`);
      await launcher.prints(`${name} was restarted`);
      const fresh = (await stackOf(env.DATA_DIR)).roles[name]!.pid;
      assert.notEqual(fresh, killed);
      assert.deepEqual(await living([fresh]), [fresh]);
    });
  }

  it('stops the orphans of a killed launcher, and keeps the data', async () => {
    const orphans = await stackOf(env.DATA_DIR);
    await query(orphans, "update stock set on_hand = 7 where sku = 'LOW'");
    process.kill(launcher.pid, 'SIGKILL');
    await launcher.exitCode;
    assert.equal((await living(pidsOf(orphans))).length, 6);

    launcher = launchStack(env);
    await launcher.prints(READY);

    assert.deepEqual(await living(pidsOf(orphans)), []);
    const stack = await stackOf(env.DATA_DIR);
    assert.equal((await living(pidsOf(stack))).length, 6);
    assert.deepEqual(await stockOf(stack), { DEFAULT: 1_000_000, LOW: 7, 'SOLD-OUT': 0 });
  });

  it('drains and leaves nothing running after a repeated ctrl-c', async () => {
    const stack = await stackOf(env.DATA_DIR);

    // A terminal's ctrl-c goes to the whole group.
    process.kill(-launcher.pid, 'SIGINT');
    process.kill(-launcher.pid, 'SIGINT');

    assert.equal(await launcher.exitCode, 0);
    assert.deepEqual(await living(pidsOf(stack)), []);
    for (const name of ['app', 'payment', 'inventory'] as const) {
      assert.match(await logOf(name), /got SIGTERM\ndrained\n$/);
      assert.doesNotMatch(await logOf(name), /SIGINT/);
    }
    await assert.rejects(access(join(env.DATA_DIR, 'stack.json')));
    assert.match(await logOf('postgres'), /database system is shut down\n$/);
  });

  function logOf(name: ProcessName | 'app'): Promise<string> {
    return readFile(join(env.DATA_DIR, 'logs', `${name}.log`), 'utf8');
  }
});

describe('a start of the embedded stack', function () {
  this.timeout(180_000);

  it('leaves out a bundled service only if the shop’s own has its port', async () => {
    const own = await startServer((_request, response) => response.end());
    const env = await stackEnvironment();
    const launcher = launchStack({
      ...env,
      PAYMENT_PORT: new URL(own.url).port,
      PAYMENT_URL: own.url,
      INVENTORY_URL: own.url,
    });
    try {
      await launcher.prints(READY);

      const { roles } = await stackOf(env.DATA_DIR);
      assert.equal(roles.payment, undefined);
      assert.ok(roles.inventory);
      assert.match(launcher.output(), /bundled payment service is not started/);
    } finally {
      await launcher.stop();
      own.close();
      await removeFolders(env);
    }
  });

  it('leaves nothing running if ctrl-c interrupts it', async () => {
    const env = await stackEnvironment();
    const launcher = launchStack(env);
    let stack: Stack | undefined;
    await until(async () => {
      stack = await stackOf(env.DATA_DIR).catch(() => undefined);
      return stack?.roles.postgres !== undefined;
    });

    process.kill(launcher.pid, 'SIGINT');

    assert.equal(await launcher.exitCode, 0);
    assert.deepEqual(await living(pidsOf(stack!)), []);
    await assert.rejects(access(join(env.DATA_DIR, 'stack.json')));
    await removeFolders(env);
  });
});

async function query(stack: Stack, text: string): Promise<{ sku: string; on_hand: number }[]> {
  const client = new pg.Client({ connectionString: stack.env['INVENTORY_DATABASE_URL'] });
  await client.connect();
  const { rows } = await client.query<{ sku: string; on_hand: number }>(text);
  await client.end();
  return rows;
}

async function stockOf(stack: Stack): Promise<Record<string, number>> {
  const rows = await query(stack, 'select sku, on_hand from stock order by sku');
  return Object.fromEntries(rows.map((row) => [row.sku, row.on_hand]));
}
