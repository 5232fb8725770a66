/** The debt of an own refund that has not failed. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { refundsThatStop } from '../allocation/allocate.ts';
import { dueOfResolve } from '../allocation/held-resolves.ts';
import type { Due } from '../allocation/held-resolves.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import type { OwnRefund } from '../facts/order-facts.ts';
import { actionsOf, paymentsOf } from './debt.ts';
import type { Debt, Next } from './debt.ts';
import {
  draw,
  laterRefunds,
  nothingLeft,
  paymentsIn,
  takenOn,
  WAIT_FOR_CALL,
  WAIT_FOR_PROVIDER,
  WAIT_FOR_READ,
  whileHeld,
} from './instructions.ts';
import type { Books } from './instructions.ts';

export function debtOfRefund(books: Books, own: OwnRefund): Debt {
  const { id: refundId, amount, state, resolve, hold } = own;
  const cover = books.money.covers.refunds.get(refundId);
  const closed = { refundId, state: 'closed', amount, left: 0, actions: [] } as const;
  if (cover) return { ...closed, paidBy: paymentsIn(cover), next: afterResolve(books, own, cover) };
  if (state === 'done' || own.status === 'succeeded')
    return { ...closed, paidBy: [{ kind: 'refund', amount }], next: PAID };
  if (state === 'stuck' && !resolve && !hold?.terms) return stuckDebt(books, own);

  const sent = refundUnder(own.key, books.record?.view);
  if (!sent && !resolve && !hold) draw(books, amount);
  const next = own.isWaiting || sent?.status === 'pending' ? WAIT_FOR_PROVIDER : WAIT_FOR_CALL;
  return { refundId, state: 'open', amount, paidBy: [], left: amount, next, actions: [] };
}

const PAID: Next = { do: 'nothing', because: 'paid' };

function afterResolve(books: Books, own: OwnRefund, cover: Cover): Next {
  const { linked, parts = [], dispute, byOperator } = cover;
  const isPending = [...parts, linked].some((one) => one?.status === 'pending');
  // The mirror is about to mark it as failed.
  if (dispute === 'won' || (linked && !isLive(linked))) return WAIT_FOR_READ;
  if (byOperator > 0 && !linked) {
    const doubt = own.isInDoubt || own.state === 'unknown' ? 'call' : undefined;
    return takenOn(books, cover, doubt, laterRefunds(books, own.createdAt));
  }
  if (isPending) return WAIT_FOR_PROVIDER;
  if (dispute === 'stands') {
    const rest = { ...cover, byOperator: beyondDispute(books, cover) };
    return takenOn(books, rest, undefined, laterRefunds(books, own.createdAt));
  }
  return linked ? PAID : nothingLeft(books);
}

/** A resolve of $10 on an operator's word follows a dispute as a whole. If that is of $3, its operator pays the other $7. */
function beyondDispute({ money }: Books, cover: Cover): number {
  const all = [...money.covers.refunds.values()];
  const counted = all
    .slice(0, all.indexOf(cover) + 1)
    .reduce((sum, { disputed = 0 }) => sum + disputed, 0);
  return cover.parts
    ? 0
    : Math.min(cover.disputed ?? 0, Math.max(0, counted - amountDisputed(money.dispute)));
}

function stuckDebt(books: Books, own: OwnRefund): Debt {
  const { order, refunds, record, money, unused, isDisputed } = books;
  const { id: refundId, amount, hold } = own;
  const dueWith = (inAdditionTo?: readonly string[]): Due | undefined =>
    dueOfResolve(order, refunds, record, refundId, inAdditionTo);
  const due = dueWith() ?? { amount, isPaid: false };
  const held = money.dues.get(refundId);
  const sent = refundUnder(own.key, record?.view);
  const isSent = sent ? isLive(sent) : own.isWaiting === true;
  const stoppedBy = refundsThatStop(own, record, unused);
  const ids = stoppedBy.map(({ id }) => id);
  // A retry sends the whole refund or nothing. With $40 of $45 refunded, a stuck $10 does not fit.
  const canRetry =
    isSent || sent !== undefined || (!isDisputed && amount <= books.budget + (held?.amount ?? 0));
  const canPayOutside = due.amount > 0 && !due.isPending;
  const paidBy = paymentsOf(
    { kind: 'refund', ...(sent && { id: sent.id }), amount: isSent ? amount : 0 },
    ...(held?.paidBy?.refunds ?? []).map((part) => ({ kind: 'refund', ...part }) as const),
    { kind: 'dispute', amount: held?.paidBy?.disputed ?? 0 },
  );
  const checkFirst = laterRefunds(books, own.createdAt);
  return {
    refundId,
    state: hold ? 'held' : 'stuck',
    amount,
    paidBy,
    left: Math.max(0, amount - totalOf(paidBy)),
    next: nextOf(),
    actions: actionsOf({
      retry: canRetry,
      resolve: !hold,
      'pay-outside': canPayOutside,
      withdraw: !isSent && !hold?.withdraws,
    }),
    ...(canPayOutside && { amountDue: due.amount }),
    ...(ids.length > 0 && {
      stop: {
        refunds: ids,
        amountInAll: stoppedBy.reduce((sum, one) => sum + unused(one), amount),
        amountDue: dueWith(ids)?.amount ?? 0,
      },
    }),
  };

  function nextOf(): Next {
    if (isSent && sent?.status !== 'succeeded') return WAIT_FOR_PROVIDER;
    if (hold?.withdraws) return WAIT_FOR_READ;
    if (hold) return whileHeld(books, hold, due, checkFirst);
    if (isSent) return { do: 'retry', checkFirst: [] };
    if (isDisputed && books.budget === 0) return { do: 'nothing', because: 'disputed' };
    if (ids.length > 0 || !canRetry) {
      const dispute = isDisputed && money.dispute ? [money.dispute.id] : [];
      return { do: 'decide', about: [...ids, ...dispute], checkFirst };
    }
    draw(books, amount);
    return { do: 'retry', checkFirst };
  }
}
