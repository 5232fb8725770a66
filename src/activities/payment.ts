import { FAILURES } from '../domain/failures.ts';
import type { Order } from '../domain/order.ts';
import type { Service } from '../platform/config/config.ts';
import type { FlawOf } from '../platform/downstream/details.ts';
import type { StepAttempt } from '../saga/model/index.ts';
import { postCompensation, postStep } from './downstream.ts';
import type { Keyed } from './downstream.ts';

export type Charge = Keyed & Omit<Order, 'tenant' | 'items'> & { readonly keyDigest?: string };
export type ChargeRef = Keyed & { readonly chargeKey: string };
export type PartialRefund = ChargeRef & { readonly amountMinor: number };

const DECLINE = { 'payment-declined': FAILURES.paymentDeclined };

const flawOfOrderId: FlawOf = (value) =>
  typeof value === 'string' && /^[\w-]{1,64}$/.test(value) ? undefined : "is not an order's ID";

const pathOf = (chargeKey: string): string => `/charges/${encodeURIComponent(chargeKey)}`;

/**
 * Makes the activities that call the payment service.
 *
 * @param hasPending whether the service has that capability. Without it, a 202 is an unknown result.
 */
export function paymentActivities(payment: Service, hasPending: boolean) {
  return {
    /** Charges once, however often it is called with the key. With manual capture it only authorizes. */
    chargePayment(charge: Charge, attempt: StepAttempt) {
      const { key, orderId, amountMinor: amount, currency, paymentMethod } = charge;
      const { paymentCustomer, returnUrl, description, keyDigest } = charge;
      return postStep(payment, attempt, {
        path: charge.capture === 'manual' ? '/authorizations' : '/charges',
        key,
        body: { orderId, amount, currency, paymentMethod, paymentCustomer, returnUrl, description },
        // A header, because a repeat may lack it, and must have the same body.
        headers: keyDigest === undefined ? {} : { 'order-saga-key-digest': keyDigest },
        isDone: (result) => result['chargeKey'] === key && result['amount'] === amount,
        needs: 'the "chargeKey" and "amount" of the call',
        checksState: true,
        isPending: (result) => hasPending && result['chargeKey'] === key,
        rejections: { ...DECLINE, 'duplicate-order': FAILURES.duplicateOrder },
        flaws: { firstOrderId: flawOfOrderId },
      });
    },

    /** Takes the money of an authorization. */
    capturePayment: ({ key, orderId, chargeKey }: ChargeRef, attempt: StepAttempt) =>
      postStep(payment, attempt, {
        path: `${pathOf(chargeKey)}/capture`,
        key,
        body: { orderId },
        isDone: (body) => body['chargeKey'] === chargeKey,
        needs: 'the "chargeKey" of the call',
        checksState: true,
        rejections: DECLINE,
      }),

    /** Refunds the charge, cancels it if it has taken no money, or blocks it if it has not arrived. */
    refundPayment: ({ key, orderId, chargeKey }: ChargeRef, attempt: StepAttempt) =>
      postCompensation(payment, attempt, {
        path: '/refunds',
        key,
        body: { orderId, chargeKey },
        name: 'refund',
        outcome: 'refunded',
      }),

    /** Refunds an amount of a confirmed order's charge, once per key. */
    refundAmount: (refund: PartialRefund, attempt: StepAttempt) =>
      postStep(payment, attempt, {
        path: `${pathOf(refund.chargeKey)}/refunds`,
        key: refund.key,
        body: { orderId: refund.orderId, amount: refund.amountMinor },
        isDone: (body) => body['refundKey'] === refund.key && body['amount'] === refund.amountMinor,
        needs: 'the "refundKey" and "amount" of the call',
        checksState: true,
        isPending: (body) => body['refundKey'] === refund.key,
        rejections: { 'refund-failed': FAILURES.refundFailed },
      }),
  };
}
