import { isFinal } from '../../saga/model/index.js';
import { shopOf } from '../shop.js';
import { ConfirmDialog } from './confirm-dialog.js';
import type { DialogProps, Result } from './confirm-dialog.js';
import type { OrderDetails } from './use-order.js';

export function RedactDialog(props: DialogProps) {
  const { token, details } = props;
  const send = async (): Promise<Result> => {
    await shopOf(token).request(`/orders/${details.order.orderId}/redact`, { method: 'POST' });
    return () => 'The personal data of this order was erased.';
  };
  return (
    <ConfirmDialog
      {...props}
      title="Erase personal data?"
      confirm="Erase"
      obstacleOf={obstacleOf}
      send={send}
    >
      <p>
        This erases the user, reference, metadata and notes of this order, its refunds and its
        webhook events. Amounts, items and the customer’s other orders stay. You cannot reverse
        this.
      </p>
    </ConfirmDialog>
  );
}

function obstacleOf({ order, refunds }: OrderDetails): string | undefined {
  const notYet = 'The personal data cannot be erased yet, because';
  if (order.attention.length > 0) return `${notYet} the order needs an operator.`;
  if (!isFinal(order.status)) return `${notYet} the order is still open.`;
  if (refunds.some(({ status }) => status === 'pending')) return `${notYet} a refund is pending.`;
  return undefined;
}
