import type { ActivityOptions } from '@temporalio/workflow';
import { PRIORITIES } from '../common/index.js';
import type { SagaStart } from '../common/index.js';

type PriorityOption = Pick<ActivityOptions, 'priority'>;

export const BEHIND_ALL: PriorityOption = { priority: { priorityKey: PRIORITIES.stuck } };

/** Empty unless the user has asked for priorities. An activity inherits its workflow's fairness key. */
export const aheadOfNewSagas = ({ isPrioritized }: SagaStart): PriorityOption =>
  isPrioritized ? { priority: { priorityKey: PRIORITIES.begun } } : {};
