import type { Client } from '@temporalio/client';
import { errorText, SAGA_FAILURES } from '../../common/index.ts';
import type { StepRecord } from '../../common/index.ts';
import { callEngine } from '../temporal/calls.ts';
import { decodePayload } from '../temporal/history.ts';
import type { RunningRun } from '../temporal/runs.ts';

/** After this many failed attempts at one workflow task, about 15 s, no worker can continue the workflow. */
export const MAX_TASK_ATTEMPTS = 3;

/**
 * The limit, about ten minutes, if the task timed out instead: workers that are down or busy gain nothing from a
 * repair. It also applies to a repair's own tasks, where a broken release is the likely cause.
 */
export const MAX_PATIENT_TASK_ATTEMPTS = 10;

/** A task that fails for this long needs an operator. An old worker's attempts during a deploy end sooner. */
const STOPPED_AFTER_MS = 75_000;

/** Two rounds of the reconciler. A new failure counts as no older than this, because Temporal's clock may be behind. */
const MAX_UNSEEN_MS = 40_000;

type WorkflowNote = Required<Pick<StepRecord, 'lastError' | 'startedAt' | 'state'>>;

export const NO_WORKFLOW_ERROR: WorkflowNote = { lastError: '', startedAt: '', state: 'running' };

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
  maxAttempts: number,
): Promise<boolean> {
  if (taskAttempt <= maxAttempts) return false;
  const { events, failures } = await lastTaskFailures(client, workflowId, runId);
  const failed = failures[0]?.workflowTaskFailedEventAttributes;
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

/**
 * Says why a run's workflow task, or the write of its outcome, keeps failing. A task that only times out on a busy worker
 * has no error. Notes are merged, so each field always has a value.
 *
 * @param before the note from the last check.
 */
export async function workflowNoteOf(
  client: Client,
  workflowId: string,
  { runId, taskAttempt, writeError = '' }: RunningRun,
  before: WorkflowNote,
): Promise<WorkflowNote> {
  const healthy = { ...NO_WORKFLOW_ERROR, lastError: errorText(writeError) };
  const knownSince = before.lastError && before.startedAt;
  // A signal sets a failing task back to its first attempt.
  if (taskAttempt <= (knownSince ? 0 : 1)) return healthy;
  const { failures } = await lastTaskFailures(client, workflowId, runId);
  // A reset fails a task too, with its reason as the message.
  const failed = failures
    .map((event) => event.workflowTaskFailedEventAttributes)
    .find((one) => one?.failure && !one.baseRunId);
  if (!failed?.failure) return healthy;
  const failedMs = Number(failures.at(-1)?.eventTime?.seconds) * 1_000;
  const ageMs = Math.min(Math.max(Date.now() - failedMs, 0), MAX_UNSEEN_MS);
  const startedAt = knownSince || new Date(Date.now() - ageMs).toISOString();
  // In a backlog, the second attempt may only be waiting for a worker.
  const hasFailedAgain = taskAttempt > 2 || failures.length > 1;
  const isStopped = hasFailedAgain && Date.now() - Date.parse(startedAt) >= STOPPED_AFTER_MS;
  const { message, encodedAttributes } = failed.failure;
  const decoded = await decodePayload(client, workflowId, encodedAttributes ?? undefined).catch(
    () => undefined,
  );
  const text = (decoded as { readonly message?: string } | undefined)?.message ?? message;
  return {
    lastError: errorText(text || 'The workflow task fails without a message.'),
    startedAt,
    state: isStopped ? 'stuck' : 'running',
  };
}

/** Lists the tasks that have failed or timed out since the last completed one, newest first. A history has only first attempts. */
async function lastTaskFailures(client: Client, workflowId: string, runId: string) {
  const response = await callEngine(client, () =>
    client.workflowService.getWorkflowExecutionHistoryReverse({
      namespace: client.options.namespace,
      execution: { workflowId, runId },
      maximumPageSize: 20,
    }),
  );
  const events = response.history?.events ?? [];
  const completedAt = events.findIndex((event) => event.workflowTaskCompletedEventAttributes);
  const failures = events
    .slice(0, completedAt < 0 ? undefined : completedAt)
    .filter(
      (event) =>
        event.workflowTaskFailedEventAttributes ?? event.workflowTaskTimedOutEventAttributes,
    );
  return { events, failures };
}
