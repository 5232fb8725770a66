import { Client } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import { NativeConnection, Worker } from '@temporalio/worker';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import type pg from 'pg';
import type { Activities } from '../../src/activities/index.ts';
import type { Orders } from '../../src/orders/bind-orders.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { refuseOutdatedCalls } from '../../src/worker/outdated-calls.ts';
import { boundOrders, boundRefunds } from './orders.ts';
import { sharedTemporal } from './temporal.ts';
import { timeSkippingConnection } from './time-skipping.ts';
import { workflowBundle } from './workflow-bundle.ts';

/** A real orders database, and stand-ins for the calls to the services. */
export interface WorkerDependencies {
  readonly pool: pg.Pool;
  readonly activities: Activities;
  readonly interceptor?: ActivityInterceptorsFactory;
}

export interface WorkflowWorker {
  /** Starts workflows that skip time. */
  readonly client: Client;
  readonly orders: Orders;
  readonly stop: () => Promise<void>;
}

/** The options of a worker that runs the workflows with the product's plugin and store. */
export async function workerOptions(
  orders: Orders,
  { activities, interceptor }: WorkerDependencies,
) {
  const { store, client, taskQueue } = orders.options;
  const sagas = [orders, boundRefunds(store.pool, client, taskQueue)] as const;
  return {
    taskQueue,
    workflowBundle: await workflowBundle(),
    activities,
    interceptors: { activity: [...(interceptor ? [interceptor] : []), refuseOutdatedCalls] },
    plugins: [sagaPlugin({ sagas, untouchedSeconds: 0, schedules: false })],
  };
}

export async function startWorkflowWorker(
  taskQueue: string,
  dependencies: WorkerDependencies,
  dataConverter: DataConverter = {},
): Promise<WorkflowWorker> {
  const { address } = await sharedTemporal();
  const connection = await timeSkippingConnection(address);
  const native = await NativeConnection.connect({ address });
  const client = new Client({ connection, dataConverter });
  const orders = boundOrders(dependencies.pool, client, taskQueue);
  const options = await workerOptions(orders, dependencies);
  const worker = await Worker.create({ ...options, connection: native, dataConverter });
  const running = worker.run();
  return {
    client,
    orders,
    stop: async () => {
      worker.shutdown();
      await running;
      await native.close();
      await connection.close();
    },
  };
}
