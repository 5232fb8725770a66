/** Signals, cancels and terminates a workflow from within its activity, in ways that the time-skipping server survives. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { WorkflowHandle } from '@temporalio/client';
import type { TestWorkflowEnvironment } from '@temporalio/testing';

const POLL_MS = 20;

/** Sends, and waits until the workflow has seen it. The test server hangs if an activity ends meanwhile. */
export async function sendAndWait(
  handle: WorkflowHandle,
  send: () => Promise<unknown>,
): Promise<void> {
  await untilQuiet(handle);
  await send();
  await untilQuiet(handle);
}

/** Waits until the calling activity's parallel siblings have ended, and the workflow has seen all events. */
async function untilQuiet(handle: WorkflowHandle, hasFailed = false): Promise<void> {
  for (;;) {
    const { status, raw } = await handle.describe();
    if (status.name !== 'RUNNING') return;
    const [first, ...others] = raw.pendingActivities ?? [];
    if (others.length === 0 && (!hasFailed || first?.lastFailure) && (await isIdle(handle))) return;
    await sleep(POLL_MS);
  }
}

async function isIdle(handle: WorkflowHandle): Promise<boolean> {
  const events = (await handle.fetchHistory()).events ?? [];
  const scheduled = events.findLastIndex((one) => one.workflowTaskScheduledEventAttributes);
  return events.some(
    (one, index) =>
      one.workflowTaskFailedEventAttributes ??
      (index > scheduled && one.workflowTaskCompletedEventAttributes),
  );
}

/**
 * Stops time skipping, and terminates the workflow as soon as the calling activity has failed and waits for its retry.
 * After a terminate during an activity, that server never skips time again.
 */
export async function terminateBeforeRetry(
  { connection, supportsTimeSkipping }: TestWorkflowEnvironment,
  handle: WorkflowHandle,
): Promise<{ readonly terminated: Promise<void> }> {
  await untilQuiet(handle);
  const clock = supportsTimeSkipping ? connection.testService : undefined;
  await clock?.lockTimeSkipping({});
  const terminate = async (): Promise<void> => {
    try {
      await untilQuiet(handle, true);
      if ((await handle.describe()).status.name === 'RUNNING')
        await handle.terminate('Injected by the test kit');
    } finally {
      await clock?.unlockTimeSkipping({});
    }
  };
  return { terminated: terminate() };
}
