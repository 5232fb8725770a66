/** For a dialog that was open while a colleague lifted its call's hold. */
import { actorOf } from '../../client/order.ts';
import type { MoneyAction } from '../../domain/account/index.ts';
import type { OrderDocument } from '../documents.ts';
import type { Call } from './calls.ts';

/** The lifts of a call's holds, oldest first. */
export const liftsOf = ({ debt }: Call, { moneyActions = [] }: OrderDocument): MoneyAction[] =>
  moneyActions.filter(
    ({ action, refundId }) => action === 'lift' && debt && refundId === debt.refundId,
  );

export function liftWords(lift: MoneyAction, { moneyActions = [] }: OrderDocument): string {
  const hold = moneyActions
    .slice(0, moneyActions.indexOf(lift))
    .findLast(({ action, refundId }) => action === 'hold' && refundId === lift.refundId);
  const whose = hold ? ` of ${actorOf(hold)}` : '';
  return `${actorOf(lift)} has lifted the hold${whose}: “${lift.why}”. ${hold?.who ?? 'Its operator'} must not pay what that hold asked for.`;
}
