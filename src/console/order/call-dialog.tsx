import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { OrderSagaError } from '../../client/index.ts';
import { instructionFor, isReader } from '../../client/instructions.ts';
import { actorOf } from '../../client/order.ts';
import type { DebtAction } from '../../domain/account/index.ts';
import { laterRefundsWords } from '../../domain/money-words/debt-words.ts';
import { moneyStatement } from '../../domain/money-words/money-statement.ts';
import { WhoField } from '../reader.tsx';
import { shopOf } from '../shop.ts';
import { currentOf, lastResolveOf } from './calls.ts';
import type { Call } from './calls.ts';
import { ConfirmDialog, ReasonField } from './confirm-dialog.tsx';
import type { DialogProps, Field } from './confirm-dialog.tsx';
import { liftsOf, liftWords } from './lifts.ts';
import type { OrderDetails } from './use-order.ts';

export interface CallDialogProps extends DialogProps {
  /** The call as it was when the dialog opened. */
  readonly call: Call;
  readonly action: DebtAction;
}

interface FrameProps extends CallDialogProps {
  readonly verb: string;
  /** The label of the confirm button. Default: `verb`. */
  readonly confirm?: string;
  /** The request's fields, besides `why` and `who`. */
  readonly bodyOf: (field: Field) => object;
  readonly children: ComponentChildren;
}

/** The call as the page shows it now. */
export const shownCall = ({ call, details }: CallDialogProps): Call =>
  currentOf(call, details) ?? call;

/** What the dialogs of all actions on a call share. It sends nothing once a colleague has acted on that call. */
export function CallDialog({ verb, confirm, bodyOf, children, ...props }: FrameProps) {
  const { token, details, call: opened, action } = props;
  const [knownLifts] = useState(liftsOf(opened, details.order).length);
  const { name, path, debt } = shownCall(props);
  const checkFirst = debt && laterRefundsWords(debt, details.order.currency);
  // Colleagues may share a token, so a resolve is the reader's only if this dialog may have stored it.
  const mayBeStored = useRef(false);

  const factsOf = (now: OrderDetails): unknown => [
    currentOf(opened, now)?.debt,
    now.refunds.length,
  ];

  function obstacleOf(now: OrderDetails): string | undefined {
    const { order, refunds } = now;
    const reader = mayBeStored.current ? props.reader() : undefined;
    const call = currentOf(opened, now);
    const instruction = call?.debt ? ` ${instructionFor(call.debt, order, reader)}` : '';
    const last = call && lastResolveOf(call);
    const resolve = last?.at === lastResolveOf(opened)?.at ? undefined : last;
    if (resolve && isReader(resolve, reader)) return `Your request was stored.${instruction}`;
    const lift = liftsOf(opened, order)[knownLifts];
    if (lift) return liftWords(lift, order);
    if (resolve)
      return `${actorOf(resolve)} has already ${call?.step.hold?.withdraws ? 'withdrawn' : 'resolved'} this: “${resolve.why}”. Ask them before you pay or change anything.`;
    if (call?.debt ? call.debt.actions.includes(action) : call?.isStuck) return undefined;
    return `This action no longer applies. The order now says: ${moneyStatement(order, refunds)}.${instruction}`;
  }

  async function send(field: Field): Promise<void> {
    const route = action === 'pay-outside' ? 'resolve' : action;
    const body = { why: field('why'), who: field('who'), ...bodyOf(field) };
    try {
      await shopOf(token).request(`${path}/${route}`, { method: 'POST', body });
    } catch (error) {
      mayBeStored.current ||= error instanceof OrderSagaError && (error.status ?? 500) >= 500;
      throw error;
    }
  }

  return (
    <ConfirmDialog
      {...props}
      title={`${verb}: ${name}`}
      confirm={confirm ?? verb}
      factsOf={factsOf}
      obstacleOf={obstacleOf}
      send={send}
    >
      {children}
      {checkFirst && (
        <p>
          <strong>{checkFirst}</strong>
        </p>
      )}
      <ReasonField />
      <WhoField />
    </ConfirmDialog>
  );
}

/** For an action that takes a held call from its operator. */
export function HoldWarning({ call: { step } }: { readonly call: Call }) {
  if (step.hold === undefined) return null;
  return (
    <p>
      This lifts the hold. First make sure that <bdi>{actorOf(step.hold)}</bdi> is not refunding it.
    </p>
  );
}
