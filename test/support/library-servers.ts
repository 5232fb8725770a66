import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import { migrate } from '../../src/saga/postgres/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import type { SagaPluginOptions } from '../../src/saga/worker/index.ts';
import { createDatabase } from './postgres.ts';
import { sharedTemporal } from './temporal.ts';
import { tripBundle } from './trip-bundle.ts';

/** A database with the library's tables, and a task queue of its own. */
export async function openLibraryServers() {
  const taskQueue: string = randomUUID();
  const database = await createDatabase('payment');
  await migrate(database.pool);
  const connection = await Connection.connect(await sharedTemporal());

  /** @returns the function that stops the worker, and closes everything else. */
  async function startWorker(sagas: SagaPluginOptions['sagas'], activities: object) {
    const native = await NativeConnection.connect(await sharedTemporal());
    const worker = await Worker.create({
      connection: native,
      taskQueue,
      activities,
      workflowBundle: await tripBundle(),
      plugins: [sagaPlugin({ sagas, schedules: false })],
    });
    const running = worker.run();
    return async () => {
      worker.shutdown();
      await running;
      await Promise.all([connection.close(), native.close()]);
      await database.drop();
    };
  }

  return { taskQueue, pool: database.pool, client: new Client({ connection }), startWorker };
}
