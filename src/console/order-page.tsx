import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { rulesOutRefunds } from '../domain/dispute.js';
import { moneyStatement } from '../domain/money-statement.js';
import { formatMoney } from '../domain/money.js';
import { isOverdue } from '../client/order.js';
import { CancelDialog } from './cancel-dialog.js';
import type { DialogProps } from './confirm-dialog.js';
import { Failure, Status } from './labels.js';
import { DisputeNotice, KeptNotice } from './money-notices.js';
import { Details, Items, Metadata, Timeline } from './order-sections.js';
import { RefundDialog } from './refund-dialog.js';
import {
  OverdueNotice,
  stuckCompensations,
  StuckDialog,
  StuckNotice,
  stuckRefundSteps,
} from './stuck.js';
import { timelineOf } from './timeline.js';
import { tokenOf } from './tokens.js';
import type { Tokens } from './tokens.js';
import { useOrder } from './use-order.js';

interface OrderPageProps {
  readonly orderId: string;
  readonly tokens: Tokens;
}

export function OrderPage({ orderId, tokens }: OrderPageProps) {
  const token = tokenOf(tokens);
  const { data, failure, reload } = useOrder(orderId, token);
  const heading = useRef<HTMLHeadingElement>(null);
  // A dialog keeps what it was opened with, so a refresh cannot change what the user confirms.
  const [dialog, setDialog] = useState<ComponentChildren>();
  const [notice, setNotice] = useState('');

  if (data === undefined) {
    return (
      <article class="order">
        <h1>Order</h1>
        <p class="quiet">
          <code>{orderId}</code>
        </p>
        {failure === '' ? <p class="quiet">Loading…</p> : <Failure text={failure} />}
      </article>
    );
  }

  const { order, refunds, deliveries } = data;
  const { amount, amountRefunded, amountPending = 0, amountKept = 0 } = order;
  const refundable =
    order.status === 'confirmed' ? amount - amountRefunded - amountPending : amountKept;
  const allStuck = [...stuckCompensations(order, refunds), ...refunds.flatMap(stuckRefundSteps)];
  const props: DialogProps = {
    token,
    onClose: (done) => {
      setDialog(undefined);
      setNotice(done ?? '');
      reload();
      // The button that opened the dialog is about to disappear.
      if (done !== undefined) heading.current?.focus();
    },
  };
  return (
    <article class="order">
      <div class="order-head">
        <div>
          <p class="quiet">
            Order <code>{orderId}</code>
          </p>
          <h1 ref={heading} tabIndex={-1}>
            {formatMoney(order.amount, order.currency)} <span class="quiet">{order.currency}</span>{' '}
            <Status order={order} />
          </h1>
          <p class="money">{moneyStatement(order, refunds)}</p>
        </div>
        {order.status === 'processing' && (
          <button
            type="button"
            onClick={() => setDialog(<CancelDialog order={order} {...props} />)}
          >
            Cancel order
          </button>
        )}
        {refundable > 0 && !rulesOutRefunds(order.dispute) && (
          <button
            type="button"
            onClick={() =>
              setDialog(<RefundDialog order={order} refundable={refundable} {...props} />)
            }
          >
            Refund
          </button>
        )}
      </div>
      <p class="notice" role="status">
        {notice}
      </p>
      <Failure text={failure && `This page may be out of date. ${failure}`} />
      {isOverdue(order) && <OverdueNotice order={order} refunds={refunds} />}
      <DisputeNotice order={order} />
      <KeptNotice
        order={order}
        isOperator={tokens.operator !== ''}
        onResolve={(stuck) => setDialog(<StuckDialog stuck={stuck} action="resolve" {...props} />)}
      />
      {allStuck.map((stuck) => (
        <StuckNotice
          key={`${stuck.path} ${stuck.name}`}
          stuck={stuck}
          isOperator={tokens.operator !== ''}
          onAction={(action) => setDialog(<StuckDialog stuck={stuck} action={action} {...props} />)}
        />
      ))}
      <div class="order-body">
        <div class="stack">
          <Timeline entries={timelineOf(order, refunds, deliveries)} />
        </div>
        <div class="stack">
          <Details order={order} />
          <Items order={order} />
          <Metadata order={order} />
        </div>
      </div>
      {dialog}
    </article>
  );
}
