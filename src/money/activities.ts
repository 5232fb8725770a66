/** The worker's wrappers around the calls to the payment service. */
import { activityInfo, ApplicationFailure, log } from '@temporalio/activity';
import type { Activities } from '../activities/index.ts';
import { FAILURES } from '../domain/failures.ts';
import { partialCaptureIn } from '../domain/partial-capture.ts';
import type { MoneyCall } from '../orders/store/held-calls.ts';
import { refundIdOfKey } from '../orders/store/refund-rows.ts';
import { isPending } from '../saga/model/index.ts';
import type { StepAttempt } from '../saga/model/index.ts';
import { within } from '../util/within.ts';
import type { BoundMoney } from './bind-money.ts';
import type { CallGuard, Stop } from './operators/call-guard.ts';

/** The attempt's result must reach Temporal in time. A slower write goes on by itself. */
const NOTE_WAIT_MS = 200;

/** The share of an attempt's remaining time that the read may take. The rejection must still be reported in time. */
const READ_SHARE = 0.5;

export function withMoneyRules(activities: Activities, money: BoundMoney): Activities {
  const reading = withReadAfterRejection(activities, money);
  return withGuardedCalls(withPartialCaptures(reading, money), money.guard);
}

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

/** Stores a partial capture that a failed call reports, because the next error replaces that call's. */
function withPartialCaptures(
  activities: Activities,
  { mirror: { store } }: BoundMoney,
): Activities {
  const noteFor =
    (orderId: string) =>
    async (error: unknown): Promise<never> => {
      const capture = error instanceof ApplicationFailure && partialCaptureIn(error.details?.[0]);
      if (capture) await store.savePartialCapture(orderId, capture);
      throw error;
    };
  return {
    ...activities,
    capturePayment: (ref, attempt) =>
      activities.capturePayment(ref, attempt).catch(noteFor(ref.orderId)),
    refundPayment: (ref, attempt) =>
      activities.refundPayment(ref, attempt).catch(noteFor(ref.orderId)),
  };
}

/**
 * Reads the payment before a compensation's rejection is stored. The rejection does not say which of the payment's refunds
 * has failed, and `order.needs_attention` reports the amounts as they are stored at that moment.
 */
function withReadAfterRejection(
  activities: Activities,
  { mirror, updates }: BoundMoney,
): Activities {
  async function read(orderId: string): Promise<void> {
    const stored = await mirror.store.read(orderId);
    if (stored !== undefined) await updates.tryRead(stored.order);
  }
  return {
    ...activities,
    async refundPayment(ref, attempt) {
      const endMs = performance.now() + (attempt.timeoutMs ?? 0);
      try {
        return await activities.refundPayment(ref, attempt);
      } catch (error) {
        if (error instanceof ApplicationFailure && error.type === FAILURES.undoRefused) {
          const patienceMs = Math.max(0, endMs - performance.now()) * READ_SHARE;
          // Without the read, outdated-view.ts works from the last view.
          await within(patienceMs, read(ref.orderId)).catch(() => {});
        }
        throw error;
      }
    },
  };
}
