/** Whether each order was decided rightly, in a run with the shop's own steps. */
import type { OrderDocument, ReviewEntry } from '../journal.ts';
import type { Facts } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

/** A fault can hit a call before its start is journalled, and its timeouts outlast its end. */
const FAULT_MARGIN_MS = 10_000;

export const DECISION_RULES: readonly Rule[] = [
  function* noConfirmationWithoutMoney({ reviews, orders, stepDeadlineMs }) {
    for (const review of reviews.values()) {
      const { orderId, event, isCertain, isShown, passedAt } = review;
      const document = orders.get(orderId)?.document;
      if (document?.status !== 'confirmed' || !isCertain || !takesTheMoney(review)) continue;
      // An order that cannot read its payment for a step deadline goes by what it knows.
      const mayNotKnow =
        Date.parse(document.updatedAt ?? '') - Date.parse(passedAt) >= stepDeadlineMs;
      if (isShown || !mayNotKnow)
        yield broken('I24', `confirmed after a ${event} during its review`, orderId);
    }
  },

  function* everyCancelHasACause(facts) {
    if (facts.stepLines === undefined) return;
    for (const { orderId, document } of facts.orders.values()) {
      if (document?.status === 'cancelled' && !hasCause(facts, document))
        yield broken('I25', `cancelled as ${document.reason ?? '?'} without a cause`, orderId);
    }
  },
];

const takesTheMoney = (review: ReviewEntry | undefined): boolean =>
  review?.event === 'full refund' || review?.event === 'dispute';

function hasCause(facts: Facts, { orderId, reason, steps }: OrderDocument): boolean {
  const { requests, keys, stepLines = [], reviews, interfered, helped } = facts;
  const intent = keys.find(({ orderIds }) => orderIds.has(orderId))?.accepted[0]?.intent ?? '';
  switch (reason) {
    case 'payment-declined':
      return /pm_declined|pm_requires_action/.test(intent);
    case 'payment-expired':
      return intent.includes('pm_requires_action');
    case 'out-of-stock':
      return /SOLD-OUT|SCARCE/.test(intent);
    case 'order-rejected':
      return stepLines.some((line) => line.orderId === orderId && line.kind === 'rejected');
    case 'order-cancelled':
      return (
        requests.some((one) => one.request === 'cancel' && one.orderId === orderId) ||
        takesTheMoney(reviews.get(orderId)) ||
        interfered.has(orderId)
      );
    case 'resolved-by-operator':
      return steps.some(({ name }) => helped.has(`${orderId} ${name}`));
    default: {
      // No outage ends a wait, and no review lasts until its deadline.
      const hasEndedAWait = steps.some((step) => step.waitingSince && step.state === 'unknown');
      return (
        reason?.endsWith('-unavailable') === true && !hasEndedAWait && metOutage(facts, orderId)
      );
    }
  }
}

/** Whether a fault was active between the order's first request and the report of its end. */
function metOutage({ keys, events, faults, shopOutages }: Facts, orderId: string): boolean {
  const placed = keys.find(({ orderIds }) => orderIds.has(orderId))?.requests[0]?.atMs ?? 0;
  const ended =
    events.find((one) => one.orderId === orderId && one.eventType === 'order.cancelled')?.atMs ??
    Infinity;
  return (
    shopOutages.has(orderId) ||
    faults.some(
      ({ startMs, endMs }) => startMs - FAULT_MARGIN_MS < ended && endMs + FAULT_MARGIN_MS > placed,
    )
  );
}
