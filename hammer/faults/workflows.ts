import { randomUUID } from 'node:crypto';
import type { Client, WorkflowHandle } from '@temporalio/client';
import type { temporal } from '@temporalio/proto';
import type { Recorder } from '../journal.ts';
import type { Random } from '../../test/support/random.ts';
import { tryUntil, until } from '../../test/support/until.ts';

/** `EVENT_TYPE_WORKFLOW_TASK_COMPLETED` in Temporal's API. */
const WORKFLOW_TASK_COMPLETED = 7;

/** How long to wait for the first task of a workflow to complete. */
const TASK_TIMEOUT_MS = 10_000;

/**
 * How long to wait for visibility to list a new workflow. The local server writes it every second.
 */
const LIST_TIMEOUT_MS = 3_000;

/**
 * How long to wait for the remaining runs. An interrupted run must wait out its timeouts and
 * backoffs.
 */
const CLOSE_TIMEOUT_MS = 180_000;

export const WORKFLOW_TYPES = [
  'placeOrder',
  'repairOrder',
  'refundOrder',
  'repairRefund',
  'deliverWebhook',
] as const;

/**
 * Resets a workflow to a random completed task, as an operator might. A closed workflow runs again
 * from there.
 */
export async function resetWorkflow(
  client: Client,
  workflowId: string,
  random: Random,
): Promise<void> {
  let tasks: readonly temporal.api.history.v1.IHistoryEvent[] = [];
  // The first task can last as long as the order's first calls.
  const hasTask = async (): Promise<boolean> => {
    const { events } = await client.workflow.getHandle(workflowId).fetchHistory();
    tasks = (events ?? []).filter(({ eventType }) => Number(eventType) === WORKFLOW_TASK_COMPLETED);
    return tasks.length > 0;
  };
  await until(hasTask, TASK_TIMEOUT_MS, `${workflowId} has a task to reset to`);
  await client.workflowService.resetWorkflowExecution({
    namespace: client.options.namespace,
    workflowExecution: { workflowId },
    reason: 'the hammer',
    requestId: randomUUID(),
    workflowTaskFinishEventId: tasks[random.between(0, tasks.length - 1)]?.eventId ?? null,
  });
}

/** Finds an order's workflow through visibility, which needs neither an API nor a worker. */
export async function workflowOf(client: Client, orderId: string): Promise<WorkflowHandle> {
  const query = `OrderId = '${orderId}' and WorkflowType = 'placeOrder'`;
  let workflowId = '';
  const isListed = async (): Promise<boolean> => {
    for await (const run of client.workflow.list({ query })) ({ workflowId } = run);
    return workflowId !== '';
  };
  await until(isListed, LIST_TIMEOUT_MS, `${orderId} is listed`);
  return client.workflow.getHandle(workflowId);
}

export async function hasLostTask(workflow: WorkflowHandle): Promise<boolean> {
  const { events } = await workflow.fetchHistory();
  return (events ?? []).some((event) => event.workflowTaskTimedOutEventAttributes);
}

/**
 * Waits until no order, refund or webhook workflow is open, and journals those that still are. An
 * order can be final for its client and still have a run that waits forever, for example after a
 * reset.
 */
export async function closeAll(
  client: Client,
  recorder: Recorder,
  say: (line: string) => void,
): Promise<void> {
  const query = `ExecutionStatus = 'Running' and WorkflowType in ('${WORKFLOW_TYPES.join("', '")}')`;
  const isNoneOpen = async (): Promise<boolean> => (await client.workflow.count(query)).count === 0;
  if (await tryUntil(isNoneOpen, CLOSE_TIMEOUT_MS, 500)) return;
  for await (const { workflowId, memo } of client.workflow.list({ query })) {
    const { raw } = await client.workflow.getHandle(workflowId).describe();
    const pending = JSON.stringify([raw.pendingWorkflowTask, raw.pendingActivities]);
    say(`  ${workflowId} is still open: ${pending}`);
    const orderId = (memo?.['resourceId'] as string | undefined) ?? workflowId;
    recorder.record({ type: 'unfinished', orderId, status: 'open in Temporal' });
  }
}
