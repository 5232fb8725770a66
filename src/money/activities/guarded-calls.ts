import { activityInfo, ApplicationFailure, log } from '@temporalio/activity';
import type { Activities } from '../../activities/index.ts';
import type { MoneyCall } from '../../orders/store/held-calls.ts';
import { refundIdOfKey } from '../../orders/store/refund-rows.ts';
import { isPending } from '../../saga/model/index.ts';
import type { StepAttempt } from '../../saga/model/index.ts';
import { within } from '../../util/within.ts';
import type { CallGuard, Stop } from '../operators/call-guard.ts';

/** The attempt's result must reach Temporal in time. A slower write goes on by itself. */
const NOTE_WAIT_MS = 200;

/** Asks the guard before each attempt that returns money. A call that it stops is stuck, and waits for an operator. */
export function withGuardedCalls(activities: Activities, guard: CallGuard): Activities {
  return {
    ...activities,
    refundAmount(refund, attempt) {
      const call = { orderId: refund.orderId, sagaId: refundIdOfKey(refund.key) ?? '' };
      const facts = {
        isFirst: activityInfo().attempt === 1,
        hasWaited: attempt.hasWaited === true,
      };
      return guarded(call, attempt, guard.checkRefund(call, facts), () =>
        activities.refundAmount(refund, attempt),
      );
    },
    refundPayment(ref, attempt) {
      const call = { orderId: ref.orderId, sagaId: ref.orderId };
      return guarded(call, attempt, guard.checkCompensation(call), () =>
        activities.refundPayment(ref, attempt),
      );
    },
  };

  async function guarded<Result>(
    call: MoneyCall,
    { signal }: StepAttempt,
    check: Promise<Stop | undefined>,
    send: () => Promise<Result>,
  ): Promise<Result> {
    const stop = await check;
    if (stop !== undefined) {
      const { type, message, isRetryable, isAttempt } = stop;
      if (isAttempt) await note(call);
      throw ApplicationFailure.create({ type, message, nonRetryable: !isRetryable });
    }
    // The lease may have ended during the check.
    signal.throwIfAborted();
    const result = await send().catch(async (error: unknown) => {
      await note(call, error instanceof ApplicationFailure && error.nonRetryable === true);
      throw error;
    });
    if (isPending(result)) await note(call);
    return result;
  }

  function note(call: MoneyCall, isRejected = false): Promise<void> {
    return within(NOTE_WAIT_MS, guard.noteAttempt(call, isRejected)).catch((error: unknown) => {
      log.warn('could not store the time of an attempt yet', { error });
    });
  }
}
