import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import proto from '@temporalio/proto';
import pg from 'pg';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { command } from '../cli/command.ts';
import { startBrowser } from '../console/browser.ts';
import { ORDER, SOLD_OUT } from '../faults/orders.ts';
import { ended } from '../support/money.ts';
import { startPgBouncer } from '../support/pgbouncer.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack, WireResponse } from '../support/stack.ts';
import { until } from '../support/until.ts';

const TOKEN = 'pm_ok';

describe('a stack with one database behind PgBouncer and with encrypted payloads', () => {
  let database: TestDatabase;
  let pgBouncer: Awaited<ReturnType<typeof startPgBouncer>>;
  let stack: RunningStack;
  let order: { orderId: string; sagaId: string };

  const cli = (...args: string[]) => command({ DATA_DIR: stack.env['DATA_DIR'] }, args);
  const idsOf = ({ json }: WireResponse) => json as typeof order;

  before(async () => {
    database = await createDatabase('orders');
    await database.pool.query('drop schema public cascade; create schema public');
    await database.setDateStyle('SQL, DMY');
    pgBouncer = await startPgBouncer(database.url);
    stack = await startStack({
      DATABASE_URL: pgBouncer.url,
      PAYMENT_DATABASE_URL: pgBouncer.url,
      INVENTORY_DATABASE_URL: pgBouncer.url,
      DATABASE_POOL_SIZE: '8',
      PAYLOAD_ENCRYPTION_KEYS: `first:${randomBytes(32).toString('base64')}`,
      RECONCILE_INTERVAL_SECONDS: '1',
    });
  });
  after(async () => {
    await stack.stop();
    await pgBouncer.stop();
    await database.drop();
  });

  it('takes concurrent orders and their duplicates, and charges each once', async () => {
    const keys = Array.from({ length: 30 }, () => randomUUID());
    const send = (key: string) =>
      stack.post({ ...ORDER, paymentMethod: TOKEN }, { key, headers: { prefer: 'wait=60' } });

    const responses = await Promise.all([...keys, ...keys].map(send));

    assert.deepEqual([...new Set(responses.map(({ status }) => status))], [201]);
    assert.equal((await database.pool.query('select from charges')).rowCount, keys.length);
    assert.equal((await stack.post(SOLD_OUT)).status, 422);
    order = idsOf(responses[0]!);
  });

  it('reads dates in its own style, and leaves the database’s to other clients', async () => {
    const { json } = await stack.get(`/orders/${order.orderId}`);
    const other = await new pg.Client(pgBouncer.url).connect();
    const { rows } = await other.query('show DateStyle').finally(() => other.end());

    assert.match(String(json['createdAt']), /^20\d\d-/);
    assert.deepEqual(rows, [{ DateStyle: 'SQL, DMY' }]);
  });

  it('leaves no state on the sessions that PgBouncer shares', async () => {
    const sql = `select (select count(*) from pg_prepared_statements) + (select count(*) from pg_listening_channels())
      + (select count(*) from pg_locks where locktype = 'advisory') as left, current_setting('statement_timeout') as timeout`;

    assert.deepEqual((await stack.ordersPool.query(sql)).rows, [{ left: '0', timeout: '0' }]);
    assert.doesNotMatch(pgBouncer.log(), /WARNING|ERROR/);
  });

  it('says where to set a search_path that PgBouncer rejects', async () => {
    const url = new URL('?options=-csearch_path%3Dsaga', pgBouncer.url);

    await assert.rejects(migrate('orders', url.href), /alter role NAME set search_path/);
  });

  it('has no payment token in the history', async () => {
    const history = await stack.temporal.workflow.getHandle(order.sagaId).fetchHistory();
    const bytes = Buffer.from(proto.temporal.api.history.v1.History.encode(history).finish());

    assert.ok(bytes.includes('binary/encrypted'));
    assert.ok(!bytes.includes(TOKEN));
  });

  it('repairs a terminated order, and restores lost rows', async () => {
    await stack.inventory.faults([
      { operation: 'reserve', fault: 'delay-after', delayMs: 60_000, times: 1 },
    ]);
    const { orderId, sagaId } = idsOf(
      await stack.post(ORDER, { headers: { prefer: 'respond-async' } }),
    );
    await until(async () => (await stack.inventory.calls(orderId)).length > 0);

    await stack.temporal.workflow.getHandle(sagaId).terminate();
    await database.pool.query('delete from orders where order_id = $1', [order.orderId]);

    await ended(stack, orderId);
    await until(async () => (await stack.get(`/orders/${order.orderId}`)).status === 200);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
    const explained = await cli('explain', orderId);
    assert.equal(explained.exitCode, 0, explained.out + explained.err);
  });

  it('passes doctor, which asks for a statement timeout', async () => {
    const { exitCode, out } = await cli('doctor');

    assert.equal(exitCode, 0, out);
    assert.match(out, /warn +schema of orders .*without a statement timeout/);
  });

  it('shows payloads in the Temporal Web UI after an operator has logged in', async () => {
    const api = `http://127.0.0.1:${stack.env['PORT']!}`;
    const browser = await startBrowser();
    try {
      const page = await browser.newPage();
      // As the Web UI's "Codec Server" dialog stores them.
      const settings = {
        endpoint: `${api}/codec`,
        includeCredentials: true,
        overrideRemoteCodecConfiguration: true,
      };
      await page.addInitScript(
        `for (const [name, value] of Object.entries(${JSON.stringify(settings)})) localStorage.setItem(name, JSON.stringify(value));`,
      );
      await page.goto(`${api.replace('//', '//anyone:ops-token@')}/codec/login`);

      await page.goto(
        `http://127.0.0.1:${stack.env['TEMPORAL_UI_PORT']!}/namespaces/default/workflows/${order.sagaId}`,
      );

      await page.getByText('inputVersion').first().waitFor();
    } finally {
      await browser.close();
    }
  });

  it('logs only JSON, also from the SDK’s native code', async () => {
    await stack.whileDown('temporal', () =>
      until(async () => (await stack.log('worker')).includes('"sdkComponent":"core"')),
    );

    for (const line of (await stack.log('worker')).trim().split('\n'))
      assert.match(line, /^\{.*\}$/);
  });
});
