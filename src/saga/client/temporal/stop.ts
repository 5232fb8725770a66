import { WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { callEngine } from './calls.ts';

/** Names the run, because a later one may have started since the look-up. @returns false if it has closed in the meantime. */
export function terminate(client: Client, workflowId: string, runId: string): Promise<boolean> {
  const reason = 'No worker can continue this workflow. A repair does what is left.';
  return ifOpen(client, () => client.workflow.getHandle(workflowId, runId).terminate(reason));
}

/** @returns false if the workflow has closed in the meantime. */
export const cancel = (client: Client, workflowId: string): Promise<boolean> =>
  ifOpen(client, () => client.workflow.getHandle(workflowId).cancel());

async function ifOpen(client: Client, act: () => Promise<unknown>): Promise<boolean> {
  try {
    await callEngine(client, act);
    return true;
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return false;
    throw error;
  }
}
