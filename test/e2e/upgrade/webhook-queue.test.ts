import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { migrate } from '../../../src/platform/postgres/migrate.ts';
import { migratorOf } from '../../../src/saga/internal/index.ts';
import { createDeliveries } from '../../../src/webhooks/deliveries.ts';
import type { createEndpoints } from '../../../src/webhooks/endpoints.ts';
import { failingEndpoints } from '../../../src/webhooks/failing-endpoints.ts';
import { createQueue, queryOf } from '../../../src/webhooks/queue.ts';
import type { Queue } from '../../../src/webhooks/queue.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { insertOrder } from '../../webhooks/support.ts';
import { BUILD_TIMEOUT_MS, releasedBuild, RELEASES } from './released-build.ts';

interface Stores {
  readonly createQueue: typeof createQueue;
  readonly createEndpoints: typeof createEndpoints;
}

const TENANT = 'acme';

for (const release of RELEASES.filter(({ format }) => format === 2)) {
  describe(`the webhook queue of ${release.commit}`, () => {
    let database: TestDatabase;
    let released: Stores;

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      const root = await releasedBuild(release);
      const load = (name: string) =>
        import(pathToFileURL(join(root, `dist/webhooks/${name}.js`)).href) as Promise<object>;
      released = Object.assign(
        {},
        ...(await Promise.all(['queue', 'endpoints'].map(load))),
      ) as Stores;
      database = await createDatabase('orders');
      await database.pool.query('drop schema public cascade; create schema public');
      const client = await database.pool.connect();
      const folder = pathToFileURL(join(root, 'migrations/orders'));
      await migratorOf(client, { folder, table: 'schema_versions' })
        .migrate()
        .finally(() => client.release());
    });
    after(() => database.drop());

    it('is migrated whole', async () => {
      const { pool } = database;
      const [old, current] = [released.createQueue(queryOf(pool)), createQueue(queryOf(pool))];
      const { id } = (await released
        .createEndpoints(pool)
        .create(TENANT, 'https://shop.example', ['order.confirmed']))!;
      const takeOne = async (queue: Queue) => {
        const taken = await queue.take();
        assert.equal(taken.length, 1);
        return taken[0]!;
      };
      await insertOrder(pool, TENANT);
      const failed = await takeOne(old);
      await old.giveUp(failed);
      const queued = await insertOrder(pool, TENANT);

      await migrate('orders', database.url);

      const first = await takeOne(current);
      assert.equal(first.orderId, queued);
      await current.record(first, { statusCode: 500, error: 'Failed.' }, 60_000);
      assert.deepEqual(await failingEndpoints(queryOf(pool)), [
        { id, tenant: TENANT, state: 'failing' },
      ]);

      await createDeliveries(pool).resend(TENANT, id, failed.deliveryId);
      await current.record(await takeOne(current), { statusCode: 410, error: 'Gone.' }, undefined);
      const missed = await insertOrder(pool, TENANT);
      assert.deepEqual(await current.take(), []);
      await current.endOrphans();
      assert.equal((await createDeliveries(pool).ofOrder(TENANT, missed))[0]?.status, 'failed');

      await pool.query(`update webhook_endpoints set status = 'enabled'`);
      assert.equal(await createDeliveries(pool).recover(TENANT, id, new Date(0)), 3);
      assert.equal((await current.take()).length, 3);
    });
  });
}
