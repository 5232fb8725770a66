import { orderPath } from '../../client/paths.ts';
import { shopOf } from '../shop.ts';
import { ConfirmDialog, ReasonField, WhoField } from './confirm-dialog.tsx';
import type { DialogProps, Field, Result } from './confirm-dialog.tsx';
import { NOT_OVERPAID } from './failure-text.ts';
import { Overpayments } from './money-notices.tsx';

export function AcknowledgeDialog(props: DialogProps) {
  const { order } = props.details;
  const send = async (field: Field): Promise<Result> => {
    await shopOf(props.token).request(`${orderPath(order.orderId)}/acknowledge`, {
      method: 'POST',
      body: { why: field('why'), who: field('who') },
    });
    return () => 'The acknowledgement was stored.';
  };
  return (
    <ConfirmDialog
      {...props}
      title="Acknowledge the overpayment?"
      confirm="Acknowledge"
      factsOf={(now) => now.order.overpaid}
      obstacleOf={(now) => (now.order.overpaid ? undefined : NOT_OVERPAID)}
      send={send}
    >
      <Overpayments order={order} />
      <p>This clears the warning. It changes no amount, and takes no money back.</p>
      <ReasonField />
      <WhoField />
    </ConfirmDialog>
  );
}
