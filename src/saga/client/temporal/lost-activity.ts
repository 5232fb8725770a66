import type { WorkflowExecutionDescription } from '@temporalio/client';

/** The margin allows for Temporal's late timers, and for the difference between its clock and ours. */
const MARGIN_SECONDS = 15;

/**
 * Whether a run waits for an activity that will neither start nor time out. A reset can leave a pending activity
 * without its timer. If no worker then takes it before its deadline, Temporal drops its task too.
 */
export function hasLostActivity({ runId, status, raw }: WorkflowExecutionDescription): boolean {
  if (status.name !== 'RUNNING' || raw.workflowExecutionInfo?.firstRunId === runId) return false;
  return (raw.pendingActivities ?? []).some(
    ({ scheduledTime, lastStartedTime, paused, activityOptions }) => {
      const timeout = secondsOf(activityOptions?.scheduleToCloseTimeout);
      if (timeout === 0 || !scheduledTime || lastStartedTime || paused) return false;
      return Date.now() / 1_000 > secondsOf(scheduledTime) + timeout + MARGIN_SECONDS;
    },
  );
}

const secondsOf = (time: { readonly seconds?: unknown } | null | undefined): number =>
  Number(time?.seconds ?? 0);
