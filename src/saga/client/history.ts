/** Reads workflow histories with the client's data converter. A payload that cannot be decoded is an error. */
import type { Client, WorkflowHandle } from '@temporalio/client';
import type { Payload, SerializationContext } from '@temporalio/common';
import { isPending, OPERATOR_SIGNALS, readOperatorCommand } from '../common/index.js';
import type { Intervention, PersistentField, StepRecord, StepResult } from '../common/index.js';
import { callEngine, isDamaged } from './engine.js';
import { isUnknownToTemporal } from './grpc-error.js';

type Event = NonNullable<Awaited<ReturnType<WorkflowHandle['fetchHistory']>>['events']>[number];

/** @param activityId of the activity whose input this is. */
export async function decodePayload(
  client: Client,
  workflowId: string,
  payload: Payload | undefined,
  activityId?: string,
): Promise<unknown> {
  const { namespace, loadedDataConverter } = client.options;
  const context: SerializationContext =
    activityId === undefined
      ? { type: 'workflow', namespace, workflowId }
      : { type: 'activity', namespace, workflowId, activityId, isLocal: false };
  let decoded = payload;
  for (const codec of loadedDataConverter.payloadCodecs.toReversed()) {
    decoded &&= (await codec.decode([decoded], context))[0];
  }
  return decoded && loadedDataConverter.payloadConverter.fromPayload<unknown>(decoded, context);
}

export async function inputOf(client: Client, workflowId: string, runId: string): Promise<unknown> {
  const { history } = await callEngine(client, () =>
    client.workflowService.getWorkflowExecutionHistory({
      namespace: client.options.namespace,
      execution: { workflowId, runId },
      maximumPageSize: 1,
    }),
  );
  const { input } = history?.events?.[0]?.workflowExecutionStartedEventAttributes ?? {};
  if (input?.payloads?.[0] === undefined) throw new Error(`${workflowId} has no input.`);
  return decodePayload(client, workflowId, input.payloads[0]);
}

/**
 * Adds the operator signals in a closed workflow's history to the stored steps.
 * An attempt that was in flight may still arrive, so an operator checks the service's ledger before paying.
 */
export async function withOperatorSignals(
  client: Client,
  workflowId: string,
  steps: readonly StepRecord[],
  field: PersistentField,
): Promise<readonly StepRecord[]> {
  const { signals, doneKeys } = await readSignals(client, workflowId, field);
  return steps.map((step) => {
    const stored = step.interventions ?? [];
    const added = notAmong(stored, signals.get(step.name) ?? []);
    if (step[field] !== 'stuck' || added.length === 0) return step;
    const state = added.some(({ action }) => action === 'resolve') ? 'resolved' : 'stuck';
    const isDone = doneKeys.has(field === 'state' ? step.key : step.compensationKey);
    return { ...step, [field]: isDone ? 'done' : state, interventions: [...stored, ...added] };
  });
}

/** The signals that the workflow would have accepted, by step, and the keys of its completed activities. */
async function readSignals(client: Client, workflowId: string, field: PersistentField) {
  const signals = new Map<string, Intervention[]>();
  const stuck = new Set<string>();
  const keysByEvent = new Map<string, string | undefined>();
  const doneKeys = new Set<string>();
  for (const event of await eventsOf(client, workflowId)) {
    const scheduled = event.activityTaskScheduledEventAttributes;
    const completed = event.activityTaskCompletedEventAttributes;
    const signal = event.workflowExecutionSignaledEventAttributes;
    const action = (['retry', 'resolve'] as const).find(
      (one) => OPERATOR_SIGNALS[one] === signal?.signalName,
    );
    const completedKey = completed && keysByEvent.get(String(completed.scheduledEventId));
    if (completedKey) {
      const payload = completed.result?.payloads?.[0];
      const returned = await decodePayload(client, workflowId, payload, completedKey);
      if (!isPending((returned as StepResult | undefined)?.result)) doneKeys.add(completedKey);
    }
    if (scheduled) {
      const payload = scheduled.input?.payloads?.[0];
      const input = await decodePayload(client, workflowId, payload, scheduled.activityId ?? '');
      const { key, steps } = Object(input) as { key?: string; steps?: unknown };
      keysByEvent.set(String(event.eventId), key);
      for (const { name, [field]: state } of Array.isArray(steps) ? (steps as StepRecord[]) : []) {
        if (state !== 'stuck' || stuck.has(name)) continue;
        // The workflow ignored the signals that came before the call was stuck.
        stuck.add(name);
        signals.delete(name);
      }
    }
    if (action !== undefined) {
      const payload = await decodePayload(client, workflowId, signal?.input?.payloads?.[0]);
      const { step, ...command } = readOperatorCommand(payload);
      const { seconds, nanos } = event.eventTime ?? {};
      const at = new Date(Number(seconds) * 1_000 + Number(nanos) / 1e6).toISOString();
      signals.set(step, [...(signals.get(step) ?? []), { action, ...command, at }]);
    }
  }
  return { signals, doneKeys };
}

/** None if Temporal has lost them. */
async function eventsOf(client: Client, workflowId: string): Promise<readonly Event[]> {
  try {
    const handle = client.workflow.getHandle(workflowId);
    return (await callEngine(client, () => handle.fetchHistory())).events ?? [];
  } catch (error) {
    if (isDamaged(error) || isUnknownToTemporal((error as Error).cause)) return [];
    throw error;
  }
}

/** Ignores the time: a stored intervention has the workflow's clock, and a signal has the server's. */
function notAmong(stored: readonly Intervention[], sent: readonly Intervention[]): Intervention[] {
  const unmatched = [...stored];
  return sent.filter(({ action, who, why }) => {
    const match = unmatched.findIndex(
      (one) => one.action === action && one.who === who && one.why === why,
    );
    if (match >= 0) unmatched.splice(match, 1);
    return match < 0;
  });
}
