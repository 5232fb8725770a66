import type { Client } from '@temporalio/client';
import { callEngine } from './engine.js';
import type { Found } from './engine.js';

/** After this many failed attempts at one workflow task, about 15 s, no worker can continue the workflow. */
const MAX_TASK_ATTEMPTS = 3;

/**
 * The limit, about ten minutes, if the task timed out instead: workers that are down or busy gain nothing from a
 * repair. It also applies to a repair's own tasks, where a broken release is the likely cause.
 */
export const MAX_PATIENT_TASK_ATTEMPTS = 10;

/** Whether no worker can continue a workflow. @throws EngineUnavailable */
export async function isStuck(
  client: Client,
  workflowId: string,
  { runId, taskAttempt }: Extract<Found, { readonly kind: 'running' }>,
): Promise<boolean> {
  if (taskAttempt <= MAX_TASK_ATTEMPTS) return false;
  if (taskAttempt > MAX_PATIENT_TASK_ATTEMPTS) return true;
  // Only the first attempt is in the history, among its last events.
  const { history } = await callEngine(client, () =>
    client.workflowService.getWorkflowExecutionHistoryReverse({
      namespace: client.options.namespace,
      execution: { workflowId, runId },
      maximumPageSize: 20,
    }),
  );
  const ended = history?.events?.find(
    (event) => event.workflowTaskFailedEventAttributes ?? event.workflowTaskTimedOutEventAttributes,
  );
  return Boolean(ended?.workflowTaskFailedEventAttributes);
}
