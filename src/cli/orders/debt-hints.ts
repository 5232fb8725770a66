/** The commands that a debt's `actions` allow. test/e2e/interrupted/followed-advice.test.ts runs them. */
import { money } from '../../client/order.ts';
import { goodsOf } from '../../client/rejected-returns.ts';
import type { Debt, DebtAction } from '../../domain/account/index.ts';
import { areSameUnits } from '../../domain/items.ts';
import { checkFirstOf } from '../../domain/money-words/debt-words.ts';
import type { OrderDocument } from '../../orders/documents.ts';
import { shellWord } from '../../util/shell-word.ts';
import { plain } from '../terminal.ts';

export const ONCE_FIXED = 'Once the cause is fixed';

const OWED_BOTH = 'Only if the customer is owed both';

/** A line such as `If it is not owed: npx order-saga ops withdraw-refund ORD-… REF-… --why "…"`. */
export const opsHint = (when: string, ...words: readonly string[]): string =>
  `${commandHint(when, 'ops', ...words)} --why "…"`;

const commandHint = (when: string, ...words: readonly string[]): string =>
  plain(`${when}: npx order-saga ${words.map((one) => shellWord(one)).join(' ')}`);

const each = (flag: string, ids: readonly string[]): string[] => ids.flatMap((id) => [flag, id]);

/** All units of an order need no list, and so work without the capability `returns`. */
function restockOptions(
  order: OrderDocument,
  items: OrderDocument['items'],
  amount: number,
): string[] {
  const units = items.map(({ sku, quantity }) => `${sku}=${quantity}`);
  const goods = areSameUnits(items, order.items) ? ['--restock'] : each('--item', units);
  return ['--amount', String(amount), ...goods];
}

/** For the goods of a rejected return whose debt has ended. */
export function goodsHints(order: OrderDocument, refundId: string): string[] {
  const goods = goodsOf(order, refundId);
  if (!goods?.isDue) return [];
  // With a new key, a second run would restock other units.
  const options = [...restockOptions(order, goods.items, 0), '--key', `restock-${refundId}`];
  return [
    commandHint('To restock them', 'refund', order.orderId, ...options, '--operator'),
    opsHint(
      'If they have shipped or are to ship',
      'acknowledge',
      order.orderId,
      '--refund',
      refundId,
    ),
  ];
}

export function debtHints(debt: Debt, order: OrderDocument): string[] {
  const { orderId, currency } = order;
  const { refundId, state, next, actions, amountDue, stop } = debt;
  const hint = (when: string, action: string, ...options: readonly string[]): string =>
    refundId === undefined
      ? opsHint(when, action, orderId, 'payment', ...options)
      : opsHint(when, `${action}-refund`, orderId, refundId, ...options);
  const goods = goodsOf(order, refundId);
  const later = checkFirstOf(debt);
  const unlessLater = later.length > 0 ? `, unless ${later.join(' or ')} is this money` : '';
  const both = each('--in-addition-to', stop?.refunds ?? []);
  const ifSame = stop && `If ${stop.refunds.join(', ')} is this money`;
  const isPayable = next.do !== 'nothing' && next.do !== 'wait';
  const payOutside = (lead: string, amount: number, ...options: readonly string[]): string =>
    hint(
      `${lead} pay ${money(amount, currency)} by other means`,
      'resolve',
      ...['--paid-outside', '--amount', String(amount), ...options],
    );

  const hintsOf: Readonly<Record<DebtAction, () => readonly string[]>> = {
    retry() {
      const isHeld = state === 'held';
      const alone = isHeld ? 'To send it after all' : ONCE_FIXED;
      const when = stop ? `${OWED_BOTH}, ${money(stop.amountInAll, currency)} in all` : alone;
      const step = refundId === undefined ? [] : ['--step', 'refund'];
      return [hint(when + unlessLater, 'retry', ...(isHeld ? ['--lift-hold'] : step), ...both)];
    },
    resolve: () => [
      hint(
        ifSame ??
          (isPayable ? 'To settle it through the provider’s dashboard' : 'To stop the call'),
        'resolve',
      ),
      ...(stop?.amountDue
        ? [hint(`${OWED_BOTH}, to settle it through the provider’s dashboard`, 'resolve', ...both)]
        : []),
    ],
    'pay-outside': () => [
      ...(amountDue
        ? [payOutside(ifSame ? `${ifSame}, before you` : 'Before you', amountDue)]
        : []),
      ...(stop?.amountDue ? [payOutside(`${OWED_BOTH}, before you`, stop.amountDue, ...both)] : []),
    ],
    refund() {
      const when = next.do === 'decide' ? 'Only if it is still owed' : 'To refund it';
      const options = [
        ...(refundId === undefined ? [] : ['--replaces', refundId]),
        ...(goods ? restockOptions(order, goods.items, debt.left) : []),
      ];
      return [commandHint(when + unlessLater, 'refund', orderId, ...options, '--operator')];
    },
    decide: () =>
      (next.do === 'decide' ? next.about : []).flatMap((id) => [
        hint(`If ${id} was this money`, 'decide', '--paid-by', id),
        hint(`If ${id} was other money`, 'decide', '--in-addition-to', id),
      ]),
    withdraw: () => [
      hint(
        goods ? 'If it is not owed, and its goods are to ship' : 'If it is not owed',
        'withdraw',
      ),
    ],
  };
  // A newer API may allow an action that this release does not know.
  return actions.filter((action) => action in hintsOf).flatMap((action) => hintsOf[action]());
}
