/** Asks how a new refund relates to the refunds that the order still owes. No answer is the default. */
import type { OrderFacts } from '../../client/instructions.ts';
import type { Debt } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import type { OrderDocument } from '../documents.ts';
import { RefundOrigin } from './debt-notice.tsx';

/** A cancelled order's payment is left out, because any new refund pays that. */
export const openDebtsOf = ({ debts = [] }: OrderDocument): Debt[] =>
  debts.filter(({ refundId, state }) => refundId !== undefined && state !== 'closed');

export const failedDebtsOf = (order: OrderDocument): Debt[] =>
  openDebtsOf(order).filter(({ state }) => state === 'failed');

interface OpenDebtsProps extends OrderFacts {
  readonly replaces: string | undefined;
  /** @param refundId is undefined for other money. */
  readonly onChoose: (refundId: string | undefined) => void;
}

export function OpenDebts({ order, refunds, replaces, onChoose }: OpenDebtsProps) {
  const failed = failedDebtsOf(order);
  const unsent = openDebtsOf(order).filter(({ state }) => state !== 'failed');
  const money = (minor: number): string => formatMoney(minor, order.currency);
  return (
    <>
      {unsent.length > 0 && (
        <div class="card stuck">
          {unsent.map(({ refundId, state, amount }) => (
            <p key={refundId}>
              <strong>
                A refund of {money(amount)} is {state === 'open' ? 'on its way' : state}, and may
                still be paid.
              </strong>
            </p>
          ))}
          <p>
            If you mean that money, start no new refund. An operator can retry or withdraw one that
            is stuck or held.
          </p>
          <label key={unsent.map(({ refundId }) => refundId).join()} class="choice">
            <input type="checkbox" required />
            This refund is other money, and the customer is owed it in addition
          </label>
        </div>
      )}
      {failed.length > 0 && (
        <fieldset key={failed.map(({ refundId }) => refundId).join()} class="card stuck">
          <legend>Does this refund replace a failed one?</legend>
          {failed.map((debt) => (
            <div key={debt.refundId}>
              <label class="choice">
                <input
                  type="radio"
                  name="replaces"
                  required
                  disabled={!debt.actions.includes('refund')}
                  defaultChecked={debt.refundId === replaces}
                  onChange={() => onChoose(debt.refundId)}
                />
                <span>
                  It replaces the failed refund of {money(debt.amount)}, which still owes{' '}
                  {money(debt.left)}.{' '}
                  {refunds
                    .filter(({ refundId }) => refundId === debt.refundId)
                    .map((refund) => (
                      <RefundOrigin key={refund.refundId} refund={refund} />
                    ))}
                </span>
              </label>
              {needsCheck(debt) && (
                <p>
                  <strong>{instructionOf(debt, order.currency)}</strong>
                </p>
              )}
            </div>
          ))}
          <label class="choice">
            <input type="radio" name="replaces" required onChange={() => onChoose(undefined)} />
            No, it is other money. What has failed stays owed
          </label>
        </fieldset>
      )}
    </>
  );
}

/** Whether other money may have paid it already. */
const needsCheck = ({ next }: Debt): boolean => next.do !== 'pay' || next.checkFirst.length > 0;
