/** The actions `resolve` and `pay-outside`. */
import { useState } from 'preact/hooks';
import { BEFORE_RESOLVE } from '../../client/advice.ts';
import type { Debt } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { refundsInWords } from '../../domain/money-words/debt-words.ts';
import { amountDueOf, resolveFields } from './action-fields.ts';
import { CallDialog, HoldWarning, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';

const BEFORE_KEPT =
  'This moves no money, and you cannot reverse it. The amount can then no longer be refunded here, so refund it in the provider’s dashboard, unless someone already has.';

const BEFORE_OUTSIDE =
  'This moves no money, and you cannot reverse it. The amount then counts as returned, and only you pay it, such as by bank transfer. Pay only once the order’s card says that you took it on.';

export function ResolveDialog(props: CallDialogProps) {
  const { currency } = props.details.order;
  const call = shownCall(props);
  const { debt } = call;
  const paidOutside = props.action === 'pay-outside';
  // The user's word is about the refunds that they have seen, and not about a later one.
  const [declared, declare] = useState<string>();
  const stop = debt?.stop;
  const others = stop?.refunds.join() === declared ? stop : undefined;
  const amount = amountDueOf(call, others !== undefined);
  const due = formatMoney(amount ?? 0, currency);
  const counted = debt ? countedIn(debt).filter((id) => !others?.refunds.includes(id)) : [];
  const named = (ids: readonly string[]): string => refundsInWords(debt ?? {}, ids, currency);

  return (
    <CallDialog
      {...props}
      verb={paidOutside ? 'Pay outside' : 'Resolve'}
      confirm={paidOutside ? `Take on ${amount === undefined ? 'the payment' : due}` : 'Resolve'}
      bodyOf={() => resolveFields(call, paidOutside, others !== undefined)}
    >
      {(amount !== undefined || counted.length > 0) && (
        <p>
          <strong>{amount === undefined ? 'Nothing' : due} is left to pay.</strong>
          {counted.length > 0 && ` These refunds count as this money: ${named(counted)}.`}
        </p>
      )}
      {stop && (
        <label class="choice">
          <input
            type="checkbox"
            required={paidOutside && debt.amountDue === undefined}
            checked={others !== undefined}
            onChange={(event) =>
              declare(event.currentTarget.checked ? stop.refunds.join() : undefined)
            }
          />
          The customer is owed this refund in addition to {named(stop.refunds)}
        </label>
      )}
      <p>{paidOutside ? BEFORE_OUTSIDE : debt?.state === 'kept' ? BEFORE_KEPT : BEFORE_RESOLVE}</p>
      {!paidOutside && debt?.actions.includes('pay-outside') && (
        <p>For a bank transfer, close this and choose Pay outside.</p>
      )}
      <HoldWarning call={call} />
    </CallDialog>
  );
}

/** The refunds that lower what is due. One that stops the call does not if another hold has taken all of it. */
function countedIn({ paidBy, stop, amountDue = 0 }: Debt): string[] {
  const stops = stop && (amountDue === 0 || amountDue !== stop.amountDue) ? stop.refunds : [];
  return [...new Set([...paidBy.flatMap(({ id }) => id ?? []), ...stops])];
}
