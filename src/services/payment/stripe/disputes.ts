/** Reports a payment's disputes as one, whose status and amount say what they have taken besides the refunds. */
import type Stripe from 'stripe';
import { rulesOutRefunds } from '../../../domain/dispute.ts';
import type { DisputeWithdrawal } from '../../../domain/payment-contract.ts';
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
  if (!disputes.some((one) => isResolution(one) || reinstatedOf(one) > 0)) return combine(disputes);
  const [intent, refunds] = await Promise.all([
    ifOffered(stripe.paymentIntents.retrieve(paymentId), fail),
    ifOffered(stripe.refunds.list(params), fail),
  ]);
  if (intent === undefined || refunds === undefined) return combine(disputes);
  const [charged, listed] = [intent.amount_received, itemsOf(refunds)];
  return combine(countResolutions(withoutReinstated(disputes, charged, listed), charged, listed));
}

/** The SDK passes on whatever JSON it gets. */
const transactionsOf = (dispute: Partial<Stripe.Dispute>): readonly Stripe.BalanceTransaction[] =>
  dispute.balance_transactions ?? [];

/** An inquiry withdraws nothing until it becomes a chargeback, so the dispute's own `created` would be too early. */
function withdrawalOf(dispute: Stripe.Dispute): DisputeWithdrawal | [] {
  const times = transactionsOf(dispute)
    .filter(({ amount }) => amount < 0)
    .map(({ created }) => created);
  if (times.length === 0) return [];
  return { disputeId: dispute.id, createdAt: new Date(Math.min(...times) * 1000).toISOString() };
}

/** What Stripe has given back of a lost dispute, in the dispute's currency. Each transaction has the rate of its own day. */
function reinstatedOf(dispute: Stripe.Dispute): number {
  if (dispute.status !== 'lost') return 0;
  return transactionsOf(dispute)
    .filter(({ amount }) => amount > 0)
    .reduce((sum, { amount, exchange_rate: rate }) => sum + Math.ceil(amount / (rate ?? 1)), 0);
}

/**
 * $30 of $100 are refunded, and a dispute of $100 is lost: Stripe gives the $30 back. It also credits differences between
 * exchange rates, which do not come from the customer. So only money that the customer would have twice is subtracted.
 */
function withoutReinstated(
  disputes: readonly Stripe.Dispute[],
  charged: number,
  refunds: readonly Stripe.Refund[],
): readonly Stripe.Dispute[] {
  const paid = refunds.filter(({ status }) => status === 'succeeded');
  let excess = Math.max(sumOf(paid) + sumOf(disputes.filter(rulesOutRefunds)) - charged, 0);
  return disputes.map((dispute) => {
    const reinstated = Math.min(reinstatedOf(dispute), excess, dispute.amount);
    excess -= reinstated;
    return { ...dispute, amount: dispute.amount - reinstated };
  });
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
  if (shown === undefined) return undefined;
  const withdrawals = newestFirst.flatMap(withdrawalOf);
  return {
    ...toDispute({ ...shown, amount: sumOf(withdrawn) || shown.amount }),
    ...(withdrawals.length > 0 && { withdrawals }),
  };
}

const isOpen = ({ status }: Stripe.Dispute): boolean =>
  /(?:needs_response|under_review)$/.test(status);

const sumOf = (items: readonly { readonly amount: number }[] = []): number =>
  items.reduce((sum, { amount }) => sum + amount, 0);
