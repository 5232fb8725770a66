import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { PRIORITIES } from '../../src/saga/common/index.js';
import { lowerPriorityOfRetries } from '../../src/saga/worker/lower-priority.js';

describe('a server that cannot lower the priority of a call', () => {
  it('causes one warning, and the call keeps its own error', async () => {
    const unimplemented = Object.assign(new Error('gone'), { code: 12, details: '', metadata: {} });
    const client = {
      options: { namespace: 'default' },
      connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
      workflowService: { updateActivityOptions: () => Promise.reject(unimplemented) },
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

    assert.equal(warnings.filter((message) => message.includes('priority')).length, 1);
  });
});
