import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Reader } from '../../client/instructions.ts';
import { isOverdue } from '../../client/order.ts';
import type { DebtAction } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { moneyStatement } from '../../domain/money-words/money-statement.ts';
import { Failure, Status } from '../labels.tsx';
import { readerOf } from '../reader.tsx';
import { canOperate, tokenOf } from '../tokens.tsx';
import type { Tokens } from '../tokens.tsx';
import { AcknowledgeDialog } from './acknowledge-dialog.tsx';
import type { CallDialogProps } from './call-dialog.tsx';
import { callsOf, hasDebt, keyOf, lastResolveOf } from './calls.ts';
import { CancelDialog } from './cancel-dialog.tsx';
import { cardsOf } from './cards.ts';
import type { DialogProps, Result } from './confirm-dialog.tsx';
import { DebtNotice } from './debt-notice.tsx';
import { DecideDialog } from './decide-dialog.tsx';
import { FailedDelivery } from './failed-delivery.tsx';
import { GoodsNotices } from './goods-notices.tsx';
import { InstructionNotices } from './instruction-notices.tsx';
import {
  DisputeNotice,
  DuplicateNotice,
  OverpaidNotice,
  ReturnedNotices,
} from './money-notices.tsx';
import { Customer, Expiry, Items, Metadata, StepDetails, Timeline } from './order-sections.tsx';
import { RedactDialog } from './redact-dialog.tsx';
import { RefundDialog } from './refund-dialog.tsx';
import { ResolveDialog } from './resolve-dialog.tsx';
import { RetryDialog } from './retry-dialog.tsx';
import { OverdueNotice, StuckNotice } from './stuck.tsx';
import type { ActionProps } from './stuck.tsx';
import { timelineOf } from './timeline.ts';
import { useOrder } from './use-order.ts';
import { WithdrawDialog } from './withdraw-dialog.tsx';

interface OrderPageProps {
  readonly orderId: string;
  readonly tokens: Tokens;
}

type Dialog = (props: DialogProps) => ComponentChildren;

const DIALOGS: Readonly<Record<DebtAction, (props: CallDialogProps) => ComponentChildren>> = {
  retry: RetryDialog,
  resolve: ResolveDialog,
  'pay-outside': ResolveDialog,
  refund: (props) => <RefundDialog {...props} replaces={props.call.debt?.refundId} />,
  decide: DecideDialog,
  withdraw: WithdrawDialog,
};

export function OrderPage({ orderId, tokens }: OrderPageProps) {
  const token = tokenOf(tokens);
  const { data, failure, reload, read } = useOrder(orderId, token);
  const heading = useRef<HTMLHeadingElement>(null);
  const [{ Dialog, result }, show] = useState<{ Dialog?: Dialog; result?: Result | undefined }>({});

  if (data === undefined) {
    return (
      <article class="order">
        <h1>Order</h1>
        <p class="quiet">
          <code translate={false}>{orderId}</code>
        </p>
        {failure === '' ? <p class="quiet">Loading…</p> : <Failure text={failure} />}
      </article>
    );
  }

  const { order, refunds, deliveries, movements } = data;
  const { refundable } = order;
  const canChange = !tokens.caller.readOnly;
  const reader = (): Reader | undefined => readerOf(tokens);
  const actions: ActionProps = {
    may: (action) => (action === 'refund' ? canChange : canOperate(tokens)),
    onAction(action, call) {
      const Chosen = DIALOGS[action];
      show({ Dialog: (props) => <Chosen {...props} call={call} action={action} /> });
    },
  };
  const onClose = (done?: Result): void => {
    show({ result: done });
    reload();
    // The button that opened the dialog is about to disappear.
    if (done !== undefined) heading.current?.focus();
  };
  return (
    <article class="order">
      <div class="order-head">
        <div>
          <p class="quiet">
            Order <code translate={false}>{orderId}</code>
          </p>
          <h1 ref={heading} tabIndex={-1}>
            <Total amount={order.amount} currency={order.currency} /> <Status order={order} />
          </h1>
          <p class="money" aria-live="polite">
            {moneyStatement(order, refunds)}
          </p>
          <Expiry order={order} />
        </div>
        {canChange && order.status === 'processing' && (
          <button type="button" onClick={() => show({ Dialog: CancelDialog })}>
            Cancel order
          </button>
        )}
        {canChange &&
          refundable !== undefined &&
          (refundable > 0 || order.returnable.length > 0) && (
            <button type="button" onClick={() => show({ Dialog: RefundDialog })}>
              {refundable > 0 ? 'Refund' : 'Return items'}
            </button>
          )}
      </div>
      <p class="notice" role="status">
        {result?.(data)}
      </p>
      <Failure text={failure && `This page may be out of date. ${failure}`} />
      {isOverdue(order) && <OverdueNotice order={order} refunds={refunds} />}
      <OverpaidNotice
        order={order}
        canOperate={canOperate(tokens)}
        onAcknowledge={() => show({ Dialog: AcknowledgeDialog })}
      />
      <DuplicateNotice order={order} />
      <DisputeNotice order={order} />
      <ReturnedNotices order={order} />
      {cardsOf(data, reader()).map((card) => (
        <DebtNotice key={keyOf(card.call)} card={card} {...actions} />
      ))}
      <GoodsNotices
        order={order}
        refunds={refunds}
        canChange={canChange}
        canOperate={canOperate(tokens)}
        onRestock={(id) => show({ Dialog: (props) => <RefundDialog {...props} restocks={id} /> })}
        onAcknowledge={(id) =>
          show({ Dialog: (props) => <AcknowledgeDialog {...props} refundId={id} /> })
        }
      />
      <InstructionNotices order={order} refunds={refunds} />
      {callsOf(data)
        .filter((call) => call.isStuck && !hasDebt(call) && !lastResolveOf(call))
        .map((call) => (
          <StuckNotice key={keyOf(call)} call={call} {...actions} />
        ))}
      <div class="order-body">
        <div class="stack">
          <Customer order={order}>
            {canChange && (
              <button type="button" class="link" onClick={() => show({ Dialog: RedactDialog })}>
                Erase personal data
              </button>
            )}
          </Customer>
          <Items order={order} refunds={refunds} />
          <StepDetails order={order} />
          <Metadata order={order} />
        </div>
        <Timeline
          entries={timelineOf(order, refunds, deliveries, movements)}
          showFailed={(delivery) => (
            <FailedDelivery
              key={order.redactedAt}
              delivery={delivery}
              tokens={tokens}
              onResent={reload}
            />
          )}
        />
      </div>
      {Dialog && (
        <Dialog token={token} reader={reader} details={data} read={read} onClose={onClose} />
      )}
    </article>
  );
}

/** Shows an amount with its currency's code, unless the amount has that already, as in "CHF 45.00". */
function Total({ amount, currency }: { readonly amount: number; readonly currency: string }) {
  const text = formatMoney(amount, currency);
  return (
    <>
      {text}
      {!text.includes(currency) && <span class="quiet"> {currency}</span>}
    </>
  );
}
