import { formatMoney } from '../../domain/money.ts';
import { WhoField } from '../reader.tsx';
import { shopOf } from '../shop.ts';
import { ConfirmDialog } from './confirm-dialog.tsx';
import type { DialogProps, Field, Result } from './confirm-dialog.tsx';
import { CONFIRMED_FIRST } from './failure-text.ts';
import type { OrderDetails } from './use-order.ts';

export function CancelDialog(props: DialogProps) {
  const { orderId, amount, currency } = props.details.order;
  const send = async (field: Field): Promise<Result> => {
    await shopOf(props.token).orders.cancel(orderId, { who: field('who') });
    // An accepted cancel can still lose to the confirmation.
    return ({ order }) =>
      order.status === 'confirmed' ? CONFIRMED_FIRST : 'The cancel was requested.';
  };
  return (
    <ConfirmDialog
      {...props}
      title="Cancel this order?"
      confirm="Cancel order"
      obstacleOf={obstacleOf}
      send={send}
    >
      <p>
        The payment of {formatMoney(amount, currency)} will be stopped or refunded, and reserved
        items will be released. You cannot reverse this.
      </p>
      <WhoField />
    </ConfirmDialog>
  );
}

function obstacleOf({ order: { status } }: OrderDetails): string | undefined {
  if (status === 'processing') return undefined;
  if (status === 'confirmed') return CONFIRMED_FIRST;
  return `The order is already ${status === 'cancelled' ? status : 'being cancelled'}.`;
}
