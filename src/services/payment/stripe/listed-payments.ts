/** Reads the payments of a list. One that cannot be read must not hide the others, or no order could be paid. */
import type Stripe from 'stripe';
import { reasonOf } from '../../../util/reason-of.ts';
import { alert } from '../adapter/alerts.ts';
import type { Finding, ProviderPayment } from '../adapter/provider.ts';
import type { Log } from './errors.ts';
import { isOurs, toPayment } from './objects.ts';

/** The public type does not list it, because only this provider reports it. `doctor` has advice for it. */
const FEATURE = 'list' as Finding['feature'];

export interface ListedPayments {
  /** Leaves out other programs' payments. */
  readonly read: (intents: readonly Stripe.PaymentIntent[]) => ProviderPayment[];
  /** Those that this process could not read when it last listed them. */
  readonly findings: () => Finding[];
}

export function createListedPayments(log: Log): ListedPayments {
  const problems = new Map<string, string>();

  function readOne(intent: Stripe.PaymentIntent): ProviderPayment[] {
    const { id: paymentId, metadata } = intent;
    try {
      const payment = toPayment(intent);
      problems.delete(paymentId);
      return [payment];
    } catch (error) {
      const [orderId = '', problem] = [metadata['order_id'], reasonOf(error)];
      if (!problems.has(paymentId))
        alert(log, 'unreadable-payment', { orderId, paymentId, problem });
      problems.set(
        paymentId,
        `The payment ${paymentId} of ${orderId} was skipped when it was last listed. ${problem}`,
      );
      return asUndecided(intent);
    }
  }

  return {
    read: (intents) => intents.filter(isOurs).flatMap(readOne),
    findings: () => [...problems.values()].map((problem) => ({ feature: FEATURE, problem })),
  };
}

/** If a restore has lost its row, the new row must get its id. Otherwise the order would be charged again, or voided. */
function asUndecided(intent: Stripe.PaymentIntent): ProviderPayment[] {
  try {
    return [toPayment({ ...intent, status: 'processing' })];
  } catch {
    return [];
  }
}
