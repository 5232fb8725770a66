import { formatMoney } from '../domain/money.js';
import { need } from './api.js';
import { ConfirmDialog, WhoField } from './confirm-dialog.js';
import type { DialogProps, Field } from './confirm-dialog.js';
import type { OrderDocument } from './documents.js';

export function CancelDialog({
  order,
  token,
  onClose,
}: DialogProps & { readonly order: OrderDocument }) {
  const send = async (field: Field): Promise<string> => {
    const body = { who: field('who') };
    await need(`/orders/${order.orderId}/cancel`, { method: 'POST', token, body });
    return 'The cancel was requested.';
  };
  return (
    <ConfirmDialog title="Cancel this order?" confirm="Cancel order" send={send} onClose={onClose}>
      <p>
        The payment of {formatMoney(order.amount, order.currency)} will be stopped or refunded, and
        reserved items will be released. You cannot reverse this.
      </p>
      <WhoField />
    </ConfirmDialog>
  );
}
