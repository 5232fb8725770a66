/** With `declaration: true`, the compiler must be able to name the type of each of these exports. */
import { bindWorkflow } from '@order-saga/core';
import { operatorHandler } from '@order-saga/core/http';
import { remoteStep } from '@order-saga/core/participant';
import { migrate, sagaStore } from '@order-saga/core/postgres';
import { afterCommitWorkflow, defineForwardSaga, forwardWorkflow } from '@order-saga/core/workflow';
import type { Client } from '@temporalio/client';
import type { Pool } from 'pg';
import type { Activities } from './activities';
import { seatSaga } from './workflows';

export const giftSaga = defineForwardSaga<{ id: string }, Activities>()({
  workflow: 'giveSeat',
  repair: 'repairGift',
  steps: { seat: { run: 'takeSeat', input: (gift) => gift } },
});
export const giveSeat = forwardWorkflow(giftSaga);

export const parts = (pool: Pool, client: Client) => ({
  afterCommit: afterCommitWorkflow(seatSaga),
  store: sagaStore(pool, seatSaga),
  reports: bindWorkflow<string>('report', { client, pool, taskQueue: 'reports' }),
  operate: operatorHandler({ sagas: [], authorize: () => 'Ada' }),
  ...remoteStep(pool, {
    run: async (input: { to: string }) => input,
    compensate: async () => undefined,
  }),
});

// @ts-expect-error -- a pool's type must not have become `any`
export const withoutPool = () => migrate('postgres');
