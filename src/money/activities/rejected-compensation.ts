import { ApplicationFailure } from '@temporalio/activity';
import type { Activities } from '../../activities/index.ts';
import { FAILURES } from '../../domain/failures.ts';
import { within } from '../../util/within.ts';
import type { BoundMoney } from '../bind-money.ts';

/** The share of an attempt's remaining time that the read may take. The rejection must still be reported in time. */
const READ_SHARE = 0.5;

/**
 * Reads the payment before a compensation's rejection is stored. The rejection does not say which of the payment's refunds
 * has failed, and `order.needs_attention` reports the amounts as they are stored at that moment.
 */
export function withReadAfterRejection(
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
