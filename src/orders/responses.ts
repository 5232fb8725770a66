import { ORDER_REJECTED } from '../domain/added-steps.ts';
import { mintedAtMs } from '../domain/order-id.ts';
import type { Order } from '../domain/order.ts';
import { expiredReason, stepOf, unavailableReason } from '../saga/model/index.ts';
import type { SagaOutcome } from '../saga/model/index.ts';
import type { StoredResponse } from '../saga/postgres/index.ts';
import { orderSaga } from '../workflows/order-saga.ts';
import { detailsOf } from './steps.ts';
import type { ReportedStep } from './steps.ts';

interface OutcomeProblem {
  readonly slug: string;
  readonly status: number;
  readonly title: string;
  readonly detail: string;
  /** `true` on the 502s, so that a client does not retry them as transient errors. */
  readonly final?: true;
}

const ORDER_CANCELLED: OutcomeProblem = {
  slug: 'order-cancelled',
  status: 422,
  title: 'The order was cancelled',
  detail:
    'The order was cancelled and everything done for it was undone. To order again use a new key.',
};

const PAYMENT_DECLINED: OutcomeProblem = {
  slug: 'payment-declined',
  status: 402,
  title: 'The payment was declined',
  detail:
    'The payment service declined the charge; nothing was taken. To try another payment method use a new key.',
};

const PAYMENT_UNAVAILABLE: OutcomeProblem = {
  slug: 'payment-unavailable',
  status: 502,
  title: 'The payment service gave no usable answer in time',
  detail:
    'The charge could not be confirmed before its deadline and was undone; to try again use a new key.',
  final: true,
};

const COMPENSATED = 'Everything done for the order was compensated. To try again, use a new key.';

/** Stored responses contain these texts, so they never change. */
const PROBLEMS = {
  'payment-declined': PAYMENT_DECLINED,
  'capture-declined': PAYMENT_DECLINED,
  // It has no `final`, so that a client throws it, and does not offer a new attempt.
  'duplicate-order': {
    slug: 'duplicate-order',
    status: 409,
    title: 'The key has placed an order that a restore has lost',
    detail:
      'That order may be paid. Nothing was charged again. Do not order again under a new key before the shop has checked it.',
  },
  'payment-expired': {
    slug: 'payment-expired',
    status: 402,
    title: 'The payment was not completed in time',
    detail:
      'The payment was still pending at its deadline and was cancelled. Nothing stays charged. To try again, use a new key.',
  },
  'out-of-stock': {
    slug: 'out-of-stock',
    status: 422,
    title: 'An item is out of stock',
    detail:
      'The items could not be reserved and the charge was refunded. To order something else use a new key.',
  },
  [ORDER_REJECTED]: {
    slug: ORDER_REJECTED,
    status: 422,
    title: 'The shop rejected the order',
    detail: COMPENSATED,
  },
  'order-cancelled': ORDER_CANCELLED,
  'resolved-by-operator': ORDER_CANCELLED,
  'payment-unavailable': PAYMENT_UNAVAILABLE,
  'capture-unavailable': PAYMENT_UNAVAILABLE,
  'inventory-unavailable': {
    slug: 'inventory-unavailable',
    status: 502,
    title: 'The inventory service gave no usable answer in time',
    detail:
      'The items could not be reserved before the deadline; the charge and the reservation were undone; to try again use a new key.',
    final: true,
  },
} satisfies Readonly<Record<string, OutcomeProblem>>;

/** This text is used from response version 2. With manual capture, the items are reserved before any money is taken. */
const OUT_OF_STOCK_AUTHORIZED: OutcomeProblem = {
  ...PROBLEMS['out-of-stock'],
  detail:
    'The items could not be reserved. The hold on the payment was released, and nothing was charged. To order something else, use a new key.',
};

/** The problems for reasons that have no text above. */
const DEFAULT_PROBLEMS = Object.keys(orderSaga.steps).flatMap((name): OutcomeProblem[] => [
  ...Object.values(stepOf(orderSaga, name).rejections ?? {}).map((slug) => ({
    slug,
    status: 422,
    title: `The ${name} service rejected the order`,
    detail: COMPENSATED,
  })),
  ...(stepOf(orderSaga, name).wait ? [expiredReason(name)] : []).map((slug) => ({
    slug,
    status: 422,
    title: `The ${name} step was still pending at its deadline`,
    detail: COMPENSATED,
  })),
  {
    slug: unavailableReason(name),
    status: 502,
    title: `The ${name} service gave no usable response in time`,
    detail: COMPENSATED,
    final: true,
  },
]);

/** The problems that an order can end with, by cancel reason. */
export const OUTCOME_PROBLEMS: Readonly<Record<string, OutcomeProblem>> = {
  ...PROBLEMS,
  ...Object.fromEntries(
    DEFAULT_PROBLEMS.filter(({ slug }) => !(slug in PROBLEMS)).map((one) => [one.slug, one]),
  ),
};

/** `saga.reject` takes any reason. One that no step declares counts as `order-rejected`. */
export const declaredReasonOf = (reason: string): string =>
  Object.hasOwn(OUTCOME_PROBLEMS, reason) ? reason : ORDER_REJECTED;

const problemOf = (reason: string): OutcomeProblem =>
  OUTCOME_PROBLEMS[declaredReasonOf(reason)] as OutcomeProblem;

/** The fields of `order-rejected`. Empty for any other problem. */
export function rejectionOf(
  reason: string,
  steps: readonly ReportedStep[],
): { readonly step?: string; readonly code?: string } {
  if (declaredReasonOf(reason) !== reason) return { code: reason };
  const step = steps.findLast(({ state }) => state === 'refused');
  if (reason !== ORDER_REJECTED || step === undefined) return {};
  const code = step.details?.['code'];
  return { step: step.name, ...(typeof code === 'string' && { code }) };
}

/** The 202 of an open order. `Retry-After` is a tenth of the order's age, from 1 s to a minute. */
export function pendingResponse(orderId: string, workflowId: string) {
  const seconds = Math.floor((Date.now() - mintedAtMs(orderId)) / 10_000);
  return {
    headers: {
      location: `/orders/${orderId}`,
      'retry-after': String(Math.min(Math.max(1, seconds), 60)),
    },
    body: { orderId, sagaId: workflowId, status: 'processing' },
  };
}

/** The final response. A change of its bytes needs a new `responseVersion`: any release may end an open order. */
export function responseOf(
  outcome: SagaOutcome,
  orderId: string,
  workflowId: string,
  { capture, responseVersion }: Pick<Order, 'capture' | 'responseVersion'>,
  steps: readonly ReportedStep[] = [],
): StoredResponse {
  const location = `/orders/${orderId}`;
  if (outcome.status === 'confirmed') {
    return {
      status: 201,
      headers: { 'content-type': 'application/json; charset=utf-8', location },
      body: JSON.stringify({ orderId, sagaId: workflowId, status: 'confirmed' }),
    };
  }
  const wasAuthorized =
    outcome.reason === 'out-of-stock' && capture === 'manual' && responseVersion === 2;
  const { slug, status, title, detail, final } = wasAuthorized
    ? OUT_OF_STOCK_AUTHORIZED
    : problemOf(outcome.reason);
  const problem = { type: `/problems/${slug}`, title, status, detail };
  const { declineCode, skus, firstOrderId } = detailsOf(responseVersion === 2 ? steps : []);
  return {
    status,
    headers: { 'content-type': 'application/problem+json; charset=utf-8', location },
    body: JSON.stringify({
      ...problem,
      ...(final === undefined ? {} : { final }),
      orderId,
      sagaId: workflowId,
      ...(slug === 'payment-declined' && { declineCode }),
      ...(slug === 'out-of-stock' && { skus }),
      ...(slug === 'duplicate-order' && { firstOrderId }),
      ...rejectionOf(outcome.reason, steps),
    }),
  };
}
