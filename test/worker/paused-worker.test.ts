import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ISOLATE_TIMEOUT } from '../../src/worker/options.ts';
import { withOwnWorkflows } from '../support/own-workflows.ts';
import { listen, standStill } from '../support/stander.ts';

/** By default, the SDK aborts workflow code after 5 s. */
const PAUSE_MS = 6_000;

describe('a worker that was paused in the middle of a workflow', () => {
  it('still delivers later cancels', async () => {
    const result = await withOwnWorkflows(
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

    assert.equal(result, 'heard');
  });
});
