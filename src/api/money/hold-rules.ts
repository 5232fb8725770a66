/** How retries, resolves and withdrawals treat a hold. The routes of orders and of refunds share this. */
import { termsFor, termsWith } from '../../domain/account/index.ts';
import type { Hold } from '../../domain/account/index.ts';
import type { LockedCall, Placement, Resolver } from '../../money/operators/holds.ts';
import type { Orders } from '../../orders/bind-orders.ts';
import type { Refunds } from '../../orders/bind-refunds.ts';
import type { MoneyCall } from '../../orders/store/held-calls.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import { isRepeat } from '../../saga/internal/index.ts';
import { succeedsInTime } from '../../saga/internal/temporal.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import type { RouteContext } from '../routes/context.ts';
import { amountPaidOutside } from './resolve-rules.ts';
import type { Outside } from './resolve-rules.ts';

/** An operator's request about a stuck call that returns money. */
export interface CallRequest {
  readonly order: OrderRow;
  readonly call: MoneyCall;
  readonly by: Resolver;
  readonly liftHold: boolean;
  /** The route's problem for a call that is not stuck. */
  readonly notStuck: () => Problem;
}

export interface MoneyResolve extends Pick<Outside, 'amount'> {
  readonly paidOutside: boolean;
  readonly inAdditionTo?: readonly string[] | undefined;
}

/** The 409 for an action that a hold rules out. */
export function heldProblem({ notStuck }: CallRequest, { at }: Hold): Problem {
  const { type, fields } = notStuck();
  return new Problem(type, {
    detail: `A resolve has held this call since ${at}, and its operator may be refunding at the provider. Ask them first. Then send liftHold, with a retry, a withdrawal or paidOutside.`,
    fields,
  });
}

/** Lets a retry past the call's hold. @throws Problem unless the retry lifts it. */
export async function liftForRetry(
  { holds }: RouteContext,
  request: CallRequest,
  hold: Hold | undefined,
): Promise<void> {
  const { order, call, by, liftHold, notStuck } = request;
  if (hold === undefined) return;
  if (!liftHold) throw heldProblem(request, hold);
  if (!(await holds.lift(order, call, hold, by))) throw notStuck();
}

/**
 * Holds a call for a resolve. It takes effect at once if it is paid outside, or if the provider shows its money.
 *
 * @param isStale whether the read before a payment outside has failed.
 */
export async function holdForResolve(
  { holds, payments }: RouteContext,
  request: CallRequest,
  resolve: MoneyResolve,
  isStale: boolean,
): Promise<void> {
  const { order, call, by } = request;
  const hold = await holds.place(order, call, (locked) => {
    if (locked.hold?.terms) return { keep: locked.hold };
    return resolve.paidOutside
      ? outsidePlacement(request, resolve, locked, isStale)
      : waitingPlacement(request, resolve, locked);
  });
  if (hold.terms) await holds.end(order, call, hold);
  else await payments.readForHolds(order);
  if (!isOwn(by, hold) || hold.withdraws)
    throw hold.terms ? request.notStuck() : heldProblem(request, hold);
}

function waitingPlacement(
  { by, notStuck }: CallRequest,
  { inAdditionTo = [] }: MoneyResolve,
  { hold, debt }: LockedCall,
): Placement {
  if (debt === undefined) throw notStuck();
  if (hold && (!isOwn(by, hold) || hold.withdraws)) return { keep: hold };
  const named = namedField(hold, inAdditionTo);
  return hold ? { keep: { ...hold, ...named } } : { add: { ...by, ...named } };
}

function outsidePlacement(
  request: CallRequest,
  { amount, inAdditionTo = [] }: MoneyResolve,
  { order, hold, debt, dueOf }: LockedCall,
  isStale: boolean,
): Placement {
  const due = dueOf(isStale, inAdditionTo);
  if (debt === undefined || due === undefined) throw request.notStuck();
  const lifts = requireTakeover(request, hold);
  // The operator of a hold has been told what is due, and so has that of a compensation by the provider's balance.
  const isTold = (hold !== undefined && !lifts && !hold.withdraws) || debt.refundId === undefined;
  const ofRefund = debt.refundId === undefined ? undefined : due;
  amountPaidOutside(order, debt, { due: ofRefund, amount, isTold, isStale });
  const named = namedField(hold, inAdditionTo);
  const terms = termsWith(termsFor(order.payment, isStale, true), ofRefund, named.inAdditionTo);
  return { add: { ...request.by, ...named, terms }, lifts };
}

function namedField(hold: Hold | undefined, ids: readonly string[]): Pick<Hold, 'inAdditionTo'> {
  const inAdditionTo = [...new Set([...(hold?.inAdditionTo ?? []), ...ids])];
  return inAdditionTo.length > 0 ? { inAdditionTo } : {};
}

/**
 * A colleague may be refunding at the provider just then.
 *
 * @returns whether the hold is a colleague's. @throws Problem if so, unless the operator lifts it.
 */
export function requireTakeover(request: CallRequest, hold: Hold | undefined): boolean {
  if (hold === undefined || !isColleague(request.by, hold)) return false;
  if (!request.liftHold) throw heldProblem(request, hold);
  return true;
}

/** Two operators may share a token, and give their names. */
function isColleague(by: Resolver, other: Resolver): boolean {
  const areNamed = by.who !== by.operator && other.who !== other.operator;
  return by.operator !== other.operator || (areNamed && by.who !== other.who);
}

/** Whether a stored hold or resolve is this request, or an earlier copy of it. */
export const isOwn = (by: Resolver, stored: Resolver): boolean =>
  !isColleague(by, stored) &&
  isRepeat({ ...by, action: 'resolve' }, { ...stored, action: 'resolve', at: '' });

/** A row from a backup may not show yet that its call is stuck. */
export async function recallHistories(saga: Orders | Refunds, row: SagaRow): Promise<void> {
  if (row.status === 'needs_attention') return;
  await succeedsInTime(saga.storeHistoryFacts(row));
}
