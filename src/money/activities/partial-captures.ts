import { ApplicationFailure } from '@temporalio/activity';
import type { Activities } from '../../activities/index.ts';
import { partialCaptureIn } from '../../domain/partial-capture.ts';
import type { PaymentStore } from '../../orders/store/payments.ts';

/** Stores a partial capture that a failed call reports, because the next error replaces that call's. */
export function withPartialCaptures(
  activities: Activities,
  store: Pick<PaymentStore, 'savePartialCapture'>,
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
