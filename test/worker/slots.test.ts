import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import type pg from 'pg';
import { workflowOptions } from '../../src/saga/client/temporal/workflow-options.ts';
import { WORKFLOW_TASK_SLOTS } from '../../src/worker/options.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { anOlderInput, boundOrders } from '../support/orders.ts';

/** An order's first task on one slow core, which also runs Temporal, Postgres and the services. */
const SLOW_TASK_MS = 120;

describe('a worker for local steps', () => {
  it('holds no more tasks than a slow machine finishes before they time out', async () => {
    const { options } = boundOrders({} as pg.Pool, new Client(), 'orders');
    const order = anOlderInput();
    const local = { ...options, stepExecution: 'local' as const };

    const { workflowTaskTimeout } = await workflowOptions(
      orderSaga,
      local,
      order,
      order.record,
      {},
    );

    assert.ok(WORKFLOW_TASK_SLOTS.local * SLOW_TASK_MS <= Number(workflowTaskTimeout));
  });
});
