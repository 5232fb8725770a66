import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { ORDER } from '../faults/orders.ts';
import { ROOT } from '../support/build.ts';
import { DATABASES } from '../support/databases.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { execute } from '../support/process.ts';
import { blocksOf } from '../support/shell.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

const [, RECIPE = ''] = readFileSync(join(ROOT, 'docs/deployment.md'), 'utf8')
  .replaceAll(/^ +/gm, '')
  .split('## Rotate a database password');
const [CREATE_USERS = '', LOCK_OUT = ''] = blocksOf(RECIPE, 'sql');

describe('a stack whose database login is rotated as the manual says', () => {
  let database: TestDatabase;
  let folder: string;
  let files: Record<string, string>;
  let stack: RunningStack;

  async function issue(username: string, password: string): Promise<void> {
    await database.pool.query(`alter role ${username} password '${password}'`);
    const url = Object.assign(new URL(database.url), { username, password });
    for (const path of Object.values(files)) writeFileSync(path, `${url.href}\n`);
  }

  const listeners = async (): Promise<readonly { pid: number; usename: string }[]> => {
    const sql = `select pid, usename from pg_stat_activity where datname = current_database() and query like 'listen %'`;
    return (await database.pool.query<{ pid: number; usename: string }>(sql)).rows;
  };

  /** Runs SQL that ends the stack's connections, and expects that a user takes over. */
  async function assertRecovers(sql: string, user: string): Promise<void> {
    await until(async () => (await listeners()).length > 0);
    const [before] = await listeners();
    await database.pool.query(sql);
    await until(async () =>
      (await listeners()).some(({ pid, usename }) => pid !== before?.pid && usename === user),
    );
    assert.equal((await stack.post(ORDER)).status, 201);
  }

  const disconnect = (user: string): string =>
    `select pg_terminate_backend(pid) from pg_stat_activity where usename = '${user}'`;

  before(async () => {
    database = await createDatabase('payment');
    await database.pool.query(`
      create role shop; drop schema public cascade; create schema public authorization shop;
      ${CREATE_USERS}`);
    folder = temporaryFolder('urls');
    files = Object.fromEntries(
      Object.values(DATABASES).map((name) => [`${name}_FILE`, join(folder, name)]),
    );
    await issue('shop_a', 'hunter-1');
    stack = await startStack(files);
  });
  after(async () => {
    await stack.stop();
    await database.pool.query('drop owned by shop cascade; drop role shop_a, shop_b, shop');
    await database.drop();
    rmSync(folder, { recursive: true });
  });

  it('takes orders after a new password', async () => {
    await issue('shop_a', 'hunter-2');

    await assertRecovers(disconnect('shop_a'), 'shop_a');
  });

  it('takes orders and migrates as the other user', async () => {
    await issue('shop_b', 'hunter-3');

    await assertRecovers(LOCK_OUT, 'shop_b');

    await execute(process.execPath, ['bin/order-saga.js', 'migrate'], { cwd: ROOT, env: files });
    const { rows } = await database.pool.query(
      `select distinct tableowner from pg_tables where schemaname = 'public'`,
    );
    assert.deepEqual(rows, [{ tableowner: 'shop' }]);
  });

  it('keeps that login while the files are half written, and logs no password', async () => {
    for (const path of Object.values(files)) writeFileSync(path, 'postgres://shop_a:hunter-4');

    await assertRecovers(disconnect('shop_b'), 'shop_b');

    for (const name of ['api', 'worker', 'payment', 'inventory'] as const) {
      await until(async () => (await stack.log(name)).includes('The last good user and password'));
      assert.doesNotMatch(await stack.log(name), /hunter/);
    }
  });

  it('follows the files in a worker that has started while they were half written', async () => {
    await issue('shop_a', 'hunter-1');
    for (const path of Object.values(files)) writeFileSync(path, 'postgres://shop_b:hunter');
    await stack.kill('worker');

    await issue('shop_a', 'hunter-5');

    await database.pool.query(`${disconnect('shop_a')} and application_name like '%worker%'`);
    assert.equal((await stack.post(ORDER)).status, 201);
  });
});
