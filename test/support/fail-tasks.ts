import type { WorkflowHandle } from '@temporalio/client';

/** Longer than the minute after which the server returns an empty poll. */
const POLL_MS = 70_000;

/** Fails `count` tasks of a workflow, as a broken worker would. Other tasks on its queue fail too. */
export async function failTasks(workflow: WorkflowHandle, count: number): Promise<void> {
  const { connection, workflowService } = workflow.client;
  const { taskQueue } = await workflow.describe();
  const common = { namespace: 'default', identity: 'test' };
  for (let failed = 0; failed < count;) {
    const { taskToken, workflowExecution } = await connection.withDeadline(
      Date.now() + POLL_MS,
      () => workflowService.pollWorkflowTaskQueue({ ...common, taskQueue: { name: taskQueue } }),
    );
    if (taskToken.length === 0) continue;
    await workflowService.respondWorkflowTaskFailed({ ...common, taskToken });
    if (workflowExecution?.workflowId === workflow.workflowId) failed += 1;
  }
}
