/** How retries and resolves treat a hold. The routes of orders and of refunds share this. */
import type { Hold } from '../../domain/account/index.ts';
import type { Orders } from '../../orders/bind-orders.ts';
import type { Refunds } from '../../orders/bind-refunds.ts';
import type { HeldResolves, Resolver } from '../../orders/mirror/held-resolves.ts';
import type { MoneyCall } from '../../orders/store/held-calls.ts';
import { Problem } from '../../platform/http/problem.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import { isRepeat } from '../../saga/internal/index.ts';
import { succeedsInTime } from '../../saga/internal/temporal.ts';

/** The 409 for an action that a hold rules out. @param notStuck the route's problem for a call that is not stuck. */
export const heldProblem = ({ type, fields }: Problem, { at }: Hold): Problem =>
  new Problem(type, {
    detail: `A resolve has held this call since ${at}, and its operator may be refunding at the provider. Ask them first. Then send liftHold, with a retry or with paidOutside.`,
    fields,
  });

/** Lets a retry past the call's hold. @throws Problem unless the retry lifts it. */
export async function liftForRetry(
  holds: HeldResolves,
  call: MoneyCall,
  hold: Hold | undefined,
  retry: {
    readonly operator: string;
    readonly liftHold: boolean | undefined;
    readonly notStuck: () => Problem;
  },
): Promise<void> {
  if (hold === undefined) return;
  if (!retry.liftHold) throw heldProblem(retry.notStuck(), hold);
  if (!(await holds.lift(call, retry.operator))) throw retry.notStuck();
}

/** A colleague may be refunding at the provider just then. @throws Problem unless the hold is the operator's own, or they lift it. */
export function requireTakeover(
  hold: Hold,
  by: Resolver,
  liftHold: boolean,
  notStuck: () => Problem,
): void {
  const areNamed = by.who !== by.operator && hold.who !== hold.operator;
  const isColleagues = by.operator !== hold.operator || (areNamed && by.who !== hold.who);
  if (isColleagues && !liftHold) throw heldProblem(notStuck(), hold);
}

export const isOwnHold = (by: Resolver, hold: Hold): boolean =>
  isRepeat({ ...by, action: 'resolve' }, { ...hold, action: 'resolve' });

/** A row from a backup may not show yet that its call is stuck. */
export async function recallHistories(saga: Orders | Refunds, row: SagaRow): Promise<void> {
  if (row.status === 'needs_attention') return;
  await succeedsInTime(saga.storeHistoryFacts(row));
}
