/** The signs that a customer may be paid twice. None of them changes an amount. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { paymentStepOf, resolveOf } from '../../payment-steps.ts';
import { refundUnder, sameIn } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { partsOfDues } from '../allocation/held-resolves.ts';
import { lateCompensations } from '../allocation/outside-payments.ts';
import type { Books } from '../debts/instructions.ts';
import type { Overpayment } from '../facts/money-actions.ts';
import { predatesAccount } from '../facts/older-data.ts';
import { dashboardRefundsFor } from '../facts/order-facts.ts';
import type { OwnRefund } from '../facts/order-facts.ts';
import { factOfStatus, providerRefundsOf, seenAtMs } from '../facts/payment-record.ts';
import { termsOf } from '../facts/resolve-terms.ts';

interface Sign extends Overpayment {
  /** When the order learned the last fact of it. */
  readonly knownMs: number;
}

/** @returns those that are new since `accountSince`, and that no operator has acknowledged. */
export function overpaymentsOf(books: Books): Overpayment[] {
  const { order, refunds, record } = books;
  const acknowledged = (order.moneyActions ?? []).flatMap(({ causes = [] }) => causes);
  const ofCalls = refunds.flatMap((own) => {
    const sent = refundUnder(own.key, record?.view);
    if (sent === undefined || !isLive(sent)) return [];
    return lateCall(books, own, sent) ?? refundInFlight(books, own, sent) ?? [];
  });
  return [...ofCalls, ...lateCompensation(books), ...moreThanCharge(books)].flatMap(
    ({ knownMs, ...sign }) =>
      predatesAccount(order, knownMs) || acknowledged.some((seen) => includes(seen, sign))
        ? []
        : sign,
  );
}

const includes = (seen: Overpayment, { cause, payments }: Overpayment): boolean =>
  seen.cause === cause && payments.every((id) => seen.payments.includes(id));

const knownMsOf = ({ record }: Books, { id, createdAt }: ReportedRefund): number =>
  seenAtMs(record, id) ?? Date.parse(createdAt);

/** An operator pays a stuck $10 in another way, or withdraws it. Its timed-out call then refunds $10 all the same. */
function lateCall(books: Books, own: OwnRefund, sent: ReportedRefund): Sign | undefined {
  const terms = termsOf(own.resolve);
  const { paidBy, paidOutside } = terms ?? {};
  const paid = paidBy ? totalOf(paidBy.refunds) + paidBy.outside : paidOutside ? own.amount : 0;
  const settled = (books.order.settledRefunds ?? []).filter(({ refundId }) => refundId === own.id);
  const isFailureWithdrawn = (books.order.moneyActions ?? []).some(
    ({ action, refundId }) => action === 'withdraw' && refundId === own.id,
  );
  const wasKnown = terms !== undefined && sameIn(terms.view, sent) !== undefined;
  const amount =
    own.isWithdrawn || isFailureWithdrawn ? own.amount : (wasKnown ? 0 : paid) + totalOf(settled);
  // The view may be older than the rejection of the call.
  if (amount === 0 || books.money.matched.get(own.id)?.status === 'failed') return undefined;
  const knownMs = knownMsOf(books, sent);
  return { cause: 'late-call', refundId: own.id, payments: [sent.id], amount, knownMs };
}

/** The same for a cancelled order's $45. */
function lateCompensation(books: Books): Sign[] {
  return lateCompensations(resolveOf(paymentStepOf(books.order)), books.record)
    .filter(isLive)
    .map((sent) => ({
      cause: 'late-call',
      payments: [sent.id],
      amount: sent.amount,
      knownMs: knownMsOf(books, sent),
    }));
}

/**
 * A call of $10 is in flight, and someone refunds $10 in the dashboard. The guard would have stopped the call a moment
 * earlier. A dashboard refund after the call's own looks like goodwill.
 */
function refundInFlight(books: Books, own: OwnRefund, sent: ReportedRefund): Sign | undefined {
  const heldParts = partsOfDues(books.money.dues);
  // A provider may give its times in whole seconds.
  const isEarlier = (one: ReportedRefund): boolean =>
    (Date.parse(one.createdAt) - Date.parse(sent.createdAt) ||
      knownMsOf(books, one) - knownMsOf(books, sent)) < 0;
  const others = dashboardRefundsFor(own, books.record)
    .filter((one) => isLive(one) && isEarlier(one))
    .map((one) => ({
      ...one,
      amount: books.unused(one) - totalOf(heldParts.filter(({ id }) => id === one.id)),
    }))
    .filter(({ amount }) => amount > 0);
  if (others.length === 0) return undefined;
  return {
    cause: 'refund-in-flight',
    refundId: own.id,
    payments: [sent, ...others].map(({ id }) => id),
    amount: Math.min(own.amount, totalOf(others)),
    knownMs: Math.max(...[sent, ...others].map((one) => knownMsOf(books, one))),
  };
}

/** Of $30, an operator pays $15 outside, and the provider then returns all $30. The provider cannot cap that sum. */
function moreThanCharge(books: Books): Sign[] {
  const { record, outside } = books;
  if (!record?.view.amountCharged || outside.length === 0) return [];
  const { amountCharged, dispute } = record.view;
  const refunds = providerRefundsOf(record).filter(isLive);
  const disputes = dispute && amountDisputed(dispute) > 0 ? [dispute] : [];
  const amount = totalOf([...refunds, ...disputes, ...outside]) - amountCharged;
  if (amount <= 0) return [];
  const knownMs = Math.max(
    ...refunds.map((one) => knownMsOf(books, one)),
    ...disputes.map((one) => seenAtMs(record, factOfStatus(one)) ?? -Infinity),
    ...outside.map(({ at }) => Date.parse(at)),
  );
  const payments = [...refunds, ...disputes].map(({ id }) => id);
  return [{ cause: 'more-than-charge', payments, amount, knownMs }];
}
