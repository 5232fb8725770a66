import type { Client } from '@temporalio/client';

/** Asks Temporal to delete a workflow's newest run. Temporal terminates it first and deletes it later. */
export async function deleteWorkflow(client: Client, workflowId: string): Promise<void> {
  await client.workflowService.deleteWorkflowExecution({
    namespace: client.options.namespace,
    workflowExecution: { workflowId },
  });
}
