/** An order's account as text: what operators have said about its money, and why it may be overpaid. */
import { actorOf, money } from '../../client/order.ts';
import { overpaidWords } from '../../domain/money-words/debt-words.ts';
import type { OrderDocument, StepDocument } from '../../orders/documents.ts';

type MoneyAction = NonNullable<OrderDocument['moneyActions']>[number];

export const overpaidLines = ({ overpaid = [], currency }: OrderDocument): string[] => [
  ...new Set(overpaid.map((one) => overpaidWords(one, currency))),
];

/**
 * What operators have said about one debt, oldest first, and who holds its call now.
 *
 * @param refundId undefined for the order's payment, and the order as a whole.
 */
export function moneyActionLines(
  order: OrderDocument | undefined,
  refundId: string | undefined,
  hold: StepDocument['hold'],
): string[] {
  const { moneyActions = [], currency = '' } = order ?? {};
  // The present hold comes last, and says more than its action.
  const isPresent = ({ action, at }: MoneyAction): boolean =>
    action === 'hold' && hold !== undefined && Date.parse(at) === Date.parse(hold.at);
  return [
    ...moneyActions
      .filter((one) => one.refundId === refundId && !isPresent(one))
      .map((one) => byLine(nameOf(one, currency), one)),
    ...(hold ? [byLine(`held by a ${hold.withdraws ? 'withdrawal' : 'resolve'}`, hold)] : []),
  ];
}

export const byLine = (
  what: string,
  one: Pick<MoneyAction, 'who' | 'operator' | 'why' | 'at'>,
): string => `${what} at ${one.at} by ${actorOf(one)}: ${one.why}`;

function nameOf(
  { action, amount, paidBy = [], inAdditionTo = [] }: MoneyAction,
  currency: string,
): string {
  const details = [
    ...(amount === undefined ? [] : [money(amount, currency)]),
    ...paidBy.map((part) => `${money(part.amount, currency)} paid by ${part.id}`),
    ...inAdditionTo.map((id) => `in addition to ${id}`),
  ];
  return details.length > 0 ? `${action} (${details.join(', ')})` : action;
}
