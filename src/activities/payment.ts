import { FAILURES } from '../domain/failures.js';
import type { Order } from '../domain/order.js';
import type { Service } from '../platform/config.js';
import type { StepAttempt } from '../saga/common/index.js';
import { postCompensation, postStep } from './downstream.js';
import type { Keyed } from './downstream.js';

export type Charge = Keyed & Pick<Order, 'amountMinor' | 'currency' | 'paymentMethod'>;
export type Refund = Keyed & { readonly chargeKey: string };

export function paymentActivities(payment: Service) {
  return {
    /** Charges once, however often it is called with the key. */
    async chargePayment(charge: Charge, attempt: StepAttempt): Promise<{ chargeKey: string }> {
      const { key, orderId, amountMinor: amount, currency, paymentMethod } = charge;
      await postStep(payment, attempt, {
        path: '/charges',
        key,
        body: { orderId, amount, currency, paymentMethod },
        isDone: (body) => body['chargeKey'] === key && body['amount'] === amount,
        rejections: { 'payment-declined': FAILURES.paymentDeclined },
      });
      return { chargeKey: key };
    },

    /** Refunds the charge, or blocks it if it has not arrived. */
    refundPayment: ({ key, orderId, chargeKey }: Refund, attempt: StepAttempt) =>
      postCompensation(payment, attempt, {
        path: '/refunds',
        key,
        body: { orderId, chargeKey },
        name: 'refund',
        outcome: 'refunded',
      }),
  };
}
