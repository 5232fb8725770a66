/** Judges stopped and held calls by the provider's ledger and by what the operators have seen and sent. */
import type { PaymentLine } from '../journal.ts';
import { byHandKeyOf, groupBy, isDashboardRefund, isOfRefund, isResolved } from './facts.ts';
import { isWithdrawn, paidOutsideOf, totalOf } from './facts.ts';
import type { Facts } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

/** An attempt has a timeout of one second, and a first one relies on its request's read of the payment for three. */
export const IN_FLIGHT_MS = 4_000;

/** The faults that keep a call in flight for as long as they last. */
const DELAYS_CALLS =
  /^(pause:(worker|payment)|hold:refund|overtake:refund|dashboard:mid-refund|interrupt:repair|swizzle)|workers-payment$/;

/** Stripe's times are rounded up to the end of their second. */
const ROUNDING_MS = 999;

export const HELD_CALL_RULES: readonly Rule[] = [
  function* nothingIsSentBesideADashboardRefund(facts) {
    const { orders, payment, requests, sentByHand, epochMs } = facts;
    const linesOf = groupBy(payment, ({ orderId }) => orderId);
    for (const { orderId, listedRefunds } of orders.values()) {
      const lines = linesOf.get(orderId) ?? [];
      for (const { refundId, createdAt = '' } of listedRefunds) {
        const sent = lines.find(({ key }) => key === `${refundId}:refund`);
        if (sent === undefined || sentByHand.has(sent.key)) continue;
        const named = requests.flatMap((one) =>
          one.refundId === refundId ? (one.inAdditionTo ?? []) : [],
        );
        const told = requests.filter(
          (one) => one.orderId === orderId && one.atMs <= Date.parse(sent.createdAt) - epochMs,
        );
        const resolved = listedRefunds.filter(
          (one) =>
            one.refundId !== refundId &&
            isResolved(one) &&
            told.some(
              (asked) => asked.request === 'resolve-refund' && asked.refundId === one.refundId,
            ),
        );
        for (const other of lines.filter(isDashboardRefund)) {
          const { id = other.key } = other;
          if (earliestOf(other) <= Date.parse(createdAt) || named.includes(id)) continue;
          // A Dashboard refund of 10 stops nothing once it has paid the resolve of another 10, or a failed refund.
          if (other.amount <= totalOf(resolved) || told.some(({ paidBy }) => paidBy?.includes(id)))
            continue;
          if (isSentAfter(facts, sent, Date.parse(other.createdAt) - epochMs))
            yield broken('I26', `${refundId} was sent beside ${id}, which no retry named`, orderId);
        }
      }
    }
  },

  function* nothingIsSentWhileMoneyIsDue(facts) {
    const { payment, requests, dues, sentByHand, epochMs } = facts;
    const lifts = requests.filter(({ liftHold }) => liftHold);
    for (const [id, seen] of groupBy(dues, ({ orderId, refundId = orderId }) => refundId)) {
      const isCompensation = seen[0]?.refundId === undefined;
      const key = isCompensation ? `${id}:comp:pay` : `${id}:refund`;
      const sent = payment.find((line) => line.kind === 'refund' && line.key === key);
      if (!sent || sentByHand.has(isCompensation ? byHandKeyOf(id, 'payment') : key)) continue;
      const isLifted = (sinceMs: number): boolean =>
        lifts.some(
          ({ orderId, refundId = orderId, atMs, response }) =>
            refundId === id &&
            (atMs >= sinceMs || response === undefined) &&
            atMs <= Date.parse(sent.createdAt) - epochMs + ROUNDING_MS,
        );
      // An attempt that has timed out can still arrive, and the hold then says so.
      const isSentWhileDue = seen.some(
        ({ atMs, isInDoubt }) =>
          !isLifted(atMs) &&
          (isInDoubt ? isSentAfter(facts, sent, atMs) : earliestOf(sent) - epochMs > atMs),
      );
      if (isSentWhileDue)
        yield broken('I27', `${key} was sent while its hold said what was due`, sent.orderId);
    }
  },

  // The other rules count what the product has told an operator to pay outside, so that needs a bound of its own.
  function* onlyWhatWasDueIsPaidOutside({ orders, requests, changes }) {
    for (const { orderId, listedRefunds } of orders.values()) {
      // A part that fails is due again.
      if (changes.get(orderId)?.failedRefunds.length) continue;
      for (const refund of listedRefunds.filter((one) => paidOutsideOf([one]) > 0)) {
        const asked = requests.filter((one) => one.refundId === refund.refundId && one.paidOutside);
        const [paid, due] = [
          paidOutsideOf([refund]),
          Math.max(0, ...asked.map((one) => one.amount ?? 0)),
        ];
        if (paid > due)
          yield broken(
            'I27',
            `${refund.refundId} has ${paid} paid outside, of ${due} due`,
            orderId,
          );
      }
    }
  },

  // `order.cancelled` reports a compensation.
  function* eventsCountEachUnitOnce({ orders, payment, events }) {
    const paidOf = groupBy(
      payment.filter((line) => isOfRefund(line) || isDashboardRefund(line)),
      ({ orderId }) => orderId,
    );
    const eventsOf = groupBy(events, ({ orderId, eventType }) => `${orderId} ${eventType}`);
    for (const { orderId, listedRefunds } of orders.values()) {
      const of = (type: string) => eventsOf.get(`${orderId} refund.${type}`) ?? [];
      const isPaidLate = (id: string): boolean =>
        listedRefunds.some(
          (one) => one.refundId === id && isWithdrawn(one) && one.status === 'succeeded',
        );
      const standing = of('succeeded')
        .filter(
          ({ subject }) =>
            isPaidLate(subject) || !of('failed').some((one) => one.subject === subject),
        )
        .map(({ eventId, amount = 0 }) => [eventId, { amount }] as const);
      const announced = totalOf([...new Map(standing).values()]);
      const paid = totalOf(paidOf.get(orderId) ?? []) + paidOutsideOf(listedRefunds);
      if (announced !== paid)
        yield broken('I28', `the events report ${announced} as refunded, not ${paid}`, orderId);
    }
  },
];

export const earliestOf = ({ createdAt }: PaymentLine): number =>
  Date.parse(createdAt) - ROUNDING_MS;

/** Whether the line is too late for a call that was in flight at that time of the run. */
export function isSentAfter(
  { faults, epochMs }: Facts,
  line: PaymentLine,
  sinceMs: number,
): boolean {
  const sentMs = earliestOf(line) - epochMs;
  const delays = faults
    .filter(({ name }) => DELAYS_CALLS.test(name))
    .map(({ startMs, endMs }) => Math.min(endMs, sentMs) - Math.max(startMs, sinceMs));
  return sentMs - sinceMs > delays.reduce((all, one) => all + Math.max(0, one), IN_FLIGHT_MS);
}
