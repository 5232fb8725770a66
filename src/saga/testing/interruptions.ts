/** Cancels and terminates a workflow from within its activity, in ways that the time-skipping server survives. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestWorkflowEnvironment } from '@temporalio/testing';

const POLL_MS = 20;

/** Waits for the workflow to react. That server hangs if the activity ends during this workflow task. */
export async function cancelAndWait(
  { client }: TestWorkflowEnvironment,
  workflowId: string,
): Promise<void> {
  const handle = client.workflow.getHandle(workflowId);
  await handle.cancel();
  for (;;) {
    const events = (await handle.fetchHistory()).events ?? [];
    const cancel = events.findIndex((one) => one.workflowExecutionCancelRequestedEventAttributes);
    const isTaskEnd = (one: (typeof events)[number]): unknown =>
      one.workflowTaskCompletedEventAttributes ?? one.workflowTaskFailedEventAttributes;
    if (cancel >= 0 && events.slice(cancel).some(isTaskEnd)) return;
    await sleep(POLL_MS);
  }
}

/**
 * Stops time skipping, and terminates the workflow as soon as the calling activity has failed and waits for its retry.
 * After a terminate during an activity, that server never skips time again.
 */
export async function terminateBeforeRetry(
  { client, connection, supportsTimeSkipping }: TestWorkflowEnvironment,
  workflowId: string,
): Promise<{ readonly terminated: Promise<void> }> {
  const clock = supportsTimeSkipping ? connection.testService : undefined;
  await clock?.lockTimeSkipping({});
  const terminate = async (): Promise<void> => {
    try {
      const handle = client.workflow.getHandle(workflowId);
      for (;;) {
        await sleep(POLL_MS);
        const { status, raw } = await handle.describe();
        if (status.name !== 'RUNNING') return;
        if (raw.pendingActivities?.some(({ lastFailure }) => lastFailure)) break;
      }
      await handle.terminate('Injected by the test kit');
    } finally {
      await clock?.unlockTimeSkipping({});
    }
  };
  return { terminated: terminate() };
}
