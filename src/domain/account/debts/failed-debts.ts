/** The debt of a refund that has failed. */
import { totalOf } from '../../money.ts';
import type { Allocation } from '../allocation/allocate.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import { actionsOn, settlementsOf } from '../facts/order-facts.ts';
import { termsOf } from '../facts/resolve-terms.ts';
import { actionsOf, doubtField, paymentsOf, takerOf } from './debt.ts';
import type { Debt, Next } from './debt.ts';
import type { FailedRefund } from './failed-refunds.ts';
import { laterRefunds, paymentsIn } from './instructions.ts';
import type { Drawing } from './instructions.ts';

export function debtOfFailed(
  allocation: Allocation,
  failed: FailedRefund,
  budget: number,
): Drawing<Debt> {
  const { refund, refundId, left, lacking, disputed, replacedBy, questions } = failed;
  const { order, covers, isDisputed } = allocation;
  const cover = covers.refunds.get(refund.id);
  const settled = settlementsOf(order, refundId);
  const paidBy = paymentsOf(
    ...(cover ? paymentsIn(cover).filter(({ kind }) => kind !== 'dispute') : []),
    { kind: 'dispute', amount: disputed },
    ...replacedBy.map((part) => ({ kind: 'refund', ...part }) as const),
    { kind: 'outside', amount: totalOf(settled) },
  );
  const debt = { refundId, amount: refund.amount, paidBy, left };
  if (left === 0) return { ...debt, state: 'closed', next: afterPayment(), actions: [] };

  const about = questions.map(({ id }) => id);
  const answered = actionsOn(order, refundId).flatMap(({ inAdditionTo = [] }) => inAdditionTo);
  const checkFirst = laterRefunds(allocation, new Date(refund.createdAt)).filter(
    (id) => ![...about, ...answered, ...replacedBy.map((part) => part.id)].includes(id),
  );
  const isClear = about.length === 0 && !mayBePaid(cover);
  return {
    ...debt,
    state: 'failed',
    lacking,
    draws: isClear ? left : 0,
    next:
      isClear && left <= budget
        ? { do: 'pay', amount: left, way: isDisputed ? 'outside' : 'refund', checkFirst }
        : { do: 'decide', about, checkFirst },
    actions: actionsOf({
      refund: !isDisputed && about.length === 0,
      'pay-outside': about.length === 0,
      decide: about.length > 0,
      withdraw: true,
    }),
    ...(about.length === 0 && { amountDue: left }),
  };

  function afterPayment(): Next {
    const last = settled.at(-1);
    if (last) {
      return {
        do: 'taken-on',
        amount: last.amount,
        way: 'outside',
        checkFirst: questions.filter(({ amount }) => amount > 0).map(({ id }) => id),
        ...doubtField(termsOf(last)?.isStale && 'read'),
        ...takerOf(last),
      };
    }
    if (failed.isWithdrawn) return { do: 'nothing', because: 'withdrawn' };
    const isTaken = disputed > 0 || (isDisputed && totalOf(paidBy) < refund.amount);
    return { do: 'nothing', because: isTaken ? 'disputed' : 'replaced' };
  }
}

/**
 * Whether the operator of an earlier resolve may have paid money that the order does not count. They took on $10 outside,
 * and the call's own $10 then showed and failed. Or they were told to pay the $7 that a dispute of $3 had left.
 */
function mayBePaid(cover: Cover | undefined): boolean {
  const terms = termsOf(cover?.resolve);
  if (cover === undefined || terms === undefined || cover.byOperator > 0) return false;
  if (terms.paidOutside) return true;
  const disputed = terms.view?.dispute?.amount ?? Infinity;
  return !terms.paidBy && cover.dispute === 'won' && disputed < (terms.view?.amountCharged ?? 0);
}
