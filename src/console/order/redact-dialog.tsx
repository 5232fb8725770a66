import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { isFinal } from '../../saga/model/index.ts';
import { shopOf } from '../shop.ts';
import { ConfirmDialog } from './confirm-dialog.tsx';
import type { DialogProps, Result } from './confirm-dialog.tsx';
import type { OrderDetails } from './use-order.ts';

export function RedactDialog(props: DialogProps) {
  const { token, details } = props;
  const owed = moneyOwed(details);
  const send = async (): Promise<Result> => {
    await shopOf(token).request(`/orders/${details.order.orderId}/redact`, { method: 'POST' });
    return () => 'The personal data of this order was erased.';
  };
  return (
    <ConfirmDialog
      {...props}
      title="Erase personal data?"
      confirm="Erase"
      factsOf={moneyOwed}
      obstacleOf={obstacleOf}
      send={send}
    >
      {owed.length > 0 && (
        <div class="card stuck">
          <p>
            <strong>The customer may still be owed money.</strong> Once you erase, the order no
            longer says whom to pay.
          </p>
          {owed.map((text, index) => (
            <p key={index}>{text}</p>
          ))}
        </div>
      )}
      <p>
        This erases the user, reference, metadata and notes of this order, its refunds and its
        webhook events. Amounts, items and the customer’s other orders stay. You cannot reverse
        this.
      </p>
    </ConfirmDialog>
  );
}

/** The order cannot know whether an operator has paid what they took on. */
const moneyOwed = ({ order: { debts = [], currency } }: OrderDetails): readonly string[] =>
  debts.filter(({ next }) => next.do !== 'nothing').map((debt) => instructionOf(debt, currency));

function obstacleOf({ order, refunds }: OrderDetails): string | undefined {
  const notYet = 'The personal data cannot be erased yet, because';
  if (order.attention.length > 0) return `${notYet} the order needs an operator.`;
  if (!isFinal(order.status)) return `${notYet} the order is still open.`;
  if (refunds.some(({ status }) => status === 'pending')) return `${notYet} a refund is pending.`;
  return undefined;
}
