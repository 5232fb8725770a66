/**
 * Lists an order's debts. Their instructions share one budget, so that together they never return more than the charge.
 * It starts as the balance, less what is due of holds. Of $45, a dashboard refund of $30 and a hold of $10 leave $5, so
 * a stuck $10 is not retried.
 */
import { totalOf } from '../../money.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import type { Money } from '../allocation/order-money.ts';
import { actionsOn, isEnded } from '../facts/order-facts.ts';
import type { OrderFacts, OwnRefund } from '../facts/order-facts.ts';
import type { Debt } from './debt.ts';
import { debtOfFailed } from './failed-debts.ts';
import type { FailedRefund } from './failed-refunds.ts';
import type { Drawing } from './instructions.ts';
import { withNamedRefunds } from './named-refunds.ts';
import { debtOfPayment } from './payment-debt.ts';
import { debtOfRefund } from './refund-debts.ts';

/** The order in which debts take from the budget. Within a turn, the oldest comes first. */
const TURNS = [
  'payment',
  'promise',
  'call on its way',
  'retry',
  'stopped retry',
  'failure',
] as const;

interface Claim {
  readonly turn: (typeof TURNS)[number];
  /** @param budget what the earlier claims have left. */
  readonly debtWith: (budget: number) => Drawing<Debt> | undefined;
}

export function debtsOf(
  allocation: Allocation,
  money: Money,
  failedRefunds: readonly FailedRefund[],
): Debt[] {
  const { order, refunds, balance, dues } = allocation;
  const claims: Claim[] = [
    { turn: 'payment', debtWith: (budget) => debtOfPayment(allocation, money, budget) },
    ...refunds
      .filter((own) => isListed(order, own))
      .map((own): Claim => ({
        turn: turnOf(allocation, own),
        debtWith: (budget) => debtOfRefund(allocation, money, own, budget),
      })),
    // A cancelled order's failed refund is a part of its payment's debt.
    ...(order.status === 'confirmed' ? failedRefunds : []).map((one): Claim => ({
      turn: 'failure',
      debtWith: (budget) => debtOfFailed(allocation, one, budget),
    })),
  ];
  const debts = new Map<Claim, Debt>();
  let budget = balance.current - totalOf([...dues.values()]);
  for (const claim of TURNS.flatMap((turn) => claims.filter((one) => one.turn === turn))) {
    const drawing = claim.debtWith(Math.max(0, budget));
    if (drawing === undefined) continue;
    const { draws = 0, ...debt } = drawing;
    debts.set(claim, withNamedRefunds(allocation, debt));
    budget -= draws;
  }
  return claims.flatMap((claim) => debts.get(claim) ?? []);
}

function isListed(order: OrderFacts, own: OwnRefund): boolean {
  const { id, amount, state, resolve, isWithdrawn = false } = own;
  const hasOperator =
    resolve !== undefined ||
    state === 'resolved' ||
    state === 'unknown' ||
    actionsOn(order, id).length > 0;
  return isWithdrawn || (amount > 0 && isLive(own) && (!isEnded(own) || hasOperator));
}

function turnOf({ stoppedBy }: Allocation, own: OwnRefund): Claim['turn'] {
  if (own.state !== 'stuck') return isEnded(own) ? 'promise' : 'call on its way';
  return stoppedBy.get(own.id)?.length ? 'stopped retry' : 'retry';
}
