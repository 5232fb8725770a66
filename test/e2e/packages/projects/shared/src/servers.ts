import { migrate } from '@order-saga/core/postgres';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { DefaultLogger, Runtime } from '@temporalio/worker';
import { Pool } from 'pg';

export type Servers = Awaited<ReturnType<typeof openServers>>;

export async function openServers() {
  Runtime.install({ logger: new DefaultLogger('ERROR') });
  const pool = new Pool({ connectionString: process.env.DATABASE_URL });
  await migrate(pool);
  await pool.query('create table if not exists seats (id text not null)');
  const environment = await TestWorkflowEnvironment.createTimeSkipping({
    server: { executable: { type: 'existing-path', path: process.env.TEST_SERVER! } },
  });
  return {
    pool,
    environment,
    seatsOf: async (id: string) =>
      (await pool.query('select from seats where id = $1', [id])).rows.length,
    close: () => Promise.all([environment.teardown(), pool.end()]),
  };
}
