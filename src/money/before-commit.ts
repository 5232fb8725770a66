import { activityInfo, ApplicationFailure } from '@temporalio/activity';
import { FAILURES } from '../domain/failures.ts';
import type { SagaPluginOptions } from '../saga/worker/index.ts';
import { reasonOf } from '../util/reason-of.ts';
import { orderSaga } from '../workflows/order-saga.ts';
import type { CommitCheck } from './mirror/commit-check.ts';

const FIRST_DELAY_MS = 500;

/** Temporal retries a commit for ever. A check that fails postpones it for one step deadline. */
export function beforeCommitOf(
  check: CommitCheck | undefined,
): NonNullable<SagaPluginOptions['beforeCommit']> {
  return async ({ saga, ...write }, isFirstRun) => {
    if (check === undefined || saga !== orderSaga.workflow) return;
    const { attempt, isLocal, scheduledTimestampMs, currentAttemptScheduledTimestampMs } =
      activityInfo();
    const { stepDeadlineMs } = write.start.limits;
    // The deadline is measured by Temporal's clock. A first attempt is always retried, however long it has waited for a
    // worker.
    const mayRetry =
      isLocal || currentAttemptScheduledTimestampMs - scheduledTimestampMs < stepDeadlineMs;
    await check({ ...write, isFirstRun, mayRetry }).catch((error: unknown) => {
      throw ApplicationFailure.create({
        type: FAILURES.stepUnknown,
        message: `The payment cannot be read before the commit: ${reasonOf(error)}`,
        nextRetryDelay: Math.ceil(
          Math.min(FIRST_DELAY_MS * 2 ** (attempt - 1), stepDeadlineMs / 10),
        ),
      });
    });
  };
}
