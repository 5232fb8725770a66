import { expiredReason, unavailableReason } from './definition.ts';
import type { SagaDefinition } from './definition.ts';
import { partsOf, stepKeys, stepOf } from './plan.ts';
import { RESOLVED_BY_OPERATOR } from './state.ts';
import type { CompensationState, SagaOutcome, StepRecord, StepState } from './state.ts';

type States = readonly [StepState, CompensationState];

/** The step records of a saga that has not begun. Use them while its row has no `steps`. @param plan the row's step names. */
export function pendingSteps(
  saga: SagaDefinition,
  id: string,
  plan: readonly string[],
): readonly StepRecord[] {
  return plan.map((name) => ({
    name,
    ...stepKeys(saga, id, name),
    state: 'pending',
    compensationState: 'none',
  }));
}

/** The time in ms since the epoch. The steps' own times make up for a worker whose clock is behind. */
export const nowAfter = (steps: readonly StepRecord[]): number =>
  Math.max(Date.now(), ...steps.flatMap(({ endedAt }) => (endedAt ? Date.parse(endedAt) : [])));

/**
 * The steps as far as the outcome alone tells them. A forward-only saga is confirmed whether a service or an operator
 * has settled a step, so those are `unknown`. If an operator has resolved a compensation, any of them may be the one.
 *
 * @param known what the histories say. If several steps can give the reason, it tells which one has.
 */
export function stepsAfter(
  saga: SagaDefinition,
  id: string,
  plan: readonly string[],
  outcome: SagaOutcome,
  known: readonly StepRecord[] = [],
): readonly StepRecord[] {
  const reason = outcome.status === 'cancelled' ? outcome.reason : '';
  const isDone = (name: string): boolean =>
    known.some((step) => step.name === name && step.state === 'done');
  const indexOfFailed = (givesReason: (name: string) => boolean): number => {
    const names = plan.filter(givesReason);
    return plan.indexOf(names.find((name) => !isDone(name)) ?? names[0] ?? '');
  };
  const rejected = indexOfFailed((name) => {
    const { optional, rejections = {} } = stepOf(saga, name);
    return !optional && Object.values(rejections).includes(reason);
  });
  const timedOut = indexOfFailed((name) => {
    const { step } = partsOf(saga, name);
    return [unavailableReason(step), expiredReason(step)].includes(reason);
  });
  const failed = rejected >= 0 ? rejected : timedOut;

  function statesAt(index: number): States {
    if (outcome.status === 'confirmed') return [saga.isForwardOnly ? 'unknown' : 'done', 'none'];
    if (failed < 0) return ['unknown', reason === RESOLVED_BY_OPERATOR ? 'resolved' : 'done'];
    if (index < failed) return ['done', 'done'];
    if (rejected >= 0) return [index === failed ? 'refused' : 'pending', 'none'];
    return [index === failed ? 'unknown' : 'pending', 'done'];
  }

  return pendingSteps(saga, id, plan).map((step, index) => {
    const { compensate, optional } = stepOf(saga, step.name);
    const [derived, compensationState] = statesAt(index);
    // A saga goes past an optional step whatever its result.
    const state = optional && derived === 'done' ? 'unknown' : derived;
    if (compensate === undefined) return { ...step, state };
    return {
      ...step,
      state,
      compensationState,
      ...(compensationState === 'resolved' && { outcomeUnknown: true }),
    };
  });
}
