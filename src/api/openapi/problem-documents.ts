import type { OpenAPIV3_1 } from 'openapi-types';
import { REFUND_FAILED, refundResponseOf } from '../../orders/refund-responses.ts';
import { OUTCOME_PROBLEMS, responseOf } from '../../orders/responses.ts';
import { Problem, problemBody } from '../../platform/http/problem.ts';
import type { ProblemType } from '../../platform/http/problem.ts';
import { cancelledOutcome } from '../../saga/model/index.ts';
import { ALL_PROBLEMS } from '../problems.ts';
import type { Header } from './headers.ts';

export const EXAMPLE_ORDER_ID = 'ORD-019ade0f6b1c7d20a4e81f0c2b3d4e5f';
export const EXAMPLE_REFUND_ID = 'REF-7d1c0b5e2a9f48c3b6e0d4a1f8c2e957';
export const EXAMPLE_SAGA_ID = 'order-5f0c1a7e9b2d4836a1c0e7f2d3b4a596';
const EXAMPLE_FIRST_ORDER_ID = 'ORD-019ade0c41a87b3e9c52d7f06e1a8b34';
const EXAMPLE_CHECK = { name: 'postgres', ok: false, detail: 'not reachable' };
const EXAMPLE_REQUEST_ID = '0b8f6d1e-3c57-4f0a-9d24-7e5a1c2b3d4f';

/** The problems that have the field `orderId`. */
const WITH_ORDER = [
  'engine-unavailable',
  'idempotency-key-expired',
  'order-not-cancellable',
  'undo-not-stuck',
  'paid-outside-refused',
  'retry-refused',
  'refund-not-owed',
  'order-not-overpaid',
  'order-not-refundable',
  'order-disputed',
  'refund-exceeds-charge',
  'refunds-not-supported',
  'restock-exceeds-order',
  'returns-not-supported',
];

/** The headers of a stored final response. */
const OUTCOME_HEADERS = ['Location', 'Idempotent-Replayed?', 'Preference-Applied?'] as const;
const PROBLEM_HEADERS: Readonly<Record<string, readonly Header[]>> = {
  unauthorized: ['WWW-Authenticate'],
  'method-not-allowed': ['Allow'],
  'request-in-progress': ['Location', 'Retry-After'],
  'refund-failed': OUTCOME_HEADERS,
  'notification-deferred': ['Retry-After'],
  'rate-limited': ['Retry-After'],
  overloaded: ['Retry-After'],
  'not-ready': ['Retry-After'],
  'store-unavailable': ['Retry-After'],
  'orders-paused': ['Retry-After'],
  'engine-unavailable': ['Location?', 'Retry-After'],
};

export function headersOfProblem(slug: string): readonly Header[] {
  const own = isOutcome(slug) ? OUTCOME_HEADERS : (PROBLEM_HEADERS[slug] ?? []);
  return ['Cache-Control', ...own];
}

/** An example of each problem with all its fields, by slug. */
export const problemExamples = (): Record<string, OpenAPIV3_1.ExampleObject> =>
  Object.fromEntries(
    [...ALL_PROBLEMS.values()].map((type) => [
      type.slug,
      { summary: type.title, value: JSON.parse(exampleOf(type)) as unknown },
    ]),
  );

function exampleOf(type: ProblemType): string {
  if (isOutcome(type.slug)) {
    const details = {
      ...(type.slug === 'payment-declined' && { declineCode: 'insufficient_funds' }),
      skus: ['BOOK'],
      firstOrderId: EXAMPLE_FIRST_ORDER_ID,
    };
    const outcome = cancelledOutcome(type.slug);
    const order = { responseVersion: 2 } as const;
    return responseOf(outcome, EXAMPLE_ORDER_ID, EXAMPLE_SAGA_ID, order, [
      { name: 'payment', state: 'refused', details },
      { name: 'check#fraud', state: 'refused', details: { code: 'too-risky' } },
    ]).body;
  }
  if (type === REFUND_FAILED) {
    const refund = {
      refundId: EXAMPLE_REFUND_ID,
      orderId: EXAMPLE_ORDER_ID,
      amountMinor: 1,
      currency: 'USD',
      restock: false,
    };
    return refundResponseOf(cancelledOutcome(type.slug), refund).body;
  }
  const fields = {
    ...(WITH_ORDER.includes(type.slug) && { orderId: EXAMPLE_ORDER_ID }),
    ...(type.slug === 'idempotency-key-expired' && { orderStatus: 'confirmed' }),
    ...(type.slug === 'refund-exceeds-charge' && { refundable: 100 }),
    ...(type.slug === 'restock-exceeds-order' && { returnable: [{ sku: 'BOOK', quantity: 1 }] }),
    ...(type.slug === 'not-ready' && { checks: [EXAMPLE_CHECK] }),
  };
  return problemBody(new Problem(type, { fields }), EXAMPLE_REQUEST_ID);
}

export const isOutcome = (slug: string): boolean => slug in OUTCOME_PROBLEMS;
