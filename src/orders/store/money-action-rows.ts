/** The SQL of the table `money_actions`. */
import type { MoneyAction } from '../../domain/account/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import type { Queryable } from '../../util/queryable.ts';

export type NewMoneyAction = Omit<MoneyAction, 'at'>;

/** The value of the column `money_actions`, for an order with the alias `o`. */
export const MONEY_ACTIONS_OF_ORDER = `(
  select jsonb_agg(jsonb_strip_nulls(details || jsonb_build_object(
    'action', action, 'refundId', refund_id, 'who', who, 'operator', operator, 'why', why, 'at', at)) order by action_id)
  from money_actions a where a.order_id = o.order_id)`;

export const moneyActionsIn = (row: Columns): MoneyAction[] =>
  ((row['money_actions'] ?? []) as MoneyAction[]).map((one) => ({
    ...one,
    at: new Date(one.at).toISOString(),
  }));

const ADD = `
  insert into money_actions (order_id, refund_id, action, who, operator, why, details) values ($1, $2, $3, $4, $5, $6, $7)`;

export async function addMoneyAction(
  tx: Queryable,
  orderId: string,
  { refundId, action, who, operator, why, ...details }: NewMoneyAction,
): Promise<void> {
  await tx.query(ADD, [orderId, refundId, action, who, operator, why, details]);
}
