/** What has happened to an order's money at the provider, and what to do about it. */
import { disputeAdvice, duplicateAdvice, returnedAdvice } from '../../client/advice.ts';
import { rulesOutRefunds } from '../../domain/dispute.ts';
import { formatMoney } from '../../domain/money.ts';
import { overpaidWords } from '../../domain/money-words/debt-words.ts';
import type { OrderDocument } from '../documents.ts';
import { Folded, Verbatim } from '../labels.tsx';
import { Buttons } from './stuck.tsx';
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

export function DuplicateNotice({ order: { reason, failure } }: { readonly order: OrderDocument }) {
  if (reason !== 'duplicate-order') return null;
  return (
    <div class="card stuck">
      <h2>This order repeats a lost one</h2>
      <p>{duplicateAdvice(failure?.firstOrderId)}</p>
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

interface OverpaidNoticeProps {
  readonly order: OrderDocument;
  readonly canOperate: boolean;
  readonly onAcknowledge: () => void;
}

export function OverpaidNotice({ order, canOperate, onAcknowledge }: OverpaidNoticeProps) {
  if (order.overpaid === undefined) return null;
  return (
    <div class="card stuck">
      <h2>The customer may be paid twice</h2>
      <Overpayments order={order} />
      <Buttons
        buttons={[
          { label: 'Acknowledge', isMain: true, isAllowed: canOperate, press: onAcknowledge },
        ]}
      />
    </div>
  );
}

export function Overpayments({ order: { overpaid, currency } }: { readonly order: OrderDocument }) {
  return (
    <>
      {overpaid?.map((one, index) => (
        <p key={index}>{overpaidWords(one, currency)}</p>
      ))}
    </>
  );
}
