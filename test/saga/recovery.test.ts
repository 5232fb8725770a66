import assert from 'node:assert/strict';
import { WorkflowNotFoundError } from '@temporalio/client';
import { TypedSearchAttributes } from '@temporalio/common';
import { bindSaga } from '../../src/saga/client/index.js';
import type { SagaOptions } from '../../src/saga/client/index.js';
import { repairWorkflowId } from '../../src/saga/common/index.js';
import type { OpenSaga } from '../../src/saga/postgres/index.js';
import { orderSaga } from '../../src/workflows/order-saga.js';
import { anInput, LIMITS, memoOf } from '../support/orders.js';

describe('an order that is being undone, and no worker gets on with its workflow,', () => {
  it('is repaired, though no client has called it off', async () => {
    assert.deepEqual(await healed({ orderAttempt: 3 }), ['running']);
    assert.deepEqual(await healed({ orderAttempt: 4 }), [
      'terminate the order',
      'store what the histories say',
      'start the repair',
      'repairing',
    ]);
  });

  it('is left to its workers for ten attempts where they are away or slow', async () => {
    assert.deepEqual(await healed({ orderAttempt: 10, firstTask: 'TimedOut' }), ['running']);
    const [act] = await healed({ orderAttempt: 11, firstTask: 'TimedOut' });
    assert.equal(act, 'terminate the order');
  });

  it('is left alone if its worker lacks a decryption key, or may lack one', async () => {
    const failure = { applicationFailureInfo: { type: 'PayloadUnreadable' } };
    const input = { payloads: [{ metadata: { encoding: Buffer.from('binary/encrypted') } }] };
    const earlier = { activityTaskScheduledEventAttributes: { input } };

    assert.deepEqual(await healed({ orderAttempt: 99, failure }), ['running']);
    assert.deepEqual(await healed({ repairAttempt: 99, failure }), ['running']);
    assert.deepEqual(await healed({ orderAttempt: 99, firstTask: 'TimedOut', earlier }), [
      'running',
    ]);
  });

  it('is repaired anew where no worker gets on with the repair for ten attempts either', async () => {
    assert.deepEqual(await healed({ repairAttempt: 10 }), ['running']);
    assert.deepEqual(await healed({ repairAttempt: 11 }), [
      'terminate the repair',
      'store what the histories say',
      'start the repair',
      'repairing',
    ]);
  });
});

interface Attempts {
  /** At its present task; left out where the workflow was terminated. */
  readonly orderAttempt?: number;
  /** How the first attempt of the order's ended, which alone is in the history. */
  readonly firstTask?: 'Failed' | 'TimedOut';
  readonly failure?: object;
  /** The event before it. */
  readonly earlier?: object;
  /** Left out where there is no repair. */
  readonly repairAttempt?: number;
}

/** Heals an order whose workflows are at these attempts. @returns what that takes, and what is said of it. */
async function healed({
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
  const said = await orders.recover(row as unknown as OpenSaga);
  return [...acts, said];
}
