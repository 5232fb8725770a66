import { formatMoney } from '../../domain/money.js';
import type { OrderDocument } from '../documents.js';
import { shopOf } from '../shop.js';
import { ConfirmDialog, WhoField } from './confirm-dialog.js';
import type { DialogProps, Field } from './confirm-dialog.js';

export function CancelDialog({
  order,
  token,
  onClose,
}: DialogProps & { readonly order: OrderDocument }) {
  const send = async (field: Field): Promise<string> => {
    await shopOf(token).orders.cancel(order.orderId, { who: field('who') });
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
