import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import { sendWake } from '../../src/saga/client/temporal/wakes.ts';

describe('three wakes of a new workflow', () => {
  for (const [historyLength, expected] of [
    [1_999, 3],
    [2_000, 1],
  ] as const) {
    it(`arrive ${expected} times with ${historyLength} events`, async () => {
      // Temporal ignores a request ID that it has seen.
      const arrived = new Set<unknown>();
      const startTime = new Date(Date.now() + 3_600_000);
      const handle = {
        describe: () => ({ historyLength, startTime, status: { name: 'RUNNING' } }),
        signal: () => arrived.add({}),
      };
      const signalWorkflowExecution = ({ requestId = '' }) => arrived.add(requestId);
      const client = {
        options: {},
        workflow: { getHandle: () => handle },
        workflowService: { signalWorkflowExecution },
      };

      for (let count = 0; count < 3; count += 1)
        await sendWake(client as unknown as Client, 'trip', 'approval');

      assert.equal(arrived.size, expected);
    });
  }
});
