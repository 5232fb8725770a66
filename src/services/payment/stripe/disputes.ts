/** Reports a payment's disputes as one, whose status and amount say what they have taken besides the refunds. */
import type Stripe from 'stripe';
import { rulesOutRefunds } from '../../../domain/dispute.ts';
import type { Dispute } from '../adapter/provider.ts';
import { ifOffered, itemsOf, pageAfter } from './lists.ts';
import { refundKeyOf, toDispute } from './objects.ts';

/** Stripe may record the refund of a resolution before the dispute itself. */
const REFUND_LEAD_SECONDS = 3_600;

export async function readDispute(
  stripe: Stripe,
  paymentId: string,
  fail: (error: unknown) => never,
): Promise<Dispute | undefined> {
  const params = { payment_intent: paymentId, ...pageAfter(undefined) };
  const page = await ifOffered(stripe.disputes.list(params), fail);
  const disputes = page === undefined ? [] : itemsOf(page);
  if (!disputes.some(isResolution)) return combine(disputes);
  const [intent, refunds] = await Promise.all([
    ifOffered(stripe.paymentIntents.retrieve(paymentId), fail),
    ifOffered(stripe.refunds.list(params), fail),
  ]);
  if (intent === undefined || refunds === undefined) return combine(disputes);
  return combine(countResolutions(disputes, intent.amount_received, itemsOf(refunds)));
}

/** A prevented dispute was blocked, or resolved by repaying the cardholder (https://docs.stripe.com/disputes/prevention-preview). */
const isResolution = ({ status, payment_method_details: details }: Stripe.Dispute): boolean =>
  status === 'prevented' && details?.card?.case_type === 'resolution';

/** Makes each resolution a lost dispute of the money that no Refund accounts for. */
function countResolutions(
  disputes: readonly Stripe.Dispute[],
  charged: number,
  refunds: readonly Stripe.Refund[],
): readonly Stripe.Dispute[] {
  const unmatched = refunds.filter(({ status }) => status !== 'failed' && status !== 'canceled');
  let remainder = charged - sumOf(unmatched);
  return disputes.map((dispute) => {
    if (!isResolution(dispute)) return dispute;
    const match = unmatched.findIndex((refund) => repays(refund, dispute));
    if (match >= 0) {
      unmatched.splice(match, 1);
      return dispute;
    }
    // Only a withdrawal of its own shows that a resolution has repaid money that was also refunded.
    const isExtra = dispute.amount <= remainder || sumOf(dispute.balance_transactions) < 0;
    const amount = isExtra ? dispute.amount : remainder;
    if (amount <= 0) return dispute;
    remainder -= amount;
    return { ...dispute, status: 'lost', amount };
  });
}

/** No field links a Refund to a dispute. */
const repays = (refund: Stripe.Refund, { amount, created }: Stripe.Dispute): boolean =>
  refundKeyOf(refund) === undefined &&
  refund.amount === amount &&
  refund.created >= created - REFUND_LEAD_SECONDS;

/** Each dispute withdraws its own amount. An open one gives the ID and the status, because the shop can still act on it. */
function combine(newestFirst: readonly Stripe.Dispute[]): Dispute | undefined {
  const withdrawn = newestFirst.filter(rulesOutRefunds);
  const candidates = withdrawn.length > 0 ? withdrawn : newestFirst;
  const shown = candidates.find(isOpen) ?? candidates[0];
  return shown && toDispute({ ...shown, amount: sumOf(withdrawn) || shown.amount });
}

const isOpen = ({ status }: Stripe.Dispute): boolean =>
  /(?:needs_response|under_review)$/.test(status);

const sumOf = (items: readonly { readonly amount: number }[] = []): number =>
  items.reduce((sum, { amount }) => sum + amount, 0);
