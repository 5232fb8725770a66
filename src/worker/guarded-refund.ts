import { activityInfo, ApplicationFailure } from '@temporalio/activity';
import type { Activities } from '../activities/index.js';
import { FAILURES } from '../domain/failures.js';
import type { DuplicateGuard } from '../orders/mirror/duplicate-guard.js';

/** Asks the guard before each attempt of a refund. A refund that it stops is stuck, and waits for an operator. */
export function withGuardedRefund(
  activities: Activities,
  guard: DuplicateGuard | undefined,
): Activities {
  if (guard === undefined) return activities;
  return {
    ...activities,
    async refundAmount(refund, attempt) {
      const warning = await guard(refund.orderId, refund.key, activityInfo().attempt);
      if (warning !== undefined)
        throw ApplicationFailure.nonRetryable(warning, FAILURES.possibleDuplicate);
      // The lease may have ended during the read.
      attempt.signal.throwIfAborted();
      return activities.refundAmount(refund, attempt);
    },
  };
}
