import { randomUUID } from 'node:crypto';
import type { Client, WorkflowHandle } from '@temporalio/client';
import type { temporal } from '@temporalio/proto';
import type { Recorder } from './journal.js';
import type { Random } from './random.js';
import { came, until } from './until.js';

/** `EVENT_TYPE_WORKFLOW_TASK_COMPLETED` in Temporal's API. */
const WORKFLOW_TASK_COMPLETED = 7;

/** 10 s for the first task of a workflow to end. */
const TASK_PATIENCE_MS = 10_000;

/** 3 s for visibility to list a new workflow: the embedded server writes it each second. */
const LIST_PATIENCE_MS = 3_000;

/** A refund is looked for as soon as it starts, and visibility lags more under load. */
const REFUND_LIST_PATIENCE_MS = 8_000;

/** 3 minutes after all else has ended: what was cut short waits out its time-outs and backoffs. */
const CLOSE_PATIENCE_MS = 180_000;

export const WORKFLOW_TYPES = [
  'placeOrder',
  'repairOrder',
  'refundOrder',
  'repairRefund',
  'deliverWebhook',
] as const;

/** Resets a workflow to a drawn one of its completed tasks, as an operator may; a closed one runs again from there. */
export async function resetWorkflow(
  client: Client,
  workflowId: string,
  random: Random,
): Promise<void> {
  let tasks: readonly temporal.api.history.v1.IHistoryEvent[] = [];
  // The first task lasts as long as the first calls of the order do.
  const hasTask = async (): Promise<boolean> => {
    const { events } = await client.workflow.getHandle(workflowId).fetchHistory();
    tasks = (events ?? []).filter(({ eventType }) => Number(eventType) === WORKFLOW_TASK_COMPLETED);
    return tasks.length > 0;
  };
  await until(hasTask, TASK_PATIENCE_MS, `${workflowId} has a task to be set back to`);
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
  await until(isListed, LIST_PATIENCE_MS, `${orderId} is listed`, 200);
  return client.workflow.getHandle(workflowId);
}

/** Finds a refund's workflow in the same way. It must be open. */
export async function refundWorkflowOf(client: Client, refundId: string): Promise<WorkflowHandle> {
  let workflowId = '';
  const isListed = async (): Promise<boolean> => {
    const query = `WorkflowType = 'refundOrder' and ExecutionStatus = 'Running'`;
    for await (const run of client.workflow.list({ query })) {
      if (run.memo?.['resourceId'] === refundId) ({ workflowId } = run);
    }
    return workflowId !== '';
  };
  await until(isListed, REFUND_LIST_PATIENCE_MS, `${refundId} is listed`, 200);
  return client.workflow.getHandle(workflowId);
}

export async function hasLostTask(workflow: WorkflowHandle): Promise<boolean> {
  const { events } = await workflow.fetchHistory();
  return (events ?? []).some((event) => event.workflowTaskTimedOutEventAttributes);
}

/** Asks Temporal to delete a workflow's newest run. Temporal terminates it first and deletes it later. */
export async function deleteWorkflow(client: Client, workflowId: string): Promise<void> {
  await client.workflowService.deleteWorkflowExecution({
    namespace: client.options.namespace,
    workflowExecution: { workflowId },
  });
}

/**
 * Waits until no workflow of an order, a refund or a webhook is open, and puts on record which still are: an order may have ended for its
 * client long ago, and yet have a run that waits for ever, as after a reset.
 */
export async function closeAll(
  client: Client,
  recorder: Recorder,
  say: (line: string) => void,
): Promise<void> {
  const query = `ExecutionStatus = 'Running' and WorkflowType in ('${WORKFLOW_TYPES.join("', '")}')`;
  const isNoneOpen = async (): Promise<boolean> => (await client.workflow.count(query)).count === 0;
  if (await came(isNoneOpen, CLOSE_PATIENCE_MS, 500)) return;
  for await (const { workflowId, memo } of client.workflow.list({ query })) {
    const { raw } = await client.workflow.getHandle(workflowId).describe();
    const pending = JSON.stringify([raw.pendingWorkflowTask, raw.pendingActivities]);
    say(`  ${workflowId} is still open: ${pending}`);
    const orderId = (memo?.['resourceId'] as string | undefined) ?? workflowId;
    recorder.record({ type: 'unfinished', orderId, status: 'open in Temporal' });
  }
}
