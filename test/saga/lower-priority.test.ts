import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { PRIORITIES } from '../../src/saga/common/index.ts';
import { lowerPriorityOfRetries } from '../../src/saga/worker/lower-priority.ts';

const PERMISSION_DENIED = 7;
const UNIMPLEMENTED = 12;

describe('a server that cannot lower the priority of a call', () => {
  it('causes one warning, and the call keeps its own error', async () => {
    assert.equal(await warningsAfter(PERMISSION_DENIED), 1);
  });

  it('causes none if it is the time-skipping server', async () => {
    assert.equal(await warningsAfter(UNIMPLEMENTED), 0);
  });

  async function warningsAfter(code: number): Promise<number> {
    const refusal = Object.assign(new Error('no'), { code, details: '', metadata: {} });
    const client = {
      options: { namespace: 'default' },
      connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
      workflowService: { updateActivityOptions: () => Promise.reject(refusal) },
    } as unknown as Client;
    const warnings: string[] = [];
    const logger = new DefaultLogger('WARN', ({ message }) => warnings.push(message));
    const interceptors = [lowerPriorityOfRetries(client)];
    const info = {
      attempt: 5,
      scheduleToCloseTimeoutMs: 0,
      priority: { priorityKey: PRIORITIES.begun },
    };
    const fail: (input: object) => Promise<never> = () =>
      Promise.reject(ApplicationFailure.retryable('down'));

    for (let calls = 0; calls < 2; calls += 1) {
      const activity = new MockActivityEnvironment(info, { interceptors, logger });
      await assert.rejects(activity.run(fail, { sagaStep: {} }), /down/);
    }

    return warnings.filter((message) => message.includes('priority')).length;
  }
});
