import assert from 'node:assert/strict';
import { ORDER, SOLD_OUT } from '../faults/orders.ts';
import { stackOf } from '../support/launched-stack.ts';
import { startTlsProxy } from '../support/postgres-tls.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { execute } from '../support/process.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

describe('a stack in a shop’s hosted database, with its own tables, DateStyle and publication,', () => {
  let database: TestDatabase;
  let proxy: Awaited<ReturnType<typeof startTlsProxy>>;
  let stack: RunningStack;

  async function cli(command: string) {
    const { env } = await stackOf(stack.env['DATA_DIR']!);
    return execute(process.execPath, ['bin/order-saga.js', command], {
      env: { ...env, NODE_EXTRA_CA_CERTS: proxy.certificateFile },
    });
  }

  before(async () => {
    database = await createDatabase('payment');
    await database.pool.query(`
      drop schema public cascade; create schema public; create schema saga; create schema payment;
      create table orders (id integer primary key);
      create publication everything for all tables`);
    await database.setDateStyle('SQL, DMY');
    proxy = await startTlsProxy(database.url);
    const url = `${proxy.url}?sslrootcert=system`;
    stack = await startStack({
      DATABASE_URL: `${url}&options=-csearch_path%3Dsaga`,
      PAYMENT_DATABASE_URL: `${url}&options=-csearch_path%3Dpayment`,
      INVENTORY_DATABASE_URL: `${url}&schema=stock`,
      NODE_EXTRA_CA_CERTS: proxy.certificateFile,
    });
  });
  after(async () => {
    await stack.stop();
    proxy.stop();
    await database.drop();
  });

  it('confirms and compensates orders, with the right dates and a clean audit', async () => {
    const begunMs = Date.now();

    const confirmed = await stack.post(ORDER);
    const cancelled = await stack.post(SOLD_OUT);

    assert.deepEqual([confirmed.status, cancelled.status], [201, 422]);
    const { json } = await stack.get(`/orders/${String(confirmed.json['orderId'])}`);
    const createdMs = Date.parse(String(json['createdAt']));
    assert.ok(createdMs >= begunMs && createdMs <= Date.now(), String(json['createdAt']));
    assert.equal((await database.pool.query('select from saga.orders')).rowCount, 2);
    assert.match((await cli('audit')).output, /Orders: 2, with differences: 0/);
    // The outcome feed has a connection of its own.
    const listening = `select from pg_stat_activity where datname = current_database() and query like 'listen %'`;
    await until(async () => (await database.pool.query(listening)).rows.length > 0);
  });

  it('warns of Prisma’s parameter, and leaves those tables where they are', async () => {
    const warning = /INVENTORY_DATABASE_URL has schema=stock.*search_path%3Dstock/;

    assert.match((await cli('migrate')).stderr, warning);
    assert.match((await cli('doctor')).stdout, warning);
    assert.match(await stack.log('inventory'), warning);
    await database.pool.query('select from public.stock');
  });
});
