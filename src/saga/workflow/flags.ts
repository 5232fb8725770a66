/**
 * What the flags in a workflow's input turn on. Histories store the flags, so their names cannot change. Name a new flag
 * after its behaviour.
 */
import type { SagaStart } from '../common/index.ts';

/** Whether a step starts over if its deadline has passed in the task queue. */
export const outlastsBacklogs = ({ isPrioritized }: SagaStart): boolean => Boolean(isPrioritized);

/** Whether a step starts over if a rate limit, or a late attempt, has used up its deadline. */
export const outlastsRateLimits = ({ isLevel5 }: SagaStart): boolean => Boolean(isLevel5);

/** Whether the calls of a saga that has begun go ahead of new sagas. */
export const usesPriorities = ({ isPrioritized, hasDefaultPriority }: SagaStart): boolean =>
  Boolean(isPrioritized) && !hasDefaultPriority;

/** Whether a failing compensation holds up the next one only briefly. */
export const hasHeadStarts = ({ hasIndependentCompensations, isLevel5 }: SagaStart): boolean =>
  Boolean(hasIndependentCompensations) || Boolean(isLevel5);
