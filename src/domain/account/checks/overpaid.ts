/** The signs that a customer may be paid twice. None of them changes an amount. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { paymentStepOf, resolveOf } from '../../payment-steps.ts';
import { refundUnder, sameIn } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import { lateCompensations } from '../allocation/outside-payments.ts';
import { amountIn } from '../facts/money-actions.ts';
import type { Overpayment } from '../facts/money-actions.ts';
import { predatesAccount } from '../facts/older-data.ts';
import { actionsOn, dashboardRefundsFor, settlementsOf } from '../facts/order-facts.ts';
import type { OwnRefund } from '../facts/order-facts.ts';
import { factOfStatus, seenAtMs } from '../facts/payment-record.ts';
import { termsOf } from '../facts/resolve-terms.ts';

interface Sign extends Overpayment {
  /** When the order learned the last fact of it. */
  readonly knownMs: number;
}

/** @returns those that are new since `accountSince`, and that no operator has acknowledged. */
export function overpaymentsOf(allocation: Allocation): Overpayment[] {
  const { order, refunds, record } = allocation;
  const acknowledged = (order.moneyActions ?? []).flatMap(({ causes = [] }) => causes);
  const ofCalls = refunds.flatMap((own) => {
    const sent = refundUnder(own.key, record?.view);
    if (sent === undefined || !isLive(sent)) return [];
    return lateCall(allocation, own, sent) ?? refundInFlight(allocation, own, sent) ?? [];
  });
  return [...ofCalls, ...lateCompensation(allocation), ...moreThanCharge(allocation)].flatMap(
    ({ knownMs, ...sign }) =>
      predatesAccount(order, knownMs) || acknowledged.some((seen) => includes(seen, sign))
        ? []
        : sign,
  );
}

const includes = (seen: Overpayment, { cause, payments }: Overpayment): boolean =>
  seen.cause === cause && payments.every((id) => seen.payments.includes(id));

const knownMsOf = ({ record }: Allocation, { id, createdAt }: ReportedRefund): number =>
  seenAtMs(record, id) ?? Date.parse(createdAt);

/** An operator pays a stuck $10 in another way, or withdraws it. Its timed-out call then refunds $10 all the same. */
function lateCall(allocation: Allocation, own: OwnRefund, sent: ReportedRefund): Sign | undefined {
  const terms = termsOf(own.resolve);
  const { paidBy, paidOutside } = terms ?? {};
  const paid = paidBy ? totalOf(paidBy.refunds) + paidBy.outside : paidOutside ? own.amount : 0;
  const settled = settlementsOf(allocation.order, own.id);
  const isFailureWithdrawn = actionsOn(allocation.order, own.id).some(
    ({ action }) => action === 'withdraw',
  );
  const wasKnown = terms !== undefined && sameIn(terms.view, sent) !== undefined;
  const amount =
    own.isWithdrawn || isFailureWithdrawn ? own.amount : (wasKnown ? 0 : paid) + totalOf(settled);
  // The view may be older than the rejection of the call.
  if (amount === 0 || allocation.matched.get(own.id)?.status === 'failed') return undefined;
  const knownMs = knownMsOf(allocation, sent);
  return { cause: 'late-call', refundId: own.id, payments: [sent.id], amount, knownMs };
}

/** The same for a cancelled order's $45. */
function lateCompensation(allocation: Allocation): Sign[] {
  return lateCompensations(resolveOf(paymentStepOf(allocation.order)), allocation.record)
    .filter(isLive)
    .map((sent) => ({
      cause: 'late-call',
      payments: [sent.id],
      amount: sent.amount,
      knownMs: knownMsOf(allocation, sent),
    }));
}

/**
 * A call of $10 is in flight, and someone refunds $10 in the dashboard. The guard would have stopped the call a moment
 * earlier. A dashboard refund after the call's own looks like goodwill.
 */
function refundInFlight(
  allocation: Allocation,
  own: OwnRefund,
  sent: ReportedRefund,
): Sign | undefined {
  const { record, unused, heldParts } = allocation;
  // A provider may give its times in whole seconds, and one read may show both. Either may then have been first.
  const isEarlier = (one: ReportedRefund): boolean =>
    (Date.parse(one.createdAt) - Date.parse(sent.createdAt) ||
      knownMsOf(allocation, one) - knownMsOf(allocation, sent)) <= 0;
  const others = dashboardRefundsFor(own, record)
    .filter((one) => isLive(one) && isEarlier(one))
    .map((one) => ({ ...one, amount: (unused.get(one.id) ?? 0) - amountIn(heldParts, one.id) }))
    .filter(({ amount }) => amount > 0);
  if (others.length === 0) return undefined;
  return {
    cause: 'refund-in-flight',
    refundId: own.id,
    payments: [sent, ...others].map(({ id }) => id),
    amount: Math.min(own.amount, totalOf(others)),
    knownMs: Math.max(...[sent, ...others].map((one) => knownMsOf(allocation, one))),
  };
}

/** Of $30, an operator pays $15 outside, and the provider then returns all $30. The provider cannot cap that sum. */
function moreThanCharge(allocation: Allocation): Sign[] {
  const { record, reported, outside } = allocation;
  if (!record?.view.amountCharged || outside.length === 0) return [];
  const { amountCharged, dispute } = record.view;
  const refunds = reported.filter(isLive);
  const disputes = dispute && amountDisputed(dispute) > 0 ? [dispute] : [];
  const amount = totalOf([...refunds, ...disputes, ...outside]) - amountCharged;
  if (amount <= 0) return [];
  const knownMs = Math.max(
    ...refunds.map((one) => knownMsOf(allocation, one)),
    ...disputes.map((one) => seenAtMs(record, factOfStatus(one)) ?? -Infinity),
    ...outside.map(({ at }) => Date.parse(at)),
  );
  const payments = [...refunds, ...disputes].map(({ id }) => id);
  return [{ cause: 'more-than-charge', payments, amount, knownMs }];
}
