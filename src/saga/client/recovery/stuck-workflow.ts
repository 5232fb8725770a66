import type { Client } from '@temporalio/client';
import { errorText, SAGA_FAILURES } from '../../common/index.js';
import { callEngine } from '../temporal/calls.js';
import { isDamaged } from '../temporal/errors.js';
import type { RunningRun } from '../temporal/runs.js';

/** After this many failed attempts at one workflow task, about 15 s, no worker can continue the workflow. */
const MAX_TASK_ATTEMPTS = 3;

/**
 * The limit, about ten minutes, if the task timed out instead: workers that are down or busy gain nothing from a
 * repair. It also applies to a repair's own tasks, where a broken release is the likely cause.
 */
export const MAX_PATIENT_TASK_ATTEMPTS = 10;

/**
 * Whether no worker can continue a workflow. A missing decryption key never counts: a repair would lack it too, and the
 * workflow goes on when the key is back.
 *
 * @param maxAttempts the limit for a task that fails.
 * @throws EngineUnavailable
 */
export async function isStuck(
  client: Client,
  workflowId: string,
  { runId, taskAttempt }: RunningRun,
  maxAttempts = MAX_TASK_ATTEMPTS,
): Promise<boolean> {
  if (taskAttempt <= maxAttempts) return false;
  const { events, failed } = await lastTaskFailure(client, workflowId, runId);
  if (failed)
    return failed.failure?.applicationFailureInfo?.type !== SAGA_FAILURES.payloadUnreadable;
  // After a timeout, nothing records why the later attempts failed.
  const isEncoded = events.some((event) => {
    const { input } =
      event.activityTaskScheduledEventAttributes ??
      event.workflowExecutionStartedEventAttributes ??
      {};
    const encoding = input?.payloads?.[0]?.metadata?.['encoding'];
    return encoding !== undefined && Buffer.from(encoding).toString() !== 'json/plain';
  });
  return taskAttempt > MAX_PATIENT_TASK_ATTEMPTS && !isEncoded;
}

/** Why a run's workflow task, or the write of its outcome, keeps failing. @returns '' if neither does, or a task only times out on a busy worker. */
export async function workflowErrorOf(
  client: Client,
  workflowId: string,
  { runId, taskAttempt, writeError = '' }: RunningRun,
): Promise<string> {
  if (taskAttempt <= 1) return errorText(writeError);
  const { failed } = await lastTaskFailure(client, workflowId, runId);
  return errorText(failed?.failure?.message ?? '');
}

/** Only a task's first attempt is in the history, among its last events. */
async function lastTaskFailure(client: Client, workflowId: string, runId: string) {
  const response = await callEngine(client, () =>
    client.workflowService.getWorkflowExecutionHistoryReverse({
      namespace: client.options.namespace,
      execution: { workflowId, runId },
      maximumPageSize: 20,
    }),
  ).catch((error: unknown) => {
    if (!isDamaged(error)) throw error;
  });
  const events = response?.history?.events ?? [];
  const failed = events.find(
    (event) => event.workflowTaskFailedEventAttributes ?? event.workflowTaskTimedOutEventAttributes,
  )?.workflowTaskFailedEventAttributes;
  return { events, failed };
}
