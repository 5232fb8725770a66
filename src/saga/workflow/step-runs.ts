/** Runs a saga's forward calls, and works out which of them need a compensation if one fails. */
import {
  CancellationScope,
  CancelledFailure,
  isCancellation,
  patched,
  TemporalFailure,
} from '@temporalio/workflow';
import {
  expiredReason,
  isPending,
  partsOf,
  SAGA_FAILURES,
  stepOf,
  unavailableReason,
} from '../common/index.ts';
import type { SagaDefinition, SagaStart, StepResult } from '../common/index.ts';
import type { SagaCalls } from './calls.ts';
import { applicationFailureOf, rejectionOf } from './failures.ts';
import type { Progress } from './progress.ts';
import { openWaits } from './waits.ts';

/** A step's name in the plan, with its activity's input. */
export interface Call {
  readonly name: string;
  readonly input: object;
}

export interface Failure {
  readonly reason: string;
  /** How many steps of the plan may have taken effect, if this is the saga's only run. */
  readonly reached: number;
}

export interface StepFailure extends Failure {
  readonly name: string;
  readonly error: unknown;
}

export function openStepRuns(
  definition: SagaDefinition,
  start: SagaStart,
  progress: Progress,
  calls: SagaCalls,
) {
  const { plan } = start;
  const isLocal = start.stepExecution === 'local';
  const waits = openWaits(definition, start, progress, calls);
  const cancellation: Failure = { reason: definition.cancelReason, reached: plan.length };
  const isCancelled = (): boolean =>
    start.isCancelled || CancellationScope.current().consideredCancelled;
  const results = new Map<string, unknown>();
  /** The steps that have no effect: rejected at their only call, or compensated as optional ones. */
  const withoutEffect = new Set<string>();

  return {
    cancellation,
    isCancelled,
    call,
    finalAmong,
    resultOf: (name: string): unknown => results.get(name),
    affectedBy: ({ reached }: Failure): string[] =>
      plan.slice(0, reached).filter((name) => !withoutEffect.has(name) || compensatesAnother(name)),
  };

  /** Whether a step that has begun names this one as `compensatedBy`. The two may have run in parallel. */
  function compensatesAnother(name: string): boolean {
    return progress
      .steps()
      .some(
        (other) =>
          other.state !== 'pending' && stepOf(definition, other.name).compensatedBy === name,
      );
  }

  /** Makes calls at the same time, and waits for all. @returns those that failed. */
  function call(batch: readonly Call[]): Promise<StepFailure[]> {
    const reached = Math.max(...batch.map(({ name }) => plan.indexOf(name))) + 1;
    const [first] = batch;
    if (first === undefined || batch.length > 1) return callInParallel(batch, reached);
    // A local step's activity checks for a cancel itself, so that the result is recorded.
    throwIf(isLocal ? start.isCancelled : isCancelled());
    return callOne(first, false, reached);
  }

  async function callInParallel(batch: readonly Call[], reached: number): Promise<StepFailure[]> {
    // Parallel calls are regular activities, which see a cancel. After this write, a run and its replay agree about it.
    if (isLocal) await calls.recordProgress('Parallel steps');
    throwIf(isCancelled());
    return (await Promise.all(batch.map((one) => callOne(one, true, reached)))).flat();
  }

  async function callOne(
    { name, input }: Call,
    isParallel: boolean,
    reached: number,
  ): Promise<StepFailure[]> {
    const attempt = (isRepeat: boolean): Promise<StepResult> =>
      calls.runStep(name, input, { isRepeat, isParallel });
    progress.update(name, { state: 'running' });
    try {
      const first = await waits.begin(attempt);
      // `untilDecided` checks this too, but calling it costs two promises, and the SDK formats a stack for each.
      const { result, attempts } = isPending(first.result)
        ? await waits.untilDecided(name, first, attempt)
        : first;
      progress.update(name, { state: 'done', attempts }, { reported: result });
      if (progress.of(name).waitingSince) await calls.recordProgress(`Done waiting: ${name}`);
      results.set(name, result);
      return [];
    } catch (error) {
      return [{ name, error, ...recordFailure(name, error, reached) }];
    }
  }

  /** Gives up the optional steps that have failed. @returns the first failure that ends the saga. */
  async function finalAmong(failures: readonly StepFailure[]): Promise<StepFailure | undefined> {
    const bug = failures.find(({ error }) => !(error instanceof TemporalFailure));
    const first = bug ?? failures.find((failure) => !canGoOn(failure));
    if (first !== undefined) {
      return { ...first, reached: Math.max(...failures.map((one) => one.reached)) };
    }
    for (const failure of failures.toReversed()) {
      if (!(await giveUp(failure.name))) return { ...failure, reached: plan.length };
    }
    return undefined;
  }

  function recordFailure(name: string, error: unknown, reached: number): Failure {
    const { step } = partsOf(definition, name);
    const rejection = rejectionOf(stepOf(definition, name), error);
    const state = rejection === undefined ? 'unknown' : 'refused';
    progress.update(name, { state }, { error, reported: rejection?.reported });
    if (rejection !== undefined) {
      const { reason, calledOnce } = rejection;
      if (calledOnce === true && !has(name, 'compensateRejected')) withoutEffect.add(name);
      // With local steps, a lost workflow task may have gone further than this one.
      return { reason, reached: isLocal && calledOnce !== true ? plan.length : reached };
    }
    const failure = applicationFailureOf(error);
    if (failure?.type === SAGA_FAILURES.waitExpired) {
      // If the step is still pending, no run can have gone past it.
      const isPending = failure.details?.[0] === true;
      return { reason: expiredReason(step), reached: isPending ? reached : plan.length };
    }
    const isVoided = failure?.type === SAGA_FAILURES.stepVoided;
    if (isVoided || isCancellation(error) || isCancelled()) return cancellation;
    return { reason: unavailableReason(step), reached: plan.length };
  }

  function canGoOn({ name, error }: StepFailure): boolean {
    return !isCancellation(error) && has(name, 'optional');
  }

  /** Whether an option applies to this run. If the step failed before the option was declared, it does not. */
  function has(name: string, option: 'optional' | 'compensateRejected'): boolean {
    const { step } = partsOf(definition, name);
    return stepOf(definition, name)[option] === true && patched(`${option}:${step}`);
  }

  /** Compensates a failed optional step, which may have taken effect. @returns false if that fails too. */
  async function giveUp(name: string): Promise<boolean> {
    if (withoutEffect.has(name) || stepOf(definition, name).compensate === undefined) return true;
    progress.update(name, { compensationState: 'running' });
    try {
      const { result } = await CancellationScope.nonCancellable(() => calls.compensateEarly(name));
      progress.update(name, { compensationState: 'done' }, { reported: result });
      withoutEffect.add(name);
      return true;
    } catch (error) {
      if (!(error instanceof TemporalFailure)) throw error;
      progress.update(name, { compensationState: 'pending' }, { error });
      return false;
    }
  }
}

function throwIf(isCancelled: boolean): void {
  if (isCancelled) throw new CancelledFailure('The saga was cancelled');
}
