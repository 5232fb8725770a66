import { orderPath } from '../../client/paths.ts';
import { goodsOf } from '../../client/rejected-returns.ts';
import { unitsInWords } from '../../domain/items.ts';
import { Verbatim } from '../labels.tsx';
import { WhoField } from '../reader.tsx';
import { shopOf } from '../shop.ts';
import { ConfirmDialog, ReasonField } from './confirm-dialog.tsx';
import type { DialogProps, Field } from './confirm-dialog.tsx';
import { NOT_OVERPAID } from './failure-text.ts';
import { Overpayments } from './money-notices.tsx';
import type { OrderDetails } from './use-order.ts';

interface AcknowledgeDialogProps extends DialogProps {
  /** The rejected return whose goods are not to be restocked. Without it, the dialog is about the overpayment. */
  readonly refundId?: string;
}

export function AcknowledgeDialog({ refundId, ...props }: AcknowledgeDialogProps) {
  const { order } = props.details;
  const factsOf = (now: OrderDetails): unknown =>
    refundId === undefined ? now.order.overpaid : goodsOf(now.order, refundId);
  const send = async (field: Field): Promise<void> => {
    await shopOf(props.token).request(`${orderPath(order.orderId)}/acknowledge`, {
      method: 'POST',
      body: { why: field('why'), who: field('who'), refundId },
    });
  };
  return (
    <ConfirmDialog
      {...props}
      title={
        refundId === undefined ? 'Acknowledge the overpayment?' : 'Leave the goods with the order?'
      }
      confirm="Acknowledge"
      factsOf={factsOf}
      obstacleOf={(now) => (factsOf(now) ? undefined : NOT_OVERPAID)}
      send={send}
    >
      {refundId === undefined ? (
        <>
          <Overpayments order={order} />
          <p>This clears the warning. It changes no amount, and takes no money back.</p>
        </>
      ) : (
        <GoodsWillShip items={goodsOf(order, refundId)?.items ?? []} />
      )}
      <ReasonField />
      <WhoField />
    </ConfirmDialog>
  );
}

export function GoodsWillShip({ items }: { readonly items: OrderDetails['order']['items'] }) {
  return (
    <p>
      <strong>
        Its goods go back to the order, and will ship unless they already have:{' '}
        <Verbatim>{unitsInWords(items)}</Verbatim>.
      </strong>
    </p>
  );
}
