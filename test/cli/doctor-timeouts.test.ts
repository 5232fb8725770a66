import assert from 'node:assert/strict';
import type { Check } from '../../src/cli/doctor/check.ts';
import { spaceChecks } from '../../src/cli/doctor/postgres-checks.ts';
import { unpaidResolveCheck } from '../../src/cli/doctor/resolve-check.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { onDatabases } from '../support/doctor.ts';
import { startServer } from '../support/local-server.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { insertOrder } from '../webhooks/support.ts';
import { command, jsonOf } from './command.ts';

const SLOW = /overloaded.*Run doctor again/;

const OF_TEMPORAL = [
  'version of Temporal',
  'retention',
  'search attributes',
  'worker',
  'schedule reconcileOrders',
  'schedule purgeClaims',
];
const OF_SERVICES = ['API', 'payment', 'inventory', 'check#fraud'];

describe('doctor tells a slow server from one that is down:', () => {
  let database: TestDatabase;

  beforeEach(async () => {
    database = await createDatabase('orders');
  });
  afterEach(() => database.drop());

  /** The failed checks, if every server but Postgres is at this address. */
  async function failuresAt(url: string): Promise<Map<string, Check>> {
    const env = {
      DATABASE_URL: database.url,
      ORDER_SAGA_URL: url,
      ORDER_SAGA_TOKEN: 'token',
      PAYMENT_URL: url,
      PAYMENT_PROVIDER: 'stripe',
      INVENTORY_URL: url,
      ORDER_CHECKS: `fraud=${url}`,
      TEMPORAL_ADDRESS: new URL(url).host,
    };
    const checks = jsonOf(await command(env, ['doctor', '--json']))['checks'] as Check[];
    return new Map(checks.filter(({ state }) => state === 'fail').map((one) => [one.name, one]));
  }

  it('it does not ask to start a server that accepts connections and is silent', async () => {
    const { server, url, close } = await startServer(() => undefined);
    // To this server, gRPC is a malformed request.
    server.on('clientError', () => undefined);

    const failures = await failuresAt(url).finally(close);

    for (const name of [...OF_SERVICES, ...OF_TEMPORAL, 'token', 'Stripe webhooks', 'task queues'])
      assert.ok(failures.has(name), name);
    for (const { name, todo = '' } of failures.values()) assert.match(`${name}: ${todo}`, SLOW);
    for (const name of OF_SERVICES)
      assert.match(failures.get(name)!.detail, /^http:\S+ does not respond within 5 s$/);
  });

  it('it asks to start a server that refuses connections', async () => {
    const failures = await failuresAt(`http://127.0.0.1:${await freePort()}`);

    for (const name of OF_SERVICES) assert.match(failures.get(name)!.todo!, /^Start /, name);
    for (const name of OF_TEMPORAL)
      assert.match(failures.get(name)!.todo!, /Temporal is running/, name);
    assert.match(failures.get('version of Temporal')!.detail, /ECONNREFUSED/);
    for (const { name, todo = '' } of failures.values()) assert.doesNotMatch(todo, SLOW, name);
  });

  it('it does not report a refund as missing if the ledger is slow', async () => {
    const at = new Date().toISOString();
    const interventions = [{ action: 'resolve', who: 'ada', why: '', at, terms: { view: null } }];
    const orderId = await insertOrder(database.pool, 'demo', {
      status: 'cancelled',
      decision: 'undo',
      reason: 'out-of-stock',
      steps: [{ name: 'payment', state: 'done', compensationState: 'resolved', interventions }],
    });
    await database.pool.query(
      `insert into operator_actions (saga, tenant, saga_id, step, action, who, why, at, is_signalled)
       values ('any', 'demo', $1, 'payment', 'resolve', 'ada', '', $2, true)`,
      [orderId, at],
    );
    const { url, close } = await startServer(() => undefined);
    const config = parseConfig({ DATABASE_URL: database.url, PAYMENT_URL: url });

    const found = await onDatabases(config, (databases) =>
      unpaidResolveCheck(config, databases),
    ).finally(close);

    assert.match(found.todo!, SLOW);
  });

  // With a longer timeout in Postgres, the driver gives up first.
  for (const timeout of ['500', '13000']) {
    it(`it does not blame the disk for a slow write, with a statement timeout of ${timeout} ms`, async () => {
      await database.pool.query(`
        create function stall() returns event_trigger language plpgsql as 'begin perform pg_sleep(60); end';
        create event trigger stall on ddl_command_start when tag in ('CREATE TABLE AS') execute function stall()`);
      const url = new URL(database.url);
      url.searchParams.set('statement_timeout', timeout);

      const [found] = await onDatabases(parseConfig({ DATABASE_URL: url.href }), (databases) =>
        Promise.all(spaceChecks(databases)),
      );

      assert.match(found!.todo!, SLOW);
    });
  }
});
