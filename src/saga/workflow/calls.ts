import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  CancellationScope,
  log,
  proxyActivities,
  proxyLocalActivities,
  scheduleActivity,
  TemporalFailure,
  workflowInfo,
} from '@temporalio/workflow';
import type { ActivityOptions } from '@temporalio/workflow';
import {
  errorText,
  FIRST_BACKOFF_MS,
  HEARTBEAT_TIMEOUT_MS,
  maxBackoffMs,
  reasonOf,
  REPORT_MARGIN_MS,
  RESTORED_AFTER_MS,
  ROW_CHECK_MS,
  SAGA_FAILURES,
  stepOf,
  withLatestActions,
} from '../common/index.js';
import type {
  OperatorAction,
  RejectionDetails,
  SagaDefinition,
  SagaStart,
  SagaWrite,
  StepContext,
  StepDefinition,
  StepRecord,
  StepResult,
  StoreActivities,
} from '../common/index.js';
import { ifShown, labelsOf } from './display.js';
import { runLocally } from './local-step.js';
import type { StepCall } from './local-step.js';
import type { Progress } from './progress.js';

/** A long outage leaves thousands of stuck compensations. They retry rarely, behind all other activities. */
const STUCK_RETRY = { initialInterval: FIRST_BACKOFF_MS, maximumInterval: 600_000 };
const LOWEST_PRIORITY = { priorityKey: 5 };

/** Temporal allows 400 bytes, including the JSON encoding. */
const MAX_SUMMARY_BYTES = 300;

export type SagaCalls = ReturnType<typeof sagaCalls>;

/** Schedules a saga's activities, with their timeouts, retry policies and summaries. */
export function sagaCalls(definition: SagaDefinition, start: SagaStart, progress: Progress) {
  const { tenant, id, workflowId, input, limits } = start;
  const { firstExecutionRunId: firstRunId, startTime } = workflowInfo();
  const context = { saga: definition.workflow, tenant, id, workflowId, firstRunId };
  const isFirstStart = start.isFirstStart && Date.now() - startTime.getTime() < RESTORED_AFTER_MS;
  const state = (): SagaWrite => ({
    ...context,
    start,
    steps: progress.steps().map(withLatestActions),
  });

  return {
    runStep,
    runPersistent,
    commit: (isCancelled: boolean) =>
      write('Commit', (store) => store.commitSaga({ ...state(), isCancelled })),
    abort: (reason: string) =>
      write(`Abort: ${reason}`, (store) => store.abortSaga({ ...state(), reason })),
    finish: (reason: string) =>
      write(`Cancelled: ${reason}`, (store) => store.finishSaga({ ...state(), reason })),
    /** Never local: an operator may act on the row, so the history must already have the stuck compensation. */
    recordStuck: (summary: string) => durableStore(summary).recordStuckCompensation(state()),
    recordActions,
    /** Never local: after a local activity, a replay may see a cancel or a signal earlier than the run did. */
    recordProgress: (summary: string) =>
      CancellationScope.nonCancellable(() => durableStore(summary).recordSagaProgress(state())),
  };

  /**
   * Stores operators' actions on a step. An operator may act any number of times, so this leaves the saga's input out.
   *
   * @param change what the actions ask for. The run's own state follows the result.
   */
  function recordActions(
    summary: string,
    name: string,
    actions: readonly OperatorAction[],
    change: Partial<StepRecord>,
  ): Promise<readonly StepRecord[]> {
    const steps = state().steps.map((step) => (step.name === name ? { ...step, ...change } : step));
    const write = { ...context, start: { ...start, input: undefined }, steps, actions };
    return durableStore(summary).recordStuckCompensation(write);
  }

  /** @param isRepeat true for a waiting step's later calls. Their rejection is never that of the only call. */
  function runStep(name: string, stepInput: object, isRepeat: boolean): Promise<StepResult> {
    const { stepDeadlineMs } = limits;
    const callWithin = (deadlineMs: number, change?: Partial<StepContext>): StepCall =>
      callOf(name, 'forward', stepInput, deadlineMs, change);
    if (isRepeat) return schedule(asPoll(callWithin(stepDeadlineMs, { isFirstStart: false })));
    if (start.stepExecution !== 'local') return schedule(callWithin(stepDeadlineMs));
    return runLocally(callWithin(stepDeadlineMs), stepDeadlineMs, (leftMs) =>
      schedule(
        callWithin(Math.max(leftMs, Math.min(limits.stepTimeoutMs, stepDeadlineMs)), {
          isFirstStart: false,
          earlierAttempts: 1,
        }),
      ),
    ).then(toStepResult);
  }

  /** Calls a compensation or a forward-only step until it would need an operator. A stuck one has no deadline. */
  function runPersistent(name: string, isStuck: boolean, isRepeat = false): Promise<StepResult> {
    const step = stepOf(definition, name);
    const deadlineMs = isStuck ? undefined : limits.attentionAfterSeconds * 1_000;
    const direction = definition.isForwardOnly ? 'forward' : 'compensation';
    let activityInput: object | undefined;
    let change: Partial<StepContext> | undefined;
    try {
      activityInput = definition.isForwardOnly
        ? step.input?.(input)
        : step.compensationInput?.(input, progress.of(name).key);
    } catch (error) {
      // The activity is scheduled all the same, so that the history still replays after a fix.
      const thrower = definition.isForwardOnly ? 'input' : 'compensationInput';
      const message = `${thrower} of the step "${name}" threw: ${reasonOf(error)}`;
      change = { saga: '', inputError: { saga: context.saga, message: errorText(message) } };
    }
    const call = callOf(name, direction, activityInput, deadlineMs, change);
    return schedule(isRepeat ? asPoll(call) : call);
  }

  function callOf(
    name: string,
    direction: StepContext['direction'],
    activityInput: object | undefined,
    deadlineMs: number | undefined,
    change?: Partial<StepContext>,
  ): StepCall {
    const step = stepOf(definition, name);
    const record = progress.of(name);
    const isForward = direction === 'forward';
    const activity = isForward ? step.run : step.compensate;
    if (activity === undefined) throw new TypeError(`The step "${name}" has no compensation.`);
    const labels = labelsOf(definition, name, input, progress.steps());
    const label = isForward ? labels.run : (labels.compensate ?? activity);
    const key = isForward ? record.key : record.compensationKey;
    const action = `${label} ${ifShown(() => step.subject?.(input)) ?? name}`;
    const caveat = isForward || record.state === 'done' ? '' : ', if needed';
    const timeoutMs = Math.min(limits.stepTimeoutMs, deadlineMs ?? Infinity);
    const attemptMs = ROW_CHECK_MS + timeoutMs + REPORT_MARGIN_MS;
    const sagaStep: StepContext = {
      ...context,
      step: name,
      direction,
      timeoutMs,
      isFirstStart,
      ...(isForward && step.wait && { canWait: true }),
      ...(definition.isForwardOnly && { isForwardOnly: true }),
      ...change,
    };
    return {
      activity,
      input: { ...activityInput, key, sagaStep },
      options: {
        activityId: key,
        summary: shorten(`${action}${caveat} · ${key}`),
        startToCloseTimeout: attemptMs,
        heartbeatTimeout: HEARTBEAT_TIMEOUT_MS,
        // The SDK's actual default is TRY_CANCEL, which lets a compensation overtake its step.
        cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
        ...(deadlineMs === undefined
          ? {
              retry: STUCK_RETRY,
              ...(!record.interventions?.length && { priority: LOWEST_PRIORITY }),
            }
          : retryUntil(Math.max(deadlineMs, attemptMs))),
      },
    };
  }
}

/** A waiting step's later call has no new effect, and its activity succeeds although the result may still be pending. */
function asPoll(call: StepCall): StepCall {
  const { key, sagaStep } = call.input;
  const summary = shorten(`Poll: is ${sagaStep.step} still pending? · ${key}`);
  return { ...call, options: { ...call.options, summary } };
}

/** A deadline that passed because no worker could decode the input says nothing about the service, so it starts over. */
function schedule({ activity, input, options }: StepCall): Promise<StepResult> {
  return scheduleActivity<unknown>(activity, [input], options).then(
    toStepResult,
    (error: unknown) => {
      for (let cause = error; cause instanceof TemporalFailure; cause = cause.cause) {
        if (
          !(cause instanceof ApplicationFailure) ||
          cause.type !== SAGA_FAILURES.payloadUnreadable
        )
          continue;
        // Attempts count from 1 again, so a rejection must not pass for that of the only call.
        const sagaStep = { ...input.sagaStep, isFirstStart: false };
        return schedule({ activity, input: { ...input, sagaStep }, options });
      }
      throw error;
    },
  );
}

/** A worker without the plugin returns the bare result. The history keeps it, so the saga must be able to go on. */
function toStepResult(returned: unknown): StepResult {
  const { attempts, ...rest } = Object(returned) as Record<string, unknown>;
  const isWrapped =
    typeof attempts === 'number' &&
    Object.keys(rest).every((field) => ['result', 'before'].includes(field));
  if (isWrapped) return returned as StepResult;
  log.error('this saga cannot end until its worker has sagaPlugin among its plugins');
  return { attempts: 1, result: returned };
}

function retryUntil(deadlineMs: number): Pick<ActivityOptions, 'scheduleToCloseTimeout' | 'retry'> {
  const maximumInterval = maxBackoffMs(deadlineMs);
  const initialInterval = Math.min(FIRST_BACKOFF_MS, maximumInterval);
  return { scheduleToCloseTimeout: deadlineMs, retry: { initialInterval, maximumInterval } };
}

/** Tries a write once as a local activity. If that fails, a regular activity shows the retries in the Web UI. */
function write<T>(summary: string, act: (store: StoreActivities) => Promise<T>): Promise<T> {
  const local = { summary, startToCloseTimeout: 2_000, retry: { maximumAttempts: 1 } };
  return CancellationScope.nonCancellable(async () => {
    try {
      return await act(proxyLocalActivities<StoreActivities>(local));
    } catch (error) {
      if (!(error instanceof TemporalFailure)) throw error;
      return act(durableStore(summary));
    }
  });
}

const durableStore = (summary: string): StoreActivities =>
  proxyActivities<StoreActivities>({
    summary: shorten(summary),
    // Above the statement timeout, so that Postgres gives up first.
    startToCloseTimeout: 15_000,
    retry: { initialInterval: FIRST_BACKOFF_MS, maximumInterval: maxBackoffMs() },
  });

/** Counts each character as JSON encodes it, where a control character takes six bytes. */
function shorten(summary: string): string {
  let text = summary.slice(0, MAX_SUMMARY_BYTES);
  const encoder = new TextEncoder();
  while (encoder.encode(JSON.stringify(text)).length > MAX_SUMMARY_BYTES) text = text.slice(0, -8);
  return text.toWellFormed();
}

/** What the activity itself threw. Undefined after a timeout or a cancel. */
export function applicationFailureOf(error: unknown): ApplicationFailure | undefined {
  // A local activity's failure may come without the wrapper.
  const cause = error instanceof ActivityFailure ? error.cause : error;
  return cause instanceof ApplicationFailure ? cause : undefined;
}

export interface Rejection extends Partial<RejectionDetails> {
  readonly reason: string;
  /** The activity's own first detail. */
  readonly reported: unknown;
}

/** @returns undefined unless the error is one of the step's declared rejections. */
export function rejectionOf(step: StepDefinition<unknown>, error: unknown): Rejection | undefined {
  const failure = applicationFailureOf(error);
  const reason = step.rejections?.[failure?.type ?? ''];
  const [details, reported] = failure?.details ?? [];
  return reason === undefined ? undefined : { ...(details as RejectionDetails), reason, reported };
}
