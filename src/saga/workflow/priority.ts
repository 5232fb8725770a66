import type { ActivityOptions } from '@temporalio/workflow';
import { PRIORITIES } from '../common/index.ts';
import type { SagaStart } from '../common/index.ts';
import { usesPriorities } from './flags.ts';
import type { StepCall } from './local-step.ts';

type PriorityOption = Pick<ActivityOptions, 'priority'>;

export const BEHIND_ALL: PriorityOption = { priority: { priorityKey: PRIORITIES.stuck } };

/** Returns the priority of a saga that has begun, unless priorities are off. An activity inherits its workflow's fairness key. */
export const aheadOfNewSagas = (start: SagaStart): PriorityOption =>
  usesPriorities(start) ? { priority: { priorityKey: PRIORITIES.begun } } : {};

/** Puts a call ahead of new sagas, unless it has a priority of its own, as a stuck call does. */
export const withBegunPriority = (start: SagaStart, call: StepCall): StepCall => ({
  ...call,
  options: { ...aheadOfNewSagas(start), ...call.options },
});
