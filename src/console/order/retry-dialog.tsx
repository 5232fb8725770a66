import { formatMoney } from '../../domain/money.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { CallDialog, HoldWarning, liftField, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';
import { currentOf, openRetryOf, refundWords } from './calls.ts';
import type { Result } from './confirm-dialog.tsx';

export function RetryDialog(props: CallDialogProps) {
  const { order, refunds } = props.details;
  const call = shownCall(props);
  const { debt, step } = call;
  const stop = debt?.stop;
  const money = (minor: number): string => formatMoney(minor, order.currency);
  const result: Result = (now) => {
    const current = currentOf(call, now);
    return current && openRetryOf(current) ? 'The retry was requested.' : '';
  };
  return (
    <CallDialog
      {...props}
      verb="Retry"
      bodyOf={() => ({ step: step.name, ...liftField(call), inAdditionTo: stop?.refunds })}
      result={result}
    >
      {stop ? (
        <p>
          <strong>The customer gets {money(stop.amountInAll)} in all.</strong> A retry sends the
          whole {money(debt.amount)}, and someone has refunded at the provider:{' '}
          {stop.refunds.map((id) => refundWords(id, refunds)).join(', ')}.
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
          The customer is owed this refund in addition to {stop.refunds.join(', ')}
        </label>
      )}
    </CallDialog>
  );
}
