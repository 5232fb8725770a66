/** The operator of a hold was told to pay, so they must learn that it was lifted, whatever has come of the call. */
import type { OrderFacts } from '../../client/instructions.ts';
import { actorOf } from '../../client/order.ts';
import type { MoneyAction } from '../../domain/account/index.ts';
import type { OrderDocument } from '../documents.ts';
import { Time } from '../labels.tsx';
import type { Call } from './calls.ts';
import { subjectOf } from './money-entries.ts';

export function LiftNotices(facts: OrderFacts) {
  const { order } = facts;
  return (order.moneyActions ?? [])
    .filter(({ action }) => action === 'lift')
    .map((lift) => (
      <div key={lift.at} class="card instruction lift" role="alert">
        <h2>{subjectOf(lift, facts)}: a hold was lifted</h2>
        <p>
          <strong>{liftWords(lift, order)}</strong>
        </p>
        <p class="quiet">
          Lifted on <Time at={lift.at} />
        </p>
      </div>
    ));
}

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
