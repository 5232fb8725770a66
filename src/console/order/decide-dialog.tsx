import { formatMoney } from '../../domain/money.ts';
import { CallDialog, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';
import { refundWords } from './calls.ts';
import type { Field } from './confirm-dialog.tsx';

/** Asks about each later refund whether it has paid a failed one. It has no default, because either answer can be wrong. */
export function DecideDialog(props: CallDialogProps) {
  const { order, refunds } = props.details;
  const { next, left = 0 } = shownCall(props).debt ?? {};
  const about = next?.do === 'decide' ? next.about : [];

  function bodyOf(field: Field): object {
    const withAnswer = (answer: string): string[] | undefined => {
      const ids = about.filter((id) => field(id) === answer);
      return ids.length > 0 ? ids : undefined;
    };
    return { paidBy: withAnswer('paid'), inAdditionTo: withAnswer('other') };
  }

  return (
    <CallDialog {...props} verb="Decide" bodyOf={bodyOf} result={() => 'The decision was stored.'}>
      <p>
        The customer did not get {formatMoney(left, order.currency)} of this refund. Say whether a
        later refund was meant as that money. This moves no money, and you cannot reverse it.
      </p>
      {about.map((id) => (
        <fieldset key={id}>
          <legend>Refund of {refundWords(id, refunds)}</legend>
          <label class="choice">
            <input type="radio" name={id} value="paid" required />
            It paid the failed refund
          </label>
          <label class="choice">
            <input type="radio" name={id} value="other" required />
            It is other money
          </label>
        </fieldset>
      ))}
    </CallDialog>
  );
}
