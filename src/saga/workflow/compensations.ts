import {
  CancellationScope,
  condition,
  defineSignal,
  log,
  rootCause,
  setHandler,
  TemporalFailure,
} from '@temporalio/workflow';
import { isCompensated, OPERATOR_SIGNALS, readOperatorCommand } from '../common/index.js';
import type { Intervention, SagaDefinition, SagaStart, StepResult } from '../common/index.js';
import { applicationFailureOf } from './calls.js';
import type { SagaCalls } from './calls.js';
import type { Progress } from './progress.js';

/** Accepts operator signals, and returns the function that compensates steps. */
export function openCompensations(
  definition: SagaDefinition,
  { id, input, plan }: SagaStart,
  progress: Progress,
  calls: SagaCalls,
): (steps: readonly string[]) => Promise<void> {
  const ids = { [definition.idField]: id };
  /** By step, the operator actions that are not handled yet. */
  const inbox = new Map<string, Intervention[]>(plan.map((name) => [name, []]));
  const hasAction = (name: string): boolean => Boolean(inbox.get(name)?.length);

  for (const action of ['retry', 'resolve'] as const) {
    setHandler(defineSignal<[unknown]>(OPERATOR_SIGNALS[action]), (payload) => {
      const { step, ...command } = readOperatorCommand(payload);
      if (inbox.has(step) && progress.of(step).compensationState === 'stuck') {
        inbox.get(step)?.push({ action, ...command, at: new Date().toISOString() });
      } else {
        log.warn('ignored an operator action: the compensation is not stuck', {
          ...ids,
          step,
          action,
        });
      }
    });
  }

  /** A stuck compensation does not hold up the others, but the saga waits for it. */
  return async (steps) => {
    const stuck: Promise<void>[] = [];
    for (const name of steps.toReversed()) {
      progress.update(name, { compensationState: 'running' });
      const failure = await attempt(name, () => calls.runCompensation(name));
      if (failure !== undefined && (await markStuck(name, failure))) {
        stuck.push(untilSettled(name, failure));
      }
    }
    await Promise.all(stuck);
  };

  /** @returns the failure, or undefined if the step is compensated now. */
  async function attempt(
    name: string,
    run: () => Promise<StepResult>,
  ): Promise<TemporalFailure | undefined> {
    try {
      progress.update(name, (await run()).before ?? { compensationState: 'done' });
      return undefined;
    } catch (error) {
      if (error instanceof TemporalFailure) return error;
      throw error;
    }
  }

  /** @returns false if the row says that an earlier run or an operator has settled the step. */
  async function markStuck(name: string, failure: TemporalFailure): Promise<boolean> {
    const cause = rootCause(failure) ?? failure.message;
    progress.update(name, { compensationState: 'stuck' }, cause);
    progress.enter('needs_attention');
    // Alerts match this released message.
    log.error('an undo needs a person', {
      ...ids,
      step: name,
      ...definition.atStake?.(input),
      cause,
    });
    const stored = await calls.recordStuck(`Needs an operator: ${name}: ${cause}`);
    const settled = stored.find((step) => step.name === name && isCompensated(step));
    if (settled !== undefined) progress.update(name, settled);
    return settled === undefined;
  }

  /** Keeps retrying a failure that may pass. After a rejection, only an operator's signal leads to another call. */
  async function untilSettled(name: string, failure: TemporalFailure): Promise<void> {
    let isRejected = applicationFailureOf(failure)?.nonRetryable === true;
    for (;;) {
      if (isRejected || hasAction(name)) await condition(() => hasAction(name));
      else await retryUntilAction(name);
      const actions = inbox.get(name)?.splice(0) ?? [];
      const { interventions = [] } = progress.of(name);
      isRejected = actions.length === 0;
      if (!isRejected) progress.update(name, { interventions: [...interventions, ...actions] });
      if (isCompensated(progress.of(name))) return;
      if (actions.some(({ action }) => action === 'resolve')) {
        progress.update(name, { compensationState: 'resolved' });
        // A later repair or reset must not repeat what the operator has settled.
        await calls.recordStuck(`Resolved by an operator: ${name}`);
        return;
      }
      if (!isRejected) await calls.recordStuck(`Retried by an operator: ${name}`);
    }
  }

  /** An operator's action must not race a call, so it cancels the activity and waits for it to end. */
  async function retryUntilAction(name: string): Promise<void> {
    const scope = new CancellationScope();
    const retrying = scope.run(() => attempt(name, () => calls.runStuckCompensation(name)));
    await Promise.race([retrying, scope.run(() => condition(() => hasAction(name)))]);
    scope.cancel();
    await retrying;
  }
}
