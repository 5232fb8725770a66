import { bindSaga } from '@order-saga/core';
import { sagaPlugin } from '@order-saga/core/worker';
import type { Client } from '@temporalio/client';
import { Worker } from '@temporalio/worker';
import type { NativeConnection } from '@temporalio/worker';
import { activities } from './activities.ts';
import { pool } from './database.ts';
import { subscriptionSaga } from './workflows.ts';

const taskQueue = 'subscriptions';
export const workflowsPath = `${import.meta.dirname}/workflows.ts`;

export async function createWorker(client: Client, connection: NativeConnection, replaced = {}) {
  const subscriptions = bindSaga(subscriptionSaga, { client, pool, taskQueue });
  const plugins = [sagaPlugin({ sagas: [subscriptions] })];
  const options = { connection, taskQueue, workflowsPath, plugins };
  const worker = await Worker.create({ ...options, activities: { ...activities, ...replaced } });
  return { subscriptions, worker };
}
