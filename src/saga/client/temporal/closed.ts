import type { Client } from '@temporalio/client';
import { callEngine } from './calls.ts';

/** Keeps a query below 10 kB. */
const IDS_PER_QUERY = 100;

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
