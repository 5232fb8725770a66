import {
  ApplicationFailure,
  CancellationScope,
  CancelledFailure,
  isCancellation,
  TemporalFailure,
} from '@temporalio/workflow';
import {
  cancelledOutcome,
  CONFIRMED,
  expiredReason,
  RESOLVED_BY_OPERATOR,
  SAGA_FAILURES,
  stepOf,
  unavailableReason,
} from '../common/index.js';
import type {
  ActivityInput,
  Pending,
  SagaDefinition,
  SagaOutcome,
  SagaStart,
  TypedSaga,
} from '../common/index.js';
import { sagaCalls } from './calls.js';
import { applicationFailureOf, rejectionOf } from './failures.js';
import { openPersistentCalls } from './persistent-calls.js';
import { trackProgress } from './progress.js';
import type { Progress } from './progress.js';
import { openWaits } from './waits.js';

type ActivityOf<Activities, Step> = Step extends { readonly run: keyof Activities }
  ? Activities[Step['run']]
  : never;
type ResultOf<F> = F extends (...args: never[]) => infer Result
  ? Exclude<Awaited<Result>, Pending>
  : never;

export interface Saga<Activities, Steps> {
  /**
   * Runs a step as one activity under its idempotency key, with retries until the step deadline.
   * Steps run one at a time, in their declared order, and at most once. A step with `wait` returns when its
   * result is no longer pending.
   *
   * A saga whose plan lacks the step skips it, and the result is undefined.
   */
  step<Name extends keyof Steps & string>(
    name: Name,
    input: ActivityInput<ActivityOf<Activities, Steps[Name]>>,
  ): Promise<ResultOf<ActivityOf<Activities, Steps[Name]>>>;
  /** Keeps the steps' effects and stores the response. @throws CancelledFailure if a cancel came first. */
  commit(): Promise<void>;
  /** Notes why the saga failed. It rethrows a bug, which fails only the workflow task and compensates nothing. */
  abort(error: unknown): void;
  /** After `abort`, runs the compensations in reverse order, shielded from cancellation. Otherwise does nothing. */
  compensate(): Promise<void>;
  /** Stores the response of a compensated saga. @returns the workflow's result. */
  finish(): Promise<SagaOutcome>;
}

/** Why a saga failed, and which steps may have taken effect if this is its only run. */
interface Failure {
  readonly reason: string;
  readonly affected: readonly string[];
}

type Phase =
  | { readonly is: 'running' | 'in a step' | 'committed' | 'broken' }
  | ({ readonly is: 'failed' | 'aborted' | 'compensated' } & Failure);

/** Opens a saga. Call it first in the workflow: it registers the query and the operator signals. */
export function openSaga<Input, Activities, Steps>(
  definition: TypedSaga<Input, Activities, Steps>,
  start: SagaStart<Input>,
): Saga<Activities, Steps> {
  return runSaga(definition, start, trackProgress(definition, start)) as Saga<Activities, Steps>;
}

/**
 * Makes the workflow that compensates a saga whose own workflow was terminated or timed out.
 *
 * It need not know how far the saga got. Every compensation runs under its usual key, and one that finds nothing
 * leaves a tombstone. A saga that was committed stays committed.
 */
export function repairWorkflow<Input>(
  definition: SagaDefinition<Input>,
): (start: SagaStart<Input>) => Promise<SagaOutcome> {
  return async (start) => {
    const progress = trackProgress(definition, start);
    for (const name of start.plan) progress.update(name, { state: 'unknown' });
    const saga = runSaga(definition, start, progress);
    saga.abort(new CancelledFailure('The workflow closed without an outcome'));
    await saga.compensate();
    return saga.finish();
  };
}

function runSaga(definition: SagaDefinition, start: SagaStart, progress: Progress) {
  const { plan } = start;
  const isLocal = start.stepExecution === 'local';
  const calls = sagaCalls(definition, start, progress);
  const untilDecided = openWaits(definition, start, progress, calls);
  const compensateInTurn = openPersistentCalls(definition, start, progress, calls);
  const cancellation: Failure = { reason: definition.cancelReason, affected: plan };
  const isCancelled = (): boolean =>
    start.isCancelled || CancellationScope.current().consideredCancelled;
  let phase: Phase = { is: 'running' };
  let lastStep = -1;
  return { step, commit, abort, compensate, finish };

  async function step(name: string, input: object): Promise<unknown> {
    if (phase.is !== 'running') throw misuse(`step("${name}")`);
    stepOf(definition, name);
    const index = plan.indexOf(name);
    if (index < 0) return undefined;
    if (index <= lastStep) throw new TypeError(`The step "${name}" is repeated or out of order.`);
    // A local step's activity checks for a cancel itself, so that the result is recorded.
    if (isLocal ? start.isCancelled : isCancelled())
      throw new CancelledFailure('The saga was cancelled');
    lastStep = index;
    phase = { is: 'in a step' };
    progress.update(name, { state: 'running' });
    try {
      const { result, attempts } = await untilDecided(name, (isRepeat) =>
        calls.runStep(name, input, isRepeat),
      );
      progress.update(name, { state: 'done', attempts }, { reported: result });
      if (progress.of(name).waitingSince) await calls.recordProgress(`Done waiting: ${name}`);
      phase = { is: 'running' };
      return result;
    } catch (error) {
      phase = { is: 'failed', ...recordStepFailure(name, error) };
      throw error;
    }
  }

  function recordStepFailure(name: string, error: unknown): Failure {
    const rejection = rejectionOf(stepOf(definition, name), error);
    const state = rejection === undefined ? 'unknown' : 'refused';
    progress.update(name, { state }, { error, reported: rejection?.reported });
    if (rejection !== undefined) {
      // With local steps, a lost workflow task may have gone further than this one.
      const unsure = isLocal ? plan.length : lastStep + 1;
      const end = rejection.calledOnce === true ? lastStep : unsure;
      return { reason: rejection.reason, affected: plan.slice(0, end) };
    }
    if (error instanceof ApplicationFailure && error.type === SAGA_FAILURES.waitExpired) {
      // If the step is still pending, no run can have gone past it.
      const end = error.details?.[0] === true ? lastStep + 1 : plan.length;
      return { reason: expiredReason(name), affected: plan.slice(0, end) };
    }
    const isVoided = applicationFailureOf(error)?.type === SAGA_FAILURES.stepVoided;
    if (isVoided || isCancellation(error) || isCancelled()) return cancellation;
    return { reason: unavailableReason(name), affected: plan };
  }

  async function commit(): Promise<void> {
    if (phase.is !== 'running') throw misuse('commit()');
    // The cancel goes into the write, and the workflow follows the recorded result. A branch here could
    // break replay, which may see a cancel before a local activity that the original run saw after it.
    const { decision } = await calls.commit(isCancelled());
    if (decision === 'undo') {
      phase = { is: 'failed', ...cancellation };
      throw new CancelledFailure('The saga was cancelled before its commit');
    }
    phase = { is: 'committed' };
  }

  function abort(error: unknown): void {
    if (error instanceof TemporalFailure && (phase.is === 'running' || phase.is === 'failed')) {
      phase = { ...cancellation, ...phase, is: 'aborted' };
      return;
    }
    phase = { is: 'broken' };
    throw error;
  }

  async function compensate(): Promise<void> {
    if (phase.is === 'committed' || phase.is === 'broken') return;
    if (phase.is !== 'aborted') throw misuse('compensate()');
    const withCompensation = (names: readonly string[]): string[] =>
      names.filter((name) => stepOf(definition, name).compensate !== undefined);
    let affected = withCompensation(start.isFirstStart ? phase.affected : plan);
    for (const name of affected) progress.update(name, { compensationState: 'pending' });
    const decision = await calls.abort(phase.reason);
    if (decision.decision === 'keep') {
      // Another run has committed. Repeating its commit restores a lost idempotency record.
      for (const name of plan) progress.update(name, { state: 'done', compensationState: 'none' });
      await calls.commit(false);
      phase = { is: 'committed' };
      return;
    }
    // An earlier run may have gone further than this one.
    if (decision.isReset) affected = withCompensation(plan);
    for (const name of affected) progress.update(name, { compensationState: 'pending' });
    for (const { name, interventions = [] } of decision.dealtWith) {
      progress.update(name, { interventions });
    }
    if (affected.length > 0) progress.enter('compensating');
    await CancellationScope.nonCancellable(() => compensateInTurn(affected.toReversed()));
    const isResolved = progress.steps().some((one) => one.compensationState === 'resolved');
    const reason = isResolved ? RESOLVED_BY_OPERATOR : decision.reason;
    phase = { is: 'compensated', reason, affected };
  }

  async function finish(): Promise<SagaOutcome> {
    if (phase.is === 'committed') {
      progress.enter('confirmed');
      return CONFIRMED;
    }
    if (phase.is !== 'compensated') throw misuse('finish()');
    const { reason } = phase;
    await calls.finish(reason);
    progress.enter('cancelled');
    return cancelledOutcome(reason);
  }

  function misuse(call: string): TypeError {
    return new TypeError(
      `${definition.workflow} called ${call} while the saga's phase is "${phase.is}". ` +
        'Await each step and commit() in try, call abort(error) in catch, and compensate() in finally.',
    );
  }
}
