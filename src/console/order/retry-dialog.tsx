import { formatMoney } from '../../domain/money.ts';
import { instructionOf, refundsInWords } from '../../domain/money-words/debt-words.ts';
import { retryFields } from './action-fields.ts';
import { CallDialog, HoldWarning, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';

export function RetryDialog(props: CallDialogProps) {
  const { order } = props.details;
  const call = shownCall(props);
  const { debt } = call;
  const stop = debt?.stop;
  const money = (minor: number): string => formatMoney(minor, order.currency);
  return (
    <CallDialog {...props} verb="Retry" bodyOf={() => retryFields(call)}>
      {stop ? (
        <p>
          <strong>
            The order has refunded {money(stop.amountSoFar)} so far, and then{' '}
            {money(stop.amountInAll)} in all.
          </strong>{' '}
          A retry sends the whole {money(debt.amount)}.
        </p>
      ) : (
        <p>
          This repeats the call under the same idempotency key, so it cannot take effect twice. Fix
          the cause first.
        </p>
      )}
      <HoldWarning call={call} />
      {debt?.state === 'stuck' && debt.next.do !== 'retry' && !stop && (
        <p>
          <strong>{instructionOf(debt, order.currency)}</strong>
        </p>
      )}
      {stop && (
        <label key={stop.refunds.join()} class="choice">
          <input type="checkbox" required />
          The customer is owed this refund in addition to{' '}
          {refundsInWords(debt, stop.refunds, order.currency)}
        </label>
      )}
    </CallDialog>
  );
}
