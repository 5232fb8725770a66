import assert from 'node:assert/strict';
import { WorkflowNotFoundError } from '@temporalio/client';
import { TypedSearchAttributes } from '@temporalio/common';
import { bindSaga } from '../../src/saga/client/index.ts';
import type { SagaOptions } from '../../src/saga/client/index.ts';
import { repairWorkflowId } from '../../src/saga/common/index.ts';
import type { OpenSaga } from '../../src/saga/postgres/store.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { anInput, LIMITS, memoOf } from '../support/orders.ts';

describe('a compensating order whose workflow no worker can continue', () => {
  it('is repaired, although no client has cancelled it', async () => {
    assert.deepEqual(await recovered({ orderAttempt: 3 }), ['running']);
    assert.deepEqual(await recovered({ orderAttempt: 4 }), [
      'terminate the order',
      'store what the histories say',
      'start the repair',
      'repairing',
    ]);
  });

  it('is left to its workers for ten attempts if they are down or slow', async () => {
    assert.deepEqual(await recovered({ orderAttempt: 10, firstTask: 'TimedOut' }), ['running']);
    const [act] = await recovered({ orderAttempt: 11, firstTask: 'TimedOut' });
    assert.equal(act, 'terminate the order');
  });

  it('is left alone if its worker lacks a decryption key, or may lack one', async () => {
    const failure = { applicationFailureInfo: { type: 'PayloadUnreadable' } };
    const input = { payloads: [{ metadata: { encoding: Buffer.from('binary/encrypted') } }] };
    const earlier = { activityTaskScheduledEventAttributes: { input } };

    assert.deepEqual(await recovered({ orderAttempt: 99, failure }), ['running']);
    assert.deepEqual(await recovered({ repairAttempt: 99, failure }), ['running']);
    assert.deepEqual(await recovered({ orderAttempt: 99, firstTask: 'TimedOut', earlier }), [
      'running',
    ]);
  });

  it('is repaired again if the repair also fails for ten attempts', async () => {
    assert.deepEqual(await recovered({ repairAttempt: 10 }), ['running']);
    assert.deepEqual(await recovered({ repairAttempt: 11 }), [
      'terminate the repair',
      'store what the histories say',
      'start the repair',
      'repairing',
    ]);
  });
});

interface Attempts {
  /** The attempt of the current workflow task. Absent if the workflow was terminated. */
  readonly orderAttempt?: number;
  /** How the task's first attempt ended. The history has only that attempt. */
  readonly firstTask?: 'Failed' | 'TimedOut';
  readonly failure?: object;
  /** The event before it. */
  readonly earlier?: object;
  /** Absent if there is no repair. */
  readonly repairAttempt?: number;
}

/** Recovers an order whose workflows are at these attempts. @returns the calls made, then the result. */
async function recovered({
  orderAttempt,
  firstTask = 'Failed',
  failure,
  earlier,
  repairAttempt,
}: Attempts): Promise<readonly string[]> {
  const acts: string[] = [];
  const saga = anInput();
  const repairId = repairWorkflowId(saga.id);
  const getHandle = (workflowId: string) => {
    const [name, attempt] =
      workflowId === repairId ? ['the repair', repairAttempt] : ['the order', orderAttempt];
    return {
      describe: () => {
        if (workflowId === repairId && attempt === undefined)
          return Promise.reject(new WorkflowNotFoundError('none', workflowId, undefined));
        const status = { name: attempt === undefined ? 'TERMINATED' : 'RUNNING' };
        const memo = memoOf(saga);
        const raw = { pendingWorkflowTask: { attempt } };
        return Promise.resolve({
          status,
          memo,
          raw,
          typedSearchAttributes: new TypedSearchAttributes(),
        });
      },
      terminate: () => Promise.resolve(acts.push(`terminate ${name}`)),
    };
  };
  const events = [{}, { [`workflowTask${firstTask}EventAttributes`]: { failure } }, { ...earlier }];
  const client = {
    options: { namespace: 'default' },
    workflowService: {
      getWorkflowExecutionHistory: () => Promise.resolve({}),
      getWorkflowExecutionHistoryReverse: () => Promise.resolve({ history: { events } }),
    },
    connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
    workflow: {
      getHandle,
      list: () => [],
      start: () => Promise.resolve(acts.push('start the repair')),
    },
  };
  const row = {
    ...saga,
    status: 'needs_attention',
    steps: [],
    decision: 'undo',
    cancelRequestedAt: null,
  };
  const store = {
    read: () => Promise.resolve(row),
    recordFacts: () => Promise.resolve(acts.push('store what the histories say')),
  };
  const options = { client, store, taskQueue: 'orders', limits: LIMITS };
  const orders = bindSaga<unknown>(orderSaga, options as unknown as SagaOptions<unknown>);
  const result = await orders.recover(row as unknown as OpenSaga);
  return [...acts, result];
}
