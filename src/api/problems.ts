import { isOrderId } from '../domain/order-id.ts';
import { REFUND_FAILED } from '../orders/refund-responses.ts';
import { OUTCOME_PROBLEMS } from '../orders/responses.ts';
import { Problem } from '../platform/http/problem.ts';
import type { ProblemType } from '../platform/http/problem.ts';
import { problemTypes, PROTOCOL_PROBLEMS } from '../platform/http/protocol-problems.ts';
import type { StartProblem } from '../saga/fastify/index.ts';

export const invalid = (detail: string): Problem =>
  new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail });

const KEY_REUSED = PROTOCOL_PROBLEMS['idempotency-key-reused'];

/** The API's own problems. Protocol errors and order outcomes have their own tables. */
export const API_PROBLEMS = problemTypes({
  'card-data-refused': {
    status: 400,
    title: 'The request contains what looks like a card number',
    detail:
      'Never send card numbers. Send the payment provider\'s token as paymentMethod. If an id of 14 to 19 digits matches by chance, give it a prefix, such as "id-".',
  },
  'idempotency-key-reused': {
    ...KEY_REUSED,
    detail: `${KEY_REUSED.detail} Or look it up: an order with GET /orders?q={URL-encoded key} or "order-saga list -q KEY", and a refund with GET /orders/{orderId}/refunds. Do that first, because another key can charge or refund a second time.`,
  },
  'idempotency-key-expired': {
    status: 409,
    title: 'The key has already placed an order',
    detail:
      "That order's response is no longer stored, and the body was not compared with its request. Nothing was charged now. Read the order, and use a new key only if this is another purchase.",
  },
  'idempotency-key-taken': {
    status: 409,
    title: 'Another deployment has used this key',
    detail:
      'A deployment with another TASK_QUEUE in the same Temporal namespace has an order for this tenant and key. Nothing was charged here, but that order may be paid. Look it up there, and use a new key only if it is another purchase. Give each deployment its own namespace or tenant names.',
  },
  'request-in-progress': {
    status: 409,
    title: 'The request with this key is still in progress',
    detail:
      'Repeat the request with the same key after the time in Retry-After. Add "Prefer: wait=60" to wait for the outcome, or read the URL in Location.',
  },
  'order-not-cancellable': {
    status: 409,
    title: 'The order can no longer be cancelled',
    detail:
      'The order is confirmed. To return its money, refund it with POST /orders/{orderId}/refunds. If it has not shipped, stop its parcel first: see docs/after-checkout.md#cancel-before-shipping.',
  },
  'order-not-finished': {
    status: 409,
    title: 'The order is not finished',
    detail:
      'An order can be redacted once it and all its refunds have ended, and it needs no operator.',
  },
  'undo-not-stuck': {
    status: 409,
    title: 'This compensation does not need an operator',
    detail:
      'Only a compensation whose compensationState is "stuck" can be retried or resolved, and only until an operator has resolved it. One that a resolve holds takes only liftHold or paidOutside. An order with money-kept takes a resolve of the step payment, or a refund.',
  },
  'order-not-refundable': {
    status: 409,
    title: 'The order is not confirmed',
    detail:
      'Only a confirmed order can be refunded, or a cancelled one whose attention has money-kept. Cancel an open order instead.',
  },
  'order-disputed': {
    status: 409,
    title: 'The payment is disputed',
    detail:
      "The customer's bank has taken the money back, and the provider makes no refund unless you win the dispute. Respond to it at the provider. Do not pay by other means.",
  },
  'refund-exceeds-charge': {
    status: 422,
    title: 'The refund exceeds what remains of the charge',
    detail: 'Pending refunds count too. The field refundable says how much remains.',
  },
  'refunds-not-supported': {
    status: 422,
    title: 'This deployment cannot refund confirmed orders',
    detail: 'The payment service must offer refunds, and PAYMENT_CAPABILITIES must list "refunds".',
  },
  'restock-exceeds-order': {
    status: 422,
    title: 'The return exceeds the units that are still out',
    detail:
      'No money has moved. Pending returns count too. The field returnable lists the units that are still out.',
  },
  'returns-not-supported': {
    status: 422,
    title: 'This deployment cannot make this return',
    detail:
      'To return part of an order, the inventory service must offer returns, and INVENTORY_CAPABILITIES must list "returns".',
  },
  'refund-not-stuck': {
    status: 409,
    title: 'This refund does not need an operator',
    detail:
      'Only a step whose state is "stuck" can be retried or resolved, and only until an operator has resolved it. One that a resolve holds takes only liftHold or paidOutside. To resolve the next step with the same "why", name it in "step".',
  },
  'paid-outside-refused': {
    status: 409,
    title: 'This money cannot be paid outside the provider',
    detail:
      'Nothing was stored, so do not pay. paidOutside needs money that is owed, and that is neither pending nor disputed.',
  },
  'retry-refused': {
    status: 409,
    title: 'This refund cannot be sent as asked',
    detail:
      'Nothing was sent. A retry sends the whole refund, which must fit what remains of the charge. To lift a hold that the provider has paid in part, name those refunds in inAdditionTo.',
  },
  'refund-not-owed': {
    status: 409,
    title: 'The refund owes no such money',
    detail:
      'Nothing was stored. Only a failed refund that still owes money can be replaced or decided, and only such a refund or a stuck one can be withdrawn. If its debt offers decide, that comes before a replacement.',
  },
  'order-not-overpaid': {
    status: 409,
    title: 'The order has nothing to acknowledge',
    detail:
      'An acknowledgement needs the attention overpaid, or the refundId of one of the order’s rejectedReturns.',
  },
  'signature-invalid': {
    status: 400,
    title: 'The Stripe-Signature header is missing, wrong or too old',
    detail:
      'STRIPE_WEBHOOK_SECRET must be the signing secret of this endpoint, and no proxy may change the body.',
  },
  'notification-deferred': {
    status: 503,
    title: 'The payment notification cannot be handled now',
    detail:
      'The payment service is down, or the refund is still being stored. Send the notification again later.',
  },
  'rate-limited': {
    status: 429,
    title: 'The rate limit is exceeded',
    detail: 'Repeat the request with the same key after the time in Retry-After.',
  },
  'orders-paused': {
    status: 503,
    title: 'An operator has paused the checkout',
    detail:
      'This request has stored and charged nothing. Keep the key, and repeat the request with it later.',
  },
  'engine-unavailable': {
    status: 503,
    title: 'Temporal is unavailable',
    detail:
      'The order or refund is stored and may still start. Repeat the request with the same key after the time in Retry-After to get its outcome.',
  },
});

const OUTCOMES: Readonly<Record<string, ProblemType>> = Object.fromEntries(
  Object.values(OUTCOME_PROBLEMS).map(({ slug, status, title, detail }) => [
    slug,
    { slug, status, title, detail },
  ]),
);

/** Every problem that the API may return, by slug. */
export const ALL_PROBLEMS: ReadonlyMap<string, ProblemType> = new Map(
  Object.entries({
    ...PROTOCOL_PROBLEMS,
    ...API_PROBLEMS,
    ...OUTCOMES,
    [REFUND_FAILED.slug]: REFUND_FAILED,
  }),
);

export function toProblem({ type, id, sagaStatus, ...options }: StartProblem): Problem {
  const problemType = { ...PROTOCOL_PROBLEMS, ...API_PROBLEMS }[type];
  if (type === 'idempotency-key-expired') {
    return new Problem(problemType, {
      detail: `The key belongs to ${id}, whose status is ${sagaStatus}. ${problemType.detail}`,
      fields: { orderId: id, orderStatus: sagaStatus },
    });
  }
  const fields = id && { [isOrderId(id) ? 'orderId' : 'refundId']: id };
  return new Problem(problemType, { ...options, ...(fields && { fields }) });
}
