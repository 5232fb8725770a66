/** The debt of an order that is not confirmed: its whole payment. */
import type { StepRecord } from '../../../saga/model/index.ts';
import { amountDisputed } from '../../dispute.ts';
import { isKnownCharged, isOnlyAuthorized, paymentStepOf, resolveOf } from '../../payment-steps.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import { balanceAt } from '../allocation/balance.ts';
import { dueOfResolve } from '../allocation/held-resolves.ts';
import type { Money } from '../allocation/order-money.ts';
import { lateCompensations } from '../allocation/outside-payments.ts';
import { amountCapturedOf } from '../facts/order-facts.ts';
import { isPaidOutside } from '../facts/resolve-terms.ts';
import { actionsOf, paymentsOf } from './debt.ts';
import type { Debt, Next } from './debt.ts';
import {
  nothingLeft,
  takenOn,
  WAIT_FOR_CALL,
  WAIT_FOR_PROVIDER,
  whileHeld,
} from './instructions.ts';
import type { Drawing, Instruction } from './instructions.ts';

type State = Drawing<Omit<Debt, 'amount' | 'paidBy'>>;

/** @returns undefined unless the compensation has needed an operator, or its money has come back. */
export function debtOfPayment(
  allocation: Allocation,
  money: Money,
  budget: number,
): Drawing<Debt> | undefined {
  const { order, record } = allocation;
  const step = paymentStepOf(order);
  if (step === undefined || order.status === 'confirmed') return undefined;
  const { compensation, settlements } = allocation.covers;
  const covers = [
    ...(compensation ? [compensation] : []),
    ...settlements.filter(({ resolve }) => !(resolve && 'refundId' in resolve)),
  ];
  const isStuck = step.compensationState === 'stuck';
  if (!isStuck && !resolveOf(step) && covers.length === 0 && money.amountKept === 0)
    return undefined;
  const amount = amountCapturedOf(order, record) ?? order.input.amountMinor;
  const paidBy = paymentsOf(
    { kind: 'refund', amount: money.amountRefunded },
    { kind: 'dispute', amount: amountDisputed(money.dispute) },
    ...covers.map(
      ({ resolve, byOperator }) =>
        ({ kind: isPaidOutside(resolve) ? 'outside' : 'word', amount: byOperator }) as const,
    ),
  );
  return { amount, paidBy, ...stateOf(step) };

  function stateOf(payment: StepRecord): State {
    if (isStuck) return whileStuck(allocation, payment);
    if (money.amountKept > 0) return whileKept(allocation, money);
    return { state: 'closed', left: 0, ...afterEnd(payment), actions: [] };
  }

  function afterEnd({ outcomeUnknown }: StepRecord): Instruction {
    // It becomes `money-kept` once the other compensations have ended.
    if (order.status !== 'cancelled' && money.owed > 0) return { next: WAIT_FOR_CALL };
    const isKnown =
      isKnownCharged(order.steps ?? []) ||
      Boolean(record?.view.amountCharged) ||
      ['voided', 'declined'].includes(record?.view.state ?? '');
    if (compensation && !isKnown) {
      const doubt = order.partialCapture ? 'capture' : 'charge';
      // The budget has nothing of a charge that is not known.
      return {
        next: takenOn(allocation, amount, { ...compensation, byOperator: amount }, doubt).next,
      };
    }
    const last = covers.findLast(({ byOperator }) => byOperator > 0);
    const doubt = last === compensation && outcomeUnknown ? 'call' : undefined;
    const promise = last && takenOn(allocation, budget, last, doubt);
    if (promise && promise.next.do !== 'nothing') return promise;
    if (allocation.refunds.some(isLive)) return { next: { do: 'nothing', because: 'replaced' } };
    return { next: money.amountPending > 0 ? WAIT_FOR_PROVIDER : nothingLeft(allocation) };
  }
}

function whileStuck(allocation: Allocation, step: StepRecord): State {
  const { order, record, reported, others, isDisputed } = allocation;
  const { hold, partialCapture } = order;
  const view = record?.view ?? null;
  // Without a view, a payment whose call got no response may be charged.
  const mayBeCharged = view !== null || !isOnlyAuthorized(order.steps ?? []);
  const left = mayBeCharged ? balanceAt(order, { view, paidOutside: true }) : 0;
  if (resolveOf(step) || hold?.terms)
    return { state: 'open', left, next: WAIT_FOR_CALL, actions: [] };

  const isPending = reported.some(({ status }) => status === 'pending');
  const canPayOutside = left > 0 && !isPending && !partialCapture;
  return {
    state: hold ? 'held' : 'stuck',
    left: partialCapture?.amountCharged ?? left,
    next: nextOf(),
    actions: actionsOf({ retry: true, resolve: !hold, 'pay-outside': canPayOutside }),
    ...(canPayOutside && { amountDue: left }),
  };

  function nextOf(): Next {
    const due = hold && dueOfResolve(allocation, undefined, { isStale: hold.paymentUnread });
    if (hold && due)
      return whileHeld(allocation, hold, { ...due, ...(isPending && { isPending }) });
    if (partialCapture) {
      const amount = partialCapture.amountCharged;
      return { do: 'pay', amount, way: 'dashboard', checkFirst: [], doubt: 'capture' };
    }
    if (isPending) return WAIT_FOR_PROVIDER;
    if (isDisputed && left === 0) return nothingLeft(allocation);
    if (isDisputed) return { do: 'pay', amount: left, way: 'outside', checkFirst: [] };
    // A compensation never sends a second refund after its own has failed.
    const about = others.filter((one) => one.isCompensation && !isLive(one));
    return about.length > 0 && left > 0
      ? { do: 'decide', about: about.map(({ id }) => id), checkFirst: [] }
      : { do: 'retry', checkFirst: [] };
  }
}

/** A new refund is no use during a dispute, or if the last one has failed too. */
function whileKept({ refunds, record, covers }: Allocation, money: Money): State {
  const { amountKept: left, refundable } = money;
  const last = refunds.findLast(({ isWithdrawn }) => !isWithdrawn);
  const canRefund = refundable > 0;
  const way = canRefund && (last === undefined || isLive(last)) ? 'refund' : 'outside';
  // An operator took on $45 outside, and the call's own $45 then showed and failed. They may have left it to that.
  const mayBePaid =
    lateCompensations(covers.compensation?.resolve, record).some((one) => !isLive(one)) &&
    money.amountSettled === 0 &&
    last === undefined;
  return {
    state: 'kept',
    left,
    next: mayBePaid
      ? { do: 'decide', about: [], checkFirst: [] }
      : { do: 'pay', amount: way === 'refund' ? refundable : left, way, checkFirst: [] },
    actions: actionsOf({ refund: canRefund, resolve: true, 'pay-outside': true }),
    amountDue: left,
  };
}
