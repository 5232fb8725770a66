import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ISOLATE_TIMEOUT } from '../../src/worker/worker.js';
import { withOwnWorkflows } from '../support/own-workflows.js';
import { listen, standStill } from '../support/stander.js';

/** 6 s: the SDK has workflow code cut off after five. */
const PAUSE_MS = 6_000;

describe('a worker that stood still in the middle of a workflow', () => {
  it('hears of the cancels that come later', async () => {
    const heard = await withOwnWorkflows(
      'stander.ts',
      ISOLATE_TIMEOUT,
      async (client, taskQueue) => {
        const options = () => ({ taskQueue, workflowId: randomUUID() });
        await client.workflow.execute(standStill, { ...options(), args: [PAUSE_MS] });
        const listening = await client.workflow.start(listen, options());
        await listening.cancel();
        return listening.result();
      },
    );

    assert.equal(heard, 'heard');
  });
});
