/** What has happened to an order's money at the provider, and what to do about it. */
import { disputeAdvice, keptAdvice, returnedAdvice } from '../../client/advice.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { refundPath } from '../../client/paths.ts';
import { rulesOutRefunds } from '../../domain/dispute.ts';
import { formatMoney } from '../../domain/money.ts';
import type { OrderDocument } from '../documents.ts';
import { Folded, Verbatim } from '../labels.tsx';
import type { Stuck } from './stuck.tsx';
import { reasonText } from './timeline.ts';

export function DisputeNotice({ order: { dispute, currency } }: { readonly order: OrderDocument }) {
  if (dispute === null) return null;
  return (
    <div class={rulesOutRefunds(dispute) ? 'card stuck' : 'card'}>
      <h2>Dispute of {formatMoney(dispute.amount, currency)}</h2>
      <p>{[dispute.status, dispute.reason ?? []].flat().map(reasonText).join(' · ')}</p>
      <p>{disputeAdvice(dispute, currency)}</p>
      <Folded>
        Dispute ID: <Verbatim>{dispute.id}</Verbatim>
      </Folded>
    </div>
  );
}

export function ReturnedNotices({ order }: { readonly order: OrderDocument }) {
  return (
    <>
      {order.returnedRefunds?.map((refund) => (
        <div key={refund.providerRefundId} class="card stuck">
          <h2>Refund of {formatMoney(refund.amount, order.currency)} was returned</h2>
          <p>{returnedAdvice(refund, order.currency)}</p>
        </div>
      ))}
    </>
  );
}

/** `money-kept` is resolved in the same way as the payment's compensation. */
export function keptMoney({ orderId, amountKept, currency }: OrderDocument): Stuck[] {
  if (amountKept === undefined) return [];
  return [
    {
      name: `Return of ${formatMoney(amountKept, currency)}`,
      isMoney: true,
      isKept: true,
      path: `/orders/${orderId}/undo`,
      step: 'payment',
      lastError: undefined,
      lastAction: undefined,
    },
  ];
}

interface KeptNoticeProps {
  readonly order: OrderDocument;
  readonly canOperate: boolean;
  readonly onResolve: (stuck: Stuck) => void;
}

export function KeptNotice({ order, canOperate, onResolve }: KeptNoticeProps) {
  const [kept] = keptMoney(order);
  if (kept === undefined) return null;
  return (
    <div class="card stuck">
      <h2>{kept.name} needs an operator</h2>
      <p>{keptAdvice(order.amountKept ?? 0, order.currency)}</p>
      {canOperate ? (
        <div class="buttons">
          <button type="button" onClick={() => onResolve(kept)}>
            Resolve
          </button>
        </div>
      ) : (
        <p>This token cannot resolve it. Ask an operator who can make changes.</p>
      )}
    </div>
  );
}

/** A failed refund that still owes money. */
interface FailedRefund extends Stuck {
  readonly owed: string;
  /** A payment outside the provider settles a whole refund, so nothing may have replaced a part of it. */
  readonly isWhole: boolean;
}

export function failedRefunds({ order, refunds }: OrderFacts): FailedRefund[] {
  return (order.failedRefunds ?? []).map(({ refundId, amountOwed }) => {
    // The refunds may have been read earlier than the order.
    const amount = refunds.find((one) => one.refundId === refundId)?.amount ?? amountOwed;
    return {
      name: `Refund of ${formatMoney(amount, order.currency)}`,
      owed: formatMoney(amountOwed, order.currency),
      isWhole: amountOwed === amount,
      isMoney: true,
      hasFailed: true,
      path: refundPath(order.orderId, refundId),
      step: 'refund',
      lastError: undefined,
      lastAction: undefined,
    };
  });
}

export function FailedRefundNotices(props: KeptNoticeProps & OrderFacts) {
  return failedRefunds(props).map((failed) => (
    <div key={failed.path} class="card stuck">
      <h2>{failed.name} did not reach the customer</h2>
      <p>
        {failed.isWhole
          ? `If it is still owed, make a new refund of ${failed.owed}, or have an operator pay it outside the provider.`
          : `Other refunds have replaced a part of it. If the rest is still owed, make a new refund of ${failed.owed}.`}
      </p>
      {failed.isWhole && props.canOperate && (
        <div class="buttons">
          <button type="button" onClick={() => props.onResolve(failed)}>
            Pay outside
          </button>
        </div>
      )}
    </div>
  ));
}
