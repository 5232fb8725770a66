import { formatMoney } from '../../domain/money.ts';
import { refundsInWords } from '../../domain/money-words/debt-words.ts';
import { decideFields } from './action-fields.ts';
import { CallDialog, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';

/** Asks about each later refund whether it has paid a failed one. It has no default, because either answer can be wrong. */
export function DecideDialog(props: CallDialogProps) {
  const { currency } = props.details.order;
  const { debt } = shownCall(props);
  const about = debt?.next.do === 'decide' ? debt.next.about : [];
  return (
    <CallDialog
      {...props}
      verb="Decide"
      bodyOf={(field) => decideFields(about, (id) => field(id) === 'paid')}
    >
      <p>
        The customer did not get {formatMoney(debt?.lacking ?? debt?.left ?? 0, currency)} of this
        refund. Say whether a later refund was meant as that money. This moves no money, and you
        cannot reverse it.
      </p>
      {about.map((id) => (
        <fieldset key={id}>
          <legend>Refund of {refundsInWords(debt ?? {}, [id], currency)}</legend>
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
