/** The debt of an own refund that has not failed, or was withdrawn. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import { dueOfResolve } from '../allocation/held-resolves.ts';
import type { Money } from '../allocation/order-money.ts';
import { linkedIdsOf } from '../allocation/resolve-covers.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import { amountIn } from '../facts/money-actions.ts';
import { dashboardRefundsFor } from '../facts/order-facts.ts';
import type { OwnRefund } from '../facts/order-facts.ts';
import { actionsOf, doubtField, paymentsOf } from './debt.ts';
import type { Debt, Next } from './debt.ts';
import {
  laterRefunds,
  nothingLeft,
  paymentsIn,
  takenOn,
  WAIT_FOR_CALL,
  WAIT_FOR_PROVIDER,
  WAIT_FOR_READ,
  whileHeld,
} from './instructions.ts';
import type { Drawing, Instruction } from './instructions.ts';

export function debtOfRefund(
  allocation: Allocation,
  money: Money,
  own: OwnRefund,
  budget: number,
): Drawing<Debt> {
  const { id: refundId, amount, state, resolve, hold } = own;
  const cover = allocation.covers.refunds.get(refundId);
  const closed = { refundId, state: 'closed', amount, left: 0, actions: [] } as const;
  if (own.isWithdrawn) {
    const doubt = doubtField(own.isInDoubt ? 'call' : undefined);
    return { ...closed, paidBy: [], next: { do: 'nothing', because: 'withdrawn', ...doubt } };
  }
  if (cover)
    return {
      ...closed,
      paidBy: paymentsIn(cover),
      ...afterResolve(allocation, own, cover, budget),
    };
  if (state === 'done' || own.status === 'succeeded')
    return { ...closed, paidBy: [{ kind: 'refund', amount }], next: PAID };
  if (state === 'stuck' && !resolve && !hold?.terms)
    return stuckDebt(allocation, money, own, budget);

  const sent = refundUnder(own.key, allocation.record?.view);
  const draws = sent || resolve || hold ? 0 : amount;
  const next = own.isWaiting || sent?.status === 'pending' ? WAIT_FOR_PROVIDER : WAIT_FOR_CALL;
  return { refundId, state: 'open', amount, paidBy: [], left: amount, next, actions: [], draws };
}

const PAID: Next = { do: 'nothing', because: 'paid' };

function afterResolve(
  allocation: Allocation,
  own: OwnRefund,
  cover: Cover,
  budget: number,
): Instruction {
  const { linked, parts = [], dispute, byOperator } = cover;
  const isPending = [...parts, linked].some((one) => one?.status === 'pending');
  // The mirror is about to mark it as failed.
  if (dispute === 'won' || (linked && !isLive(linked))) return { next: WAIT_FOR_READ };
  if (byOperator > 0 && !linked) {
    const doubt = own.isInDoubt || own.state === 'unknown' ? 'call' : undefined;
    return takenOn(allocation, budget, cover, doubt, rivalsOf(allocation, own));
  }
  if (isPending) return { next: WAIT_FOR_PROVIDER };
  if (dispute === 'stands') {
    const rest = { ...cover, byOperator: beyondDispute(allocation, cover) };
    return takenOn(allocation, budget, rest, undefined, rivalsOf(allocation, own));
  }
  return { next: linked ? PAID : nothingLeft(allocation) };
}

/** The refunds that may have paid what an operator has taken on, such as $6 and $4 in the dashboard for $10. */
function rivalsOf(allocation: Allocation, own: OwnRefund): string[] {
  const { record, unused, heldParts, finalCovers } = allocation;
  const linked = linkedIdsOf(finalCovers);
  const atProvider = dashboardRefundsFor(own, record)
    .filter(isLive)
    .map(({ id }) => id)
    .filter((id) => !linked.includes(id) && (unused.get(id) ?? 0) > amountIn(heldParts, id));
  return [...laterRefunds(allocation, own.createdAt), ...atProvider];
}

/** A resolve of $10 on an operator's word follows a dispute as a whole. If that is of $3, its operator pays the other $7. */
function beyondDispute({ covers, dispute }: Allocation, cover: Cover): number {
  const all = [...covers.refunds.values()];
  const counted = all
    .slice(0, all.indexOf(cover) + 1)
    .reduce((sum, { disputed = 0 }) => sum + disputed, 0);
  return cover.parts
    ? 0
    : Math.min(cover.disputed ?? 0, Math.max(0, counted - amountDisputed(dispute)));
}

function stuckDebt(
  allocation: Allocation,
  money: Money,
  own: OwnRefund,
  budget: number,
): Drawing<Debt> {
  const { record, dues, dispute, isDisputed } = allocation;
  const { id: refundId, amount, hold } = own;
  const held = dues.get(refundId);
  const due = held ?? dueOfResolve(allocation, refundId) ?? { amount, isPaid: false };
  const sent = refundUnder(own.key, record?.view);
  const isSent = sent ? isLive(sent) : own.isWaiting === true;
  const ids = (allocation.stoppedBy.get(refundId) ?? []).map(({ id }) => id);
  const dueInAddition =
    ids.length > 0 ? dueOfResolve(allocation, refundId, { inAdditionTo: ids }) : undefined;
  const amountSoFar = returnedSoFar(allocation, money);
  // A retry sends the whole refund or nothing. With $40 of $45 refunded, a stuck $10 does not fit.
  const canRetry =
    isSent || sent !== undefined || (!isDisputed && amount <= budget + (held?.amount ?? 0));
  const paidBy = paymentsOf(
    { kind: 'refund', ...(sent && { id: sent.id }), amount: isSent ? amount : 0 },
    ...(held?.paidBy?.refunds ?? []).map((part) => ({ kind: 'refund', ...part }) as const),
    { kind: 'dispute', amount: held?.paidBy?.disputed ?? 0 },
  );
  const checkFirst = laterRefunds(allocation, own.createdAt);
  const next = nextOf();
  return {
    refundId,
    state: hold ? 'held' : 'stuck',
    amount,
    paidBy,
    left: Math.max(0, amount - totalOf(paidBy)),
    next,
    draws: next.do === 'retry' && !isSent ? amount : 0,
    actions: actionsOf({
      retry: canRetry,
      resolve: !hold,
      'pay-outside': Boolean(due.amountOutside ?? dueInAddition?.amountOutside),
      withdraw: !isSent && !hold?.withdraws,
    }),
    ...(due.amountOutside !== undefined && { amountDue: due.amountOutside }),
    ...(ids.length > 0 && {
      stop: {
        refunds: ids,
        amountSoFar,
        amountInAll: amountSoFar + amount,
        amountDue: dueInAddition?.amount ?? 0,
      },
    }),
  };

  function nextOf(): Next {
    if (isSent && sent?.status !== 'succeeded') return WAIT_FOR_PROVIDER;
    if (hold?.withdraws) return WAIT_FOR_READ;
    if (hold) return inTurn(allocation, own, whileHeld(allocation, hold, due, checkFirst));
    if (isSent) return { do: 'retry', checkFirst: [] };
    if (isDisputed && budget === 0) return { do: 'nothing', because: 'disputed' };
    if (ids.length === 0 && canRetry) return { do: 'retry', checkFirst };
    return { do: 'decide', about: isDisputed && dispute ? [...ids, dispute.id] : ids, checkFirst };
  }
}

const returnedSoFar = (
  { reported }: Allocation,
  { amountRefunded, amountSettled }: Money,
): number =>
  amountRefunded + amountSettled + totalOf(reported.filter(({ status }) => status === 'pending'));

/** A dashboard refund counts for the oldest hold that lacks money, whoever makes it. So the other holds wait. */
function inTurn({ refunds, dues }: Allocation, own: OwnRefund, next: Next): Next {
  if (next.do !== 'pay' || next.way !== 'dashboard') return next;
  const [firstId] = [...dues].find(([, { amount }]) => amount > 0) ?? [];
  const older = refunds.find(({ id }) => id === firstId && id !== own.id)?.hold;
  return older ? { do: 'wait', because: 'hold', who: older.who } : next;
}
