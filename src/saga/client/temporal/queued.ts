/** Cheap questions about many workflows. They decode no payload. */
import type { Client } from '@temporalio/client';
import { callEngine } from './calls.js';
import { isUnknownToTemporal } from './errors.js';

/** Keeps a query below 10 kB. */
const IDS_PER_QUERY = 100;

/** Whether a workflow has a task on this task queue that no worker has taken yet. */
export function isQueued(client: Client, workflowId: string, taskQueue: string): Promise<boolean> {
  const request = { namespace: client.options.namespace, execution: { workflowId } };
  return callEngine(client, async () => {
    try {
      const { workflowExecutionInfo, pendingWorkflowTask, pendingActivities } =
        await client.workflowService.describeWorkflowExecution(request);
      if (workflowExecutionInfo?.taskQueue !== taskQueue || workflowExecutionInfo.closeTime) {
        return false;
      }
      return (
        (pendingWorkflowTask?.attempt === 1 && !pendingWorkflowTask.startedTime) ||
        pendingActivities.some(({ attempt, lastStartedTime }) => attempt === 1 && !lastStartedTime)
      );
    } catch (error) {
      if (isUnknownToTemporal(error)) return false;
      throw error;
    }
  });
}

/** The workflows among these that visibility shows with a closed run. */
export async function listedAsClosed(
  client: Client,
  workflowIds: readonly string[],
): Promise<string[]> {
  const { namespace } = client.options;
  const closed: string[] = [];
  for (let first = 0; first < workflowIds.length; first += IDS_PER_QUERY) {
    const ids = workflowIds.slice(first, first + IDS_PER_QUERY).map((id) => JSON.stringify(id));
    const query = `WorkflowId in (${ids.join(', ')}) and ExecutionStatus != 'Running'`;
    const { executions } = await callEngine(client, () =>
      client.workflowService.listWorkflowExecutions({ namespace, query, pageSize: IDS_PER_QUERY }),
    );
    for (const { execution } of executions) closed.push(execution?.workflowId ?? '');
  }
  return closed;
}
