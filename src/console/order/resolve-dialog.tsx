/** The actions `resolve` and `pay-outside`. */
import { useState } from 'preact/hooks';
import { BEFORE_RESOLVE } from '../../client/advice.ts';
import type { Debt } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { resolverInstructionOf } from '../../domain/money-words/debt-words.ts';
import type { OrderDocument } from '../documents.ts';
import { CallDialog, HoldWarning, liftField, shownCall } from './call-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';
import { currentOf, lastResolveOf, refundWords } from './calls.ts';
import type { Result } from './confirm-dialog.tsx';
import { liftsOf } from './lifts.tsx';

const BEFORE_KEPT =
  'This moves no money, and you cannot reverse it. The amount can then no longer be refunded here, so refund it in the provider’s dashboard, unless someone already has.';

const BEFORE_OUTSIDE =
  'This moves no money, and you cannot reverse it. The amount then counts as returned, and only you pay it, such as by bank transfer. Pay only once the order tells you to.';

export function ResolveDialog(props: CallDialogProps) {
  const { order, refunds } = props.details;
  const call = shownCall(props);
  const { debt, step } = call;
  const paidOutside = props.action === 'pay-outside';
  // The user's word is about the refunds that they have seen, and not about a later one.
  const [declared, declare] = useState<string>();
  const stop = debt?.stop;
  const others = stop?.refunds.join() === declared ? stop : undefined;
  const amount = others?.amountDue ?? debt?.amountDue;
  const due = formatMoney(amount ?? 0, order.currency);
  const counted = debt ? countedIn(debt).filter((id) => !others?.refunds.includes(id)) : [];

  const result: Result = (now) => {
    const current = currentOf(call, now);
    if (current?.debt === undefined) return 'The resolve was requested.';
    const resolve = lastResolveOf(current);
    // A colleague who takes a hold over is the one who pays.
    const isTakenOver =
      !paidOutside &&
      (resolve?.paidOutside || liftsOf(call, now.order).length > liftsOf(call, order).length);
    // Money that has come since may make this payment too much, also once someone has acknowledged that.
    const isOverpaid = overpaymentCount(now.order) > overpaymentCount(order);
    const isResolved = ['open', 'held', 'closed'].includes(current.debt.state);
    return isResolved && !isTakenOver && !isOverpaid
      ? resolverInstructionOf(current.debt, order.currency)
      : '';
  };

  return (
    <CallDialog
      {...props}
      verb={paidOutside ? 'Pay outside' : 'Resolve'}
      confirm={paidOutside ? `Take on ${due}` : 'Resolve'}
      bodyOf={() => ({
        step: step.name,
        inAdditionTo: others?.refunds,
        ...(paidOutside && { paidOutside, amount, ...liftField(call) }),
      })}
      result={result}
    >
      {(amount !== undefined || counted.length > 0) && (
        <p>
          <strong>{amount === undefined ? 'Nothing' : due} is left to pay.</strong>
          {counted.length > 0 &&
            ` These refunds count as this money: ${counted.map((id) => refundWords(id, refunds)).join(', ')}.`}
        </p>
      )}
      {stop && (
        <label class="choice">
          <input
            type="checkbox"
            checked={others !== undefined}
            onChange={(event) =>
              declare(event.currentTarget.checked ? stop.refunds.join() : undefined)
            }
          />
          The customer is owed this refund in addition to {stop.refunds.join(', ')}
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

const overpaymentCount = ({ overpaid = [], moneyActions = [] }: OrderDocument): number =>
  overpaid.length + moneyActions.flatMap(({ causes = [] }) => causes).length;

/** The refunds that lower what is due. One that stops the call does not if another hold has taken all of it. */
function countedIn({ paidBy, stop, amountDue = 0 }: Debt): string[] {
  const stops = stop && (amountDue === 0 || amountDue !== stop.amountDue) ? stop.refunds : [];
  return [...new Set([...paidBy.flatMap(({ id }) => id ?? []), ...stops])];
}
