import { randomUUID } from 'node:crypto';
import type { Client } from '@temporalio/client';
import proto from '@temporalio/proto';

const SIGNALS =
  proto.temporal.api.enums.v1.ResetReapplyExcludeType.RESET_REAPPLY_EXCLUDE_TYPE_SIGNAL;

interface ResetOptions {
  /** By default the new run gets the signals of the old one again. */
  readonly dropsSignals?: boolean;
}

/** Resets a workflow to its first task, as `temporal workflow reset` does: it continues in a new run. */
export function resetToStart(
  client: Client,
  workflowId: string,
  options?: ResetOptions,
): Promise<void> {
  return resetTo(client, workflowId, ([first]) => first, options);
}

/**
 * Resets a workflow to one of its workflow tasks.
 *
 * @param pick chooses among the event ids that its newest run can be reset to, oldest first.
 */
export async function resetTo(
  client: Client,
  workflowId: string,
  pick: (points: readonly number[]) => number | undefined,
  { dropsSignals = false }: ResetOptions = {},
): Promise<void> {
  const { events } = await client.workflow.getHandle(workflowId).fetchHistory();
  const last = Number(events?.at(-1)?.eventId);
  // The event after a task's start is its end; a running task has none yet.
  const points = (events ?? [])
    .filter(({ workflowTaskStartedEventAttributes: task }) => Boolean(task))
    .map(({ eventId }) => Math.min(Number(eventId) + 1, last));
  await client.workflowService.resetWorkflowExecution({
    namespace: client.options.namespace,
    workflowExecution: { workflowId },
    reason: 'test',
    requestId: randomUUID(),
    // protobuf accepts a number for an int64, but its types allow only Long.
    workflowTaskFinishEventId: pick(points) as never,
    resetReapplyExcludeTypes: dropsSignals ? [SIGNALS] : [],
  });
}
