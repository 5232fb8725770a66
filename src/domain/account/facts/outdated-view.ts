/**
 * Decides between a refund's call and a stored view that disagree. A rejected refund that the view shows as paid has either
 * failed since the read, or was paid despite its rejection. Only a read that began after the rejection tells which.
 * No clock can order the two, so each read notes in `seenAt` on which side of the rejection it began.
 */
import { totalOf } from '../../money.ts';
import type { PaymentView, ReportedRefund } from '../../payment-contract.ts';
import { paymentStepOf } from '../../payment-steps.ts';
import { isLive } from '../../refund.ts';
import { hasCompensationEnded, isEnded } from './order-facts.ts';
import type { OrderFacts, OwnRefund } from './order-facts.ts';
import type { PaymentRecord, ViewRead } from './payment-record.ts';

type Seen = PaymentRecord['seenAt'];

const factOf = ({ id }: ReportedRefund, followsRejection: boolean): string =>
  `${id}:${followsRejection ? 'after' : 'before'}-rejection`;

/** Describes a read for `withView`. @param order and `refunds` as they were before the read began. */
export function readOf(
  view: PaymentView,
  order: OrderFacts,
  refunds: readonly OwnRefund[],
): ViewRead {
  const followsCompensation = hasCompensationEnded(order);
  const facts = view.providerRefunds.filter(isLive).flatMap((reported) => {
    if (reported.isCompensation) return followsCompensation ? [] : factOf(reported, isStuck(order));
    const own = refunds.find(({ key }) => key === reported.refundKey);
    if (reported.refundKey === null || (own && isEnded(own))) return [];
    return factOf(reported, own?.state === 'refused');
  });
  return { view, followsCompensation, facts };
}

/** Returns a provider's refund as failed if its call was rejected after the view was read. */
export function withRejection(
  reported: ReportedRefund,
  isRejected: boolean,
  seenAt: Seen = {},
): ReportedRefund {
  const hasFailedSince = isRejected && predatesRejection(reported, seenAt);
  return hasFailedSince ? { ...reported, status: 'failed', pendingReason: null } : reported;
}

/**
 * Whether the compensation's rejection is about its own refund. The service also rejects it if another refund has failed,
 * so the view must show all the other money as paid back. The worker reads the payment before it stores such a
 * rejection, so that `order.needs_attention` has the right amounts. This rule decides if that read fails.
 */
export function isCompensationRejected(
  order: OrderFacts,
  own: ReportedRefund,
  { amountCharged, providerRefunds }: PaymentView,
): boolean {
  const paid = providerRefunds.filter((one) => one !== own && one.status === 'succeeded');
  return needsOperator(order) && totalOf([own, ...paid]) >= amountCharged;
}

/** An outage also makes a compensation stuck, but says nothing about the money. Only the step's error tells them apart. */
const needsOperator = (order: OrderFacts): boolean =>
  isStuck(order) &&
  paymentStepOf(order)?.compensationLastError?.includes('refund-needs-operator') === true;

const isStuck = (order: OrderFacts): boolean => paymentStepOf(order)?.compensationState === 'stuck';

/** Some stored records have neither fact, and their view counts. */
const predatesRejection = (reported: ReportedRefund, seenAt: Seen): boolean =>
  isLive(reported) && factOf(reported, false) in seenAt && !(factOf(reported, true) in seenAt);
