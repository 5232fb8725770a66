/** What a newer view of a payment cannot take back. */
import type { PaymentView, ReportedRefund } from '../../payment-contract.ts';

/**
 * A dispute that is no longer reported keeps its last status, because nobody has said who has won. A refund that has
 * succeeded and is pending again keeps its status too, and counts as returned.
 */
export function withKnownFacts(view: PaymentView, known: PaymentView | undefined): PaymentView {
  if (known === undefined) return view;
  const paid = new Map(
    known.providerRefunds
      .filter(({ status }) => status === 'succeeded')
      .map((one) => [one.id, one]),
  );
  return {
    ...view,
    providerRefunds: view.providerRefunds.map((one) => withReturn(one, paid.get(one.id))),
    dispute: view.dispute ?? known.dispute,
  };
}

function withReturn(refund: ReportedRefund, paid: ReportedRefund | undefined): ReportedRefund {
  if (paid === undefined || refund.status !== 'pending') return refund;
  const returnedReason = refund.pendingReason ?? paid.returnedReason ?? refund.status;
  return { ...refund, status: 'succeeded', pendingReason: null, returnedReason };
}
