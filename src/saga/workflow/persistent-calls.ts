import {
  CancellationScope,
  condition,
  defineSignal,
  isCancellation,
  log,
  setHandler,
  sleep,
  TemporalFailure,
} from '@temporalio/workflow';
import {
  actionOfSignal,
  actionsIn,
  fitsStep,
  headStartMs,
  isSettled,
  isStoredAction,
  OPERATOR_SIGNALS,
  partsOf,
  persistentFieldOf,
  withAction,
} from '../common/index.ts';
import type {
  OperatorAction,
  SagaDefinition,
  SagaStart,
  StepRecord,
  StepResult,
} from '../common/index.ts';
import type { SagaCalls } from './calls.ts';
import { ifShown } from './display.ts';
import { applicationFailureOf } from './failures.ts';
import { hasHeadStarts } from './flags.ts';
import { messageOf } from './progress.ts';
import type { Progress } from './progress.ts';

/**
 * Accepts operator signals, and returns the function that makes calls which must not fail: compensations, a
 * pivot, or the steps of a forward-only saga. One that is rejected, or fails for too long, is stuck and needs an operator.
 * Other runs may be making the same calls, so how a stuck one is settled is what Postgres returns.
 */
export function openPersistentCalls(
  definition: SagaDefinition,
  start: SagaStart,
  progress: Progress,
  calls: SagaCalls,
  run: (name: string, isStuck: boolean) => Promise<StepResult> = calls.runPersistent,
): (steps: readonly string[]) => Promise<void> {
  const { id, input, plan } = start;
  const field = persistentFieldOf(definition);
  const ids = { [definition.idField]: id };
  /** Each step's operator actions that are not handled yet. */
  const inbox = new Map<string, OperatorAction[]>(plan.map((name) => [name, []]));
  const hasAction = (name: string): boolean => Boolean(inbox.get(name)?.length);

  for (const action of ['retry', 'resolve'] as const) {
    setHandler(defineSignal<[unknown]>(OPERATOR_SIGNALS[action]), (payload) => {
      const received = actionOfSignal(action, payload, new Date(), (name) =>
        inbox.has(name) ? progress.of(name).interventions : undefined,
      );
      const { step } = received;
      const isStuck = inbox.has(step) && progress.of(step)[field] === 'stuck';
      if (isStuck && !fitsStep(received, progress.of(step))) {
        log.warn('ignored an operator action: `outcome` is missing, or is not for this call', {
          ...ids,
          step,
          action,
        });
        return;
      }
      if (isStuck) inbox.get(step)?.push(received);
      // A stored action was accepted for another run's stuck call. This run's writes keep it through a restore.
      if (isStuck || (inbox.has(step) && isStoredAction(payload))) remember(step, [received]);
      else log.warn('ignored an operator action: the call is not stuck', { ...ids, step, action });
    });
  }

  return hasHeadStarts(start) ? withHeadStarts : untilEachIsStuck;

  /** Begins each call once the one before has ended, is stuck, or has had its head start. The saga waits for all. */
  async function withHeadStarts(steps: readonly string[]): Promise<void> {
    const begunMs = Date.now();
    const settling: Promise<void>[] = [];
    for (const [index, name] of steps.entries()) {
      settling.push(settle(name));
      const later = steps.length - 1 - index;
      if (later === 0) break;
      await headStart(name, headStartMs(Date.now() - begunMs, later, start.headStartsMs));
    }
    await Promise.all(settling);
  }

  function headStart(name: string, delayMs: number): Promise<unknown> {
    const hasEnded = (): boolean => progress.of(name)[field] !== 'running';
    const options = { summary: `Head start: ${name}` };
    return start.keepsHeadStartTimers
      ? Promise.race([condition(hasEnded), sleep(delayMs, options)])
      : condition(hasEnded, delayMs, options);
  }

  async function settle(name: string): Promise<void> {
    progress.update(name, { [field]: 'running' });
    const failure = await attempt(name, false);
    if (failure !== undefined && (await markStuck(name, failure)))
      await untilSettled(name, failure);
  }

  /** Begins each call once the one before has ended or is stuck. The saga waits for all. */
  async function untilEachIsStuck(steps: readonly string[]): Promise<void> {
    const stuck: Promise<void>[] = [];
    /** The calls that have failed without a rejection, as in an outage. */
    const failing: string[] = [];
    for (const name of steps) {
      progress.update(name, { [field]: 'running' });
      const { step } = partsOf(definition, name);
      const stuckItems = failing.filter(
        (one) => partsOf(definition, one).step === step && progress.of(one)[field] === 'stuck',
      ).length;
      const failure = await attempt(name, false, stuckItems);
      if (failure !== undefined && !isRejection(failure)) failing.push(name);
      if (failure !== undefined && (await markStuck(name, failure))) {
        stuck.push(untilSettled(name, failure));
      }
    }
    await Promise.all(stuck);
  }

  /** Runs the call's activity, with its retries. @returns the failure, or undefined if the call is settled now. */
  async function attempt(
    name: string,
    isStuck: boolean,
    stuckItems = 0,
  ): Promise<TemporalFailure | undefined> {
    try {
      const { before, result } = await (stuckItems > 0
        ? calls.runInOutage(name, stuckItems)
        : run(name, isStuck));
      const { interventions, ...change } = before ?? { [field]: 'done' };
      progress.update(name, change, { reported: result });
      remember(name, actionsIn([{ ...progress.of(name), interventions: interventions ?? [] }]));
      return undefined;
    } catch (error) {
      if (!(error instanceof TemporalFailure)) throw error;
      if (isStuck && !isCancellation(error)) progress.update(name, { [field]: 'stuck' }, { error });
      return error;
    }
  }

  /** Asks for an operator. @returns false if the row says that an earlier run or an operator has settled the step. */
  async function markStuck(name: string, failure: TemporalFailure): Promise<boolean> {
    const cause = messageOf(failure);
    progress.update(name, { [field]: 'stuck' }, { error: failure });
    progress.enter('needs_attention');
    // Alerts match the second message, so it must not change.
    log.error(definition.isForwardOnly ? 'a step needs an operator' : 'an undo needs a person', {
      ...ids,
      step: name,
      ...ifShown(() => definition.atStake?.(input)),
      cause,
    });
    const stored = await calls.recordStuck(`Needs an operator: ${name}`);
    const settled = settledIn(stored, name);
    if (settled !== undefined) progress.update(name, settled);
    else remember(name, actionsIn(stored));
    return settled === undefined;
  }

  function settledIn(stored: readonly StepRecord[], name: string): StepRecord | undefined {
    return stored.find((step) => step.name === name && isSettled(step, field));
  }

  function remember(name: string, actions: readonly OperatorAction[]): void {
    const known = progress.of(name).interventions ?? [];
    const interventions = actions.filter(({ step }) => step === name).reduce(withAction, known);
    if (interventions.length > 0) progress.update(name, { interventions });
  }

  /** Keeps retrying a failure that may pass. After a rejection, only an operator's signal leads to another call. */
  async function untilSettled(name: string, failure: TemporalFailure): Promise<void> {
    let isRejected = isRejection(failure);
    for (;;) {
      if (isRejected || hasAction(name)) await condition(() => hasAction(name));
      else await retryUntilAction(name);
      const actions = inbox.get(name)?.splice(0) ?? [];
      isRejected = actions.length === 0;
      if (isSettled(progress.of(name), field)) return;
      if (actions.some(({ action }) => action === 'resolve')) {
        const resolved = { [field]: 'resolved' };
        const stored = await calls.recordActions(
          `Resolved by an operator: ${name}`,
          name,
          actions,
          resolved,
        );
        progress.update(name, settledIn(stored, name) ?? resolved);
        return;
      }
      if (!isRejected)
        await calls.recordActions(`Retried by an operator: ${name}`, name, actions, {});
    }
  }

  /** Retries a stuck call until it ends or an operator acts. An action must not race a call, so it waits for the cancel. */
  async function retryUntilAction(name: string): Promise<void> {
    const scope = new CancellationScope();
    const retrying = scope.run(() => attempt(name, true));
    await Promise.race([retrying, scope.run(() => condition(() => hasAction(name)))]);
    scope.cancel();
    await retrying;
  }
}

const isRejection = (failure: TemporalFailure): boolean =>
  applicationFailureOf(failure)?.nonRetryable === true;
