/** What has happened to an order's money at the provider, and what to do about it. */
import { disputeAdvice, keptAdvice, returnedAdvice } from '../../client/advice.js';
import { rulesOutRefunds } from '../../domain/dispute.js';
import { formatMoney } from '../../domain/money.js';
import type { OrderDocument, RefundDocument } from '../documents.js';
import { Folded, Verbatim } from '../labels.js';
import type { Stuck } from './stuck.js';
import { reasonText } from './timeline.js';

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

interface FailedRefundNoticeProps {
  readonly refund: RefundDocument;
  readonly onResolve: (stuck: Stuck) => void;
}

export function FailedRefundNotice({ refund, onResolve }: FailedRefundNoticeProps) {
  const { orderId, refundId, amount, currency } = refund;
  const failed: Stuck = {
    name: `Refund of ${formatMoney(amount, currency)}`,
    isMoney: true,
    hasFailed: true,
    path: `/orders/${orderId}/refunds/${refundId}`,
    step: 'refund',
    lastError: undefined,
    lastAction: undefined,
  };
  return (
    <div class="card">
      <h2>{failed.name} did not reach the customer</h2>
      <p>If it is still owed, make a new refund, or pay it outside the provider.</p>
      <div class="buttons">
        <button type="button" onClick={() => onResolve(failed)}>
          Pay outside
        </button>
      </div>
    </div>
  );
}

/** The failed refunds that no later refund of the same amount has replaced. */
export const unreplacedRefunds = (oldestFirst: readonly RefundDocument[]): RefundDocument[] =>
  oldestFirst.filter(
    ({ status, amount }, index) =>
      status === 'failed' && !oldestFirst.slice(index + 1).some((later) => later.amount === amount),
  );
