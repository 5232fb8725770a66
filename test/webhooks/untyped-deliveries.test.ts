import assert from 'node:assert/strict';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { migratorOf } from '../../src/saga/internal/index.ts';
import { createDeliveries } from '../../src/webhooks/deliveries.ts';
import { createQueue, queryOf } from '../../src/webhooks/queue.ts';
import { downgrade } from '../support/older-schema.ts';
import { createDatabase, lockWaiters } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { until } from '../support/until.ts';

const MIGRATIONS = {
  folder: new URL('../../migrations/orders', import.meta.url),
  table: 'schema_versions',
};
const [BEFORE_TYPES, BEFORE_BACKFILL] = ['18', '38'];

describe('a delivery that ended before deliveries had a type', () => {
  let database: TestDatabase;

  beforeEach(async () => {
    database = await createDatabase('orders');
    await downgrade(database.pool, BEFORE_TYPES);
    await database.pool.query(`
      insert into webhook_endpoints (endpoint_id, tenant, url, events, secret)
      values ('we_1', 'acme', 'https://shop.example', '{order.confirmed,order.cancelled}', 'whsec_1');
      insert into webhook_events (event_id, tenant, type, order_id, body, created_at)
      values ('evt_1', 'acme', 'order.confirmed', 'ORD-1', '{}', now()),
        ('evt_2', 'acme', 'order.cancelled', 'ORD-2', '{}', now() - interval '31 days');
      insert into webhook_deliveries (delivery_id, event_id, endpoint_id, status)
      values ('del_1', 'evt_1', 'we_1', 'failed'), ('del_2', 'evt_2', 'we_1', 'succeeded')`);
    await migratorOf(database.pool, MIGRATIONS).migrate(BEFORE_BACKFILL);
  });
  afterEach(() => database.drop());

  it('can be resent, and its failure counts for its type', async () => {
    const queue = createQueue(queryOf(database.pool));
    await migrate('orders', database.url);

    await createDeliveries(database.pool).resend('acme', 'we_1', 'del_1');
    const [taken] = await queue.take();
    await queue.record(taken!, { statusCode: 500, error: 'Failed.' }, 60_000);

    const { rows } = await database.pool.query('select event_type, failures from webhook_failures');
    assert.deepEqual(rows, [{ event_type: 'order.confirmed', failures: 1 }]);
  });

  it('can be recovered', async () => {
    await migrate('orders', database.url);
    await database.pool.query(
      `update webhook_deliveries set delivery_id = webhook_id('del_', event_id || ':we_1')`,
    );

    await createDeliveries(database.pool).recover('acme', 'we_1', new Date(0));

    const taken = await createQueue(queryOf(database.pool)).take();
    assert.deepEqual(
      taken.map(({ eventId }) => eventId),
      ['evt_1'],
    );
  });

  it('does not make the purge and the migration wait for each other', async () => {
    const reader = await database.pool.connect();
    await reader.query('begin; select from order_refunds');
    const migrating = migrate('orders', database.url);
    await until(async () => (await lockWaiters(database.pool)) > 0);

    await createQueue(queryOf(database.pool)).purge();
    await reader.query('commit').finally(() => reader.release());

    assert.equal((await migrating)[0], Number(BEFORE_BACKFILL) + 1);
  });
});
