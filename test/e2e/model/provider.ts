import { amountDisputed } from '../../../src/domain/dispute.ts';
import { totalOf } from '../../../src/domain/money.ts';
import type { PaymentView } from '../../../src/domain/payment-contract.ts';
import { isDashboardRefund } from '../../../src/domain/payment-view.ts';
import { isLive } from '../../../src/domain/refund.ts';
import type { ServiceProbe } from '../../support/stack.ts';

export type Provider = ReturnType<typeof providerOf>;

/** One payment at the demo provider: its own records, and what its dashboard, a bank and a cardholder can do. */
export function providerOf(payment: ServiceProbe, orderId: string) {
  const rehearse = (what: string, body: object) =>
    payment.json(`/demo/orders/${orderId}/${what}`, { method: 'POST', body: JSON.stringify(body) });

  async function read() {
    const view = (await payment.json(`/charges/${orderId}:pay`)) as unknown as PaymentView;
    const live = view.providerRefunds.filter(isLive);
    const disputed = amountDisputed(view.dispute);
    return {
      /** What the customer has, or is about to get. */
      returned: totalOf(live) + disputed,
      /** The part of it that our own calls have sent. */
      byCalls: totalOf(live.filter((one) => !isDashboardRefund(one))),
      refunded: totalOf(live.filter(({ status }) => status === 'succeeded')),
      isPending: live.some(({ status }) => status === 'pending'),
      isDisputed: view.dispute?.status === 'needs_response',
      hasDashboardRefund: live.some(isDashboardRefund),
      hasComeBack: live.length < view.providerRefunds.length || view.dispute?.status === 'won',
      isUntouched: view.providerRefunds.length === 0 && view.dispute === null,
    };
  }

  return {
    read,
    refundInDashboard: (amount: number, more: object = {}) =>
      rehearse('refunds', { amount, ...more }),
    dispute: (amount: number) => rehearse('dispute', { amount }),

    /** Ends what is pending or disputed. A refund that has succeeded can still fail. @returns what happened, if anything. */
    async decide(isForCustomer: boolean): Promise<string | false> {
      const { isPending, isDisputed, refunded } = await read();
      if (isDisputed) {
        await rehearse('dispute', { status: isForCustomer ? 'lost' : 'won' });
        return isForCustomer ? 'lose the dispute' : 'win the dispute';
      }
      if (!isPending && (isForCustomer || refunded === 0)) return false;
      await rehearse('refund-result', { status: isForCustomer ? 'succeeded' : 'failed' });
      return isForCustomer ? 'complete the refund' : 'fail the refund';
    },
  };
}
