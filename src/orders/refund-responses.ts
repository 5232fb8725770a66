import type { Refund, RefundStatus } from '../domain/refund.ts';
import type { ProblemType } from '../platform/http/problem.ts';
import type { SagaOutcome } from '../saga/model/index.ts';
import type { StoredResponse } from '../saga/postgres/index.ts';
import type { ReportedStep } from './steps.ts';
import { isWithdrawn } from './store/refund-rows.ts';

export const REFUND_FAILED: ProblemType = {
  slug: 'refund-failed',
  status: 422,
  title: 'The refund was rejected',
  detail:
    'The payment provider rejected the refund, and its money is still owed. Read the refund for its failureCode. To try again, repeat the request under a new key, with this refundId as replaces.',
};

const WITHDRAWN_DETAIL =
  'An operator has withdrawn the refund, because it is not owed. Do not request it again.';

const locationOf = ({ orderId, refundId }: Refund): string =>
  `/orders/${orderId}/refunds/${refundId}`;

function bodyOf(
  { refundId, orderId, amountMinor: amount, currency }: Refund,
  status: RefundStatus,
) {
  return { refundId, orderId, amount, currency, status };
}

export function pendingRefundResponse(refund: Refund) {
  return {
    headers: { location: locationOf(refund), 'retry-after': '1' },
    body: bodyOf(refund, 'pending'),
  };
}

export function refundResponseOf(
  outcome: SagaOutcome,
  refund: Refund,
  steps: readonly ReportedStep[] = [],
): StoredResponse {
  const location = locationOf(refund);
  if (outcome.status === 'confirmed') {
    return {
      status: 201,
      headers: { 'content-type': 'application/json; charset=utf-8', location },
      body: JSON.stringify(bodyOf(refund, 'succeeded')),
    };
  }
  const { slug, status, title } = REFUND_FAILED;
  const detail = steps.some(isWithdrawn) ? WITHDRAWN_DETAIL : REFUND_FAILED.detail;
  const { refundId, orderId } = refund;
  return {
    status,
    headers: { 'content-type': 'application/problem+json; charset=utf-8', location },
    body: JSON.stringify({ type: `/problems/${slug}`, title, status, detail, refundId, orderId }),
  };
}
