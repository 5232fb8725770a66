/** The debt of an order that is not confirmed: its whole payment. */
import type { StepRecord } from '../../../saga/model/index.ts';
import { amountDisputed } from '../../dispute.ts';
import { isKnownCharged, isOnlyAuthorized, paymentStepOf, resolveOf } from '../../payment-steps.ts';
import { isLive } from '../../refund.ts';
import { balanceAt } from '../allocation/balance.ts';
import { dueOfCompensation } from '../allocation/held-resolves.ts';
import { lateCompensations } from '../allocation/outside-payments.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import { amountCapturedOf } from '../facts/order-facts.ts';
import { providerRefundsOf } from '../facts/payment-record.ts';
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
import type { Books } from './instructions.ts';

type State = Omit<Debt, 'amount' | 'paidBy'>;

/** @returns undefined unless the compensation has needed an operator, or its money has come back. */
export function debtOfPayment(books: Books): Debt | undefined {
  const { order, record, money } = books;
  const step = paymentStepOf(order);
  if (step === undefined || order.status === 'confirmed') return undefined;
  const { compensation, settlements } = money.covers;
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
    if (isStuck) return whileStuck(books, payment);
    if (money.amountKept > 0) return whileKept(books);
    const next = afterEnd(books, payment, covers, amount);
    return { state: 'closed', left: 0, next, actions: [] };
  }
}

function whileStuck(books: Books, step: StepRecord): State {
  const { order, record, money, isDisputed } = books;
  const { hold, partialCapture } = order;
  const view = record?.view ?? null;
  // Without a view, a payment whose call got no response may be charged.
  const mayBeCharged = view !== null || !isOnlyAuthorized(order.steps ?? []);
  const left = mayBeCharged ? balanceAt(order, { view, paidOutside: true }) : 0;
  if (resolveOf(step) || hold?.terms)
    return { state: 'open', left, next: WAIT_FOR_CALL, actions: [] };

  const refunds = providerRefundsOf(record);
  const isPending = refunds.some(({ status }) => status === 'pending');
  const canPayOutside = left > 0 && !isPending && !partialCapture;
  return {
    state: hold ? 'held' : 'stuck',
    left: partialCapture?.amountCharged ?? left,
    next: nextOf(),
    actions: actionsOf({ retry: true, resolve: !hold, 'pay-outside': canPayOutside }),
    ...(canPayOutside && { amountDue: left }),
  };

  function nextOf(): Next {
    if (hold) {
      const due = dueOfCompensation(order, record, hold.paymentUnread === true);
      return whileHeld(books, hold, { ...due, ...(isPending && { isPending }) });
    }
    if (partialCapture) {
      const amount = partialCapture.amountCharged;
      return { do: 'pay', amount, way: 'dashboard', checkFirst: [], doubt: 'capture' };
    }
    if (isPending) return WAIT_FOR_PROVIDER;
    if (isDisputed && left === 0) return nothingLeft(books);
    if (isDisputed) return { do: 'pay', amount: left, way: 'outside', checkFirst: [] };
    // A compensation never sends a second refund after its own has failed.
    const about = money.others.filter((one) => one.isCompensation && !isLive(one));
    return about.length > 0 && left > 0
      ? { do: 'decide', about: about.map(({ id }) => id), checkFirst: [] }
      : { do: 'retry', checkFirst: [] };
  }
}

/** A new refund is no use during a dispute, or if the last one has failed too. */
function whileKept({ money, refunds, record, isDisputed }: Books): State {
  const { amountKept: left, remainder } = money;
  const last = refunds.findLast(({ isWithdrawn }) => !isWithdrawn);
  const canRefund = !isDisputed && remainder > 0;
  const way = canRefund && (last === undefined || isLive(last)) ? 'refund' : 'outside';
  // An operator took on $45 outside, and the call's own $45 then showed and failed. They may have left it to that.
  const mayBePaid =
    lateCompensations(money.covers.compensation?.resolve, record).some((one) => !isLive(one)) &&
    money.amountSettled === 0 &&
    last === undefined;
  return {
    state: 'kept',
    left,
    next: mayBePaid
      ? { do: 'decide', about: [], checkFirst: [] }
      : { do: 'pay', amount: way === 'refund' ? remainder : left, way, checkFirst: [] },
    actions: actionsOf({ refund: canRefund, resolve: true, 'pay-outside': true }),
    amountDue: left,
  };
}

function afterEnd(books: Books, step: StepRecord, covers: readonly Cover[], amount: number): Next {
  const { order, record, money, refunds } = books;
  // It becomes `money-kept` once the other compensations have ended.
  if (order.status !== 'cancelled' && money.owed > 0) return WAIT_FOR_CALL;
  const { compensation } = money.covers;
  const isKnown =
    isKnownCharged(order.steps ?? []) ||
    Boolean(record?.view.amountCharged) ||
    ['voided', 'declined'].includes(record?.view.state ?? '');
  if (compensation && !isKnown) {
    const doubt = order.partialCapture ? 'capture' : 'charge';
    return takenOn({ ...books, budget: amount }, { ...compensation, byOperator: amount }, doubt);
  }
  const last = covers.findLast(({ byOperator }) => byOperator > 0);
  const doubt = last === compensation && step.outcomeUnknown ? 'call' : undefined;
  const next = last ? takenOn(books, last, doubt) : nothingLeft(books);
  if (next.do !== 'nothing') return next;
  if (refunds.some(isLive)) return { do: 'nothing', because: 'replaced' };
  return money.amountPending > 0 ? WAIT_FOR_PROVIDER : next;
}
