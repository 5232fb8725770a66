import { shopOf } from '../shop.js';
import { ConfirmDialog } from './confirm-dialog.js';
import type { DialogProps } from './confirm-dialog.js';

export function RedactDialog({
  orderId,
  token,
  onClose,
}: DialogProps & { readonly orderId: string }) {
  const send = async (): Promise<string> => {
    await shopOf(token).request(`/orders/${orderId}/redact`, { method: 'POST' });
    return 'The personal data of this order was erased.';
  };
  return (
    <ConfirmDialog title="Erase personal data?" confirm="Erase" send={send} onClose={onClose}>
      <p>
        This erases the user, reference, metadata and notes of this order, its refunds and its
        webhook events. Amounts, items and the customer’s other orders stay. You cannot reverse
        this.
      </p>
    </ConfirmDialog>
  );
}
