import { resolve } from 'node:path';
import { bindSaga } from '@order-saga/core';
import { createTestKit } from '@order-saga/core/testing';
import { sagaPlugin } from '@order-saga/core/worker';
import { Worker } from '@temporalio/worker';
import { createActivities } from './activities';
import type { Servers } from './servers';
import { seatSaga } from './workflows';

export async function createWorker({ environment, pool }: Servers, file = 'workflows') {
  const { client, nativeConnection: connection } = environment;
  const seats = bindSaga(seatSaga, { client, pool, taskQueue: file });
  const worker = await Worker.create({
    connection,
    taskQueue: file,
    workflowsPath: resolve(`src/${file}.ts`),
    activities: createActivities(pool),
    plugins: [sagaPlugin({ sagas: [seats] })],
  });
  return { seats, worker };
}

export const createKit = ({ environment, pool, seatsOf }: Servers) =>
  createTestKit({
    environment,
    saga: seatSaga,
    workflowsPath: resolve('src/workflows.ts'),
    activities: createActivities(pool),
    input: (id) => ({ id, isApproved: true }),
    effects: { seat: ({ id }) => seatsOf(id) },
  });
