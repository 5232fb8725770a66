import { formatMoney } from '../../domain/money.ts';
import { reportsRejection } from '../../domain/rejections.ts';
import { CallDialog, HoldWarning, liftField, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';
import { currentOf } from './calls.ts';
import type { Result } from './confirm-dialog.tsx';

export function WithdrawDialog(props: CallDialogProps) {
  const call = shownCall(props);
  const { debt, isStuck, lastError } = call;
  // A stuck refund is withdrawn whole, whatever a hold has counted for it.
  const amount = formatMoney(
    (isStuck ? debt?.amount : debt?.left) ?? 0,
    props.details.order.currency,
  );
  const result: Result = (now) => {
    const { debt: current, step } = currentOf(call, now) ?? {};
    if (current?.next.do === 'nothing' && current.next.because === 'withdrawn')
      return `The ${amount} is withdrawn, and no longer owed.`;
    return step?.hold?.withdraws ? 'The withdrawal was requested.' : '';
  };
  return (
    <CallDialog
      {...props}
      verb="Withdraw"
      confirm={`Withdraw ${amount}`}
      bodyOf={() => liftField(call)}
      result={result}
    >
      <p>
        Withdraw it only if the customer is not owed this {amount}.
        {isStuck && ' It is then never sent, and nothing is restocked.'} You cannot reverse this.
      </p>
      {isStuck && !reportsRejection(lastError) && (
        <p>
          <strong>Check the provider first: a call may have refunded it.</strong>
        </p>
      )}
      <HoldWarning call={call} />
    </CallDialog>
  );
}
