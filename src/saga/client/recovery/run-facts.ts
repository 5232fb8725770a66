/** Reads what one run's history says about a saga's calls. It is the only other record of them besides Postgres. */
import type { Client } from '@temporalio/client';
import type { Payload } from '@temporalio/common';
import {
  actionOfSignal,
  actionsIn,
  detailsOf,
  END_FIELDS,
  findStep,
  isOutdatedInput,
  isPending,
  isSettled,
  isStoredAction,
  mergeStep,
  OPERATOR_SIGNALS,
  persistentFieldOf,
  RESOLVED_BY_OPERATOR,
  withAction,
} from '../../common/index.js';
import type {
  Intervention,
  OperatorAction,
  SagaDefinition,
  StateField,
  StepRecord,
  StepResult,
} from '../../common/index.js';
import { decodePayload, eventsOf, localActivityOf, timeOf } from '../temporal/history.js';
import type { HistoryEvent } from '../temporal/history.js';

export interface RunFacts {
  readonly steps: readonly StepRecord[];
  /** Each action that a signal, an activity's input or its result has carried. */
  readonly actions: readonly OperatorAction[];
  /** The steps with a call that has ended without a definite result, or has not ended. */
  readonly inDoubt: readonly string[];
  /** The steps whose forward call was scheduled as a regular activity. */
  readonly called: readonly string[];
  /** The cancel reason, if the run has aborted or a step was rejected. */
  readonly reason: string | undefined;
  /** Whether the input is of an earlier version. */
  readonly isOutdated: boolean;
  /** The stuck steps that the run was not retrying, each with the number of operators' retries that it had handled. */
  readonly waiting: Readonly<Record<string, number>>;
}

/** An activity that calls a service. */
interface Call {
  readonly name: string;
  readonly field: StateField;
  readonly activityId: string;
}

/** The writes whose input has the steps as they are. That of `abortSaga` has them as they would be after an abort. */
const WRITES = ['recordStuckCompensation', 'recordSagaProgress', 'recordAttention'];

const ABORTS = ['abortSaga', 'decideToUndo'];

/**
 * @param planned the saga's steps before any call.
 * @returns undefined if the run is of another saga under the same idempotency key.
 */
export async function readRunFacts(
  client: Client,
  definition: SagaDefinition,
  run: { readonly sagaId: string; readonly workflowId: string; readonly runId: string },
  planned: readonly StepRecord[],
): Promise<RunFacts | undefined> {
  const persistent = persistentFieldOf(definition);
  const steps = new Map(planned.map((step) => [step.name, step]));
  /**
   * Each step's operator actions in this run. Postgres may also have earlier ones.
   */
  const known = new Map<string, readonly Intervention[]>();
  const actions = new Map<string, OperatorAction>();
  const open = new Map<string, Call | { readonly activityId: string }>();
  const inDoubt = new Set<string>();
  const called = new Set<string>();
  /** The number of local calls, by activity type. */
  const markers = new Map<string, number>();
  const stuck = new Set<string>();
  let handled: readonly OperatorAction[] = [];
  let reason: string | undefined;
  let isOutdated = false;
  const decode = (payloads?: Payload[] | null, activityId?: string, index = 0): Promise<unknown> =>
    decodePayload(client, run.workflowId, payloads?.[index], activityId);

  for await (const event of eventsOf(client, run.workflowId, run.runId)) {
    if (event === undefined) {
      for (const { name } of planned) inDoubt.add(name);
      break;
    }
    const started = event.workflowExecutionStartedEventAttributes;
    const memo = started?.memo?.fields?.['resourceId'];
    if (memo && (await decode([memo])) !== run.sagaId) return undefined;
    if (started) isOutdated = isOutdatedInput(await decode(started.input?.payloads));
    await onScheduled(event);
    await onEnded(event);
    await onSignal(event);
    await onMarker(event);
    if (event.workflowTaskCompletedEventAttributes) handled = [...actions.values()];
  }
  for (const call of open.values()) {
    doubt(call);
    if ('name' in call) stuck.delete(call.name);
  }
  const retriesOf = (name: string): number =>
    handled.filter(({ step, action, nth }) => step === name && action === 'retry' && nth > 0)
      .length;
  return {
    steps: [...steps.values()],
    actions: [...actions.values()],
    inDoubt: [...inDoubt],
    called: [...called],
    reason,
    isOutdated,
    waiting: Object.fromEntries([...stuck].map((name) => [name, retriesOf(name)])),
  };

  function update(name: string, change: Partial<StepRecord>): void {
    const step = steps.get(name);
    if (step === undefined) return;
    const { interventions } = change;
    if (change[persistent] === 'stuck') stuck.add(name);
    steps.set(name, mergeStep(step, change, true));
    if (interventions === undefined) return;
    if (!known.has(name)) known.set(name, interventions);
    actionsIn([{ ...step, interventions }]).forEach(collect);
  }

  /** Each write repeats the latest actions. */
  function collect(action: OperatorAction): void {
    const identity = JSON.stringify([
      action.step,
      action.action,
      action.who,
      action.operator,
      action.why,
      action.nth,
    ]);
    // A signal sent through Temporal alone gets its terms when it is stored.
    actions.set(identity, { ...action, ...actions.get(identity) });
  }

  function doubt(call: Call | object | undefined): void {
    if (call && 'field' in call && call.field === persistent) inDoubt.add(call.name);
  }

  async function onScheduled(event: HistoryEvent): Promise<void> {
    const scheduled = event.activityTaskScheduledEventAttributes;
    if (!scheduled) return;
    const activityId = scheduled.activityId ?? '';
    const input = Object(await decode(scheduled.input?.payloads, activityId)) as {
      key?: unknown;
      steps?: readonly StepRecord[];
    };
    if (WRITES.includes(scheduled.activityType?.name ?? '')) {
      for (const step of input.steps ?? []) update(step.name, step);
      open.set(String(event.eventId), { activityId });
    }
    if (ABORTS.includes(scheduled.activityType?.name ?? ''))
      open.set(String(event.eventId), { activityId });
    const step = planned.find((one) => [one.key, one.compensationKey].includes(String(input.key)));
    if (step === undefined) return;
    const field = step.key === input.key ? 'state' : 'compensationState';
    if (field === 'compensationState') update(step.name, { [field]: 'running' });
    else called.add(step.name);
    open.set(String(event.eventId), { name: step.name, field, activityId });
  }

  async function onEnded(event: HistoryEvent): Promise<void> {
    const started = event.activityTaskStartedEventAttributes;
    if ((started?.attempt ?? 1) > 1) doubt(open.get(String(started?.scheduledEventId)));
    const completed = event.activityTaskCompletedEventAttributes;
    const failed = event.activityTaskFailedEventAttributes;
    const eventId = String((completed ?? failed)?.scheduledEventId);
    const call = open.get(eventId);
    // A call that timed out or was cancelled stays open, and so in doubt.
    if (call === undefined) return;
    open.delete(eventId);
    const result = await decode(completed?.result?.payloads, call.activityId);
    if (!('field' in call)) {
      for (const step of Array.isArray(result) ? (result as StepRecord[]) : []) onStored(step);
      onAborted(result);
    } else if (completed) {
      onResult(call, Object(result) as Partial<StepResult>, timeOf(event));
    } else {
      const { type, nonRetryable, details } = failed?.failure?.applicationFailureInfo ?? {};
      if (nonRetryable !== true) doubt(call);
      await onFailure(call, type ?? '', details?.payloads);
    }
  }

  /** The result of a local activity. */
  async function onMarker(event: HistoryEvent): Promise<void> {
    const activity = localActivityOf(event);
    if (activity === undefined) return;
    const { details: marker, failure } = event.markerRecordedEventAttributes ?? {};
    const decodeLocal = (payload?: Payload): Promise<unknown> =>
      decodePayload(client, run.workflowId, payload, activity.id, true);
    if (ABORTS.includes(activity.type))
      onAborted(await decodeLocal(marker?.['result']?.payloads?.[0]));

    const record = stepOfMarker(activity.type);
    const step = record && findStep(definition, record.name);
    const thrown = failure?.applicationFailureInfo ?? failure?.cause?.applicationFailureInfo;
    if (!record || !step || (failure && step.rejections?.[thrown?.type ?? ''] === undefined))
      return;
    const reported = failure
      ? await decodeLocal(thrown?.details?.payloads?.[1])
      : (Object(await decodeLocal(marker?.['result']?.payloads?.[0])) as StepResult).result;
    const details = detailsOf(reported, step.details);
    if (details) update(record.name, { details });
    // Items share their reasons, so the outcome does not say which of them have succeeded.
    if (step.each && !failure && !isPending(reported)) update(record.name, { state: 'done' });
  }

  /** A marker has no key, so only its activity identifies the step. The items of a step leave one each, in turn. */
  function stepOfMarker(activity: string): StepRecord | undefined {
    const records = planned.filter(({ name }) => findStep(definition, name)?.run === activity);
    const earlier = markers.get(activity) ?? 0;
    markers.set(activity, earlier + 1);
    const declared = new Set(records.map(({ name }) => findStep(definition, name)));
    return declared.size === 1 ? records[earlier] : undefined;
  }

  /** A repair learns here of the actions from before its start. An outdated run nests the decision. */
  function onAborted(result: unknown): void {
    const { decision } = Object(result) as { decision?: unknown };
    const { reason: decided, dealtWith = [] } = Object(
      typeof decision === 'object' ? decision : result,
    ) as {
      reason?: string;
      dealtWith?: readonly StepRecord[];
    };
    actionsIn(dealtWith).forEach(collect);
    if (decided !== undefined && decided !== RESOLVED_BY_OPERATOR) reason = decided;
  }

  /** A write returns how other runs and operators have settled the calls that this run has as stuck. */
  function onStored(stored: StepRecord): void {
    const { name, interventions, details } = stored;
    const settles = steps.get(name)?.[persistent] === 'stuck' && isSettled(stored, persistent);
    update(name, {
      ...(settles && { [persistent]: stored[persistent], ...(details && { details }) }),
      ...(interventions && { interventions }),
    });
  }

  function onResult(call: Call, { before, result }: Partial<StepResult>, at: Date): void {
    const { name, field } = call;
    const details = detailsOf(result, findStep(definition, name)?.details);
    if (isPending(result)) doubt(call);
    else update(name, before ?? { [field]: 'done', [END_FIELDS[field]]: at.toISOString() });
    if (details) update(name, { details });
  }

  async function onFailure(call: Call, type: string, payloads?: Payload[] | null): Promise<void> {
    const step = findStep(definition, call.name);
    if (call.field !== 'state' || step?.rejections?.[type] === undefined) return;
    if (!step.optional) reason ??= step.rejections[type];
    const details = detailsOf(await decode(payloads, call.activityId, 1), step.details);
    update(call.name, { state: 'refused', ...(details && { details }) });
  }

  async function onSignal(event: HistoryEvent): Promise<void> {
    const { signalName, input } = event.workflowExecutionSignaledEventAttributes ?? {};
    const kind = (['retry', 'resolve'] as const).find(
      (one) => OPERATOR_SIGNALS[one] === signalName,
    );
    if (kind === undefined) return;
    const payload = await decode(input?.payloads);
    const action = actionOfSignal(kind, payload, timeOf(event), (step) => known.get(step));
    const step = steps.get(action.step);
    // The workflow ignores a signal for a call that is not stuck. A stored action was accepted by the row.
    if (step === undefined || (step[persistent] !== 'stuck' && !isStoredAction(payload))) return;
    known.set(action.step, withAction(known.get(action.step) ?? [], action));
    collect(action);
  }
}
