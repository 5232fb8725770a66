import { goodsOf } from '../../client/rejected-returns.ts';
import { formatMoney } from '../../domain/money.ts';
import { reportsRejection } from '../../domain/rejections.ts';
import { GoodsWillShip } from './acknowledge-dialog.tsx';
import { liftField } from './action-fields.ts';
import { CallDialog, HoldWarning, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';

export function WithdrawDialog(props: CallDialogProps) {
  const { order } = props.details;
  const call = shownCall(props);
  const { debt, refund, isStuck, lastError } = call;
  const money = (minor: number): string => formatMoney(minor, order.currency);
  // A stuck refund is withdrawn whole, whatever a hold has counted for it.
  const amount = money((isStuck ? debt?.amount : debt?.left) ?? 0);
  const replaced = (isStuck ? (order.debts ?? []) : []).filter(({ paidBy }) =>
    paidBy.some(({ id }) => id !== undefined && id === debt?.refundId),
  );
  const stuckGoods = isStuck && replaced.length === 0 ? refund?.items : undefined;
  const goods = goodsOf(order, debt?.refundId)?.items ?? stuckGoods ?? [];
  return (
    <CallDialog
      {...props}
      verb="Withdraw"
      confirm={`Withdraw ${amount}`}
      bodyOf={() => liftField(call)}
    >
      {replaced.map((one) => (
        <p key={one.refundId}>
          <strong>
            It replaces the failed refund of {money(one.amount)}, which is then owed again.
          </strong>
        </p>
      ))}
      <p>
        {replaced.length === 0 && `Withdraw it only if the customer is not owed this ${amount}. `}
        {isStuck && 'It is then never sent, and nothing is restocked. '}You cannot reverse this.
      </p>
      {goods.length > 0 && <GoodsWillShip items={goods} />}
      {isStuck && !reportsRejection(lastError) && (
        <p>
          <strong>Check the provider first: a call may have refunded it.</strong>
        </p>
      )}
      <HoldWarning call={call} />
    </CallDialog>
  );
}
