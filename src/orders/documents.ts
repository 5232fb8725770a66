/** Orders and refunds as clients see them: in responses, in event streams and in webhooks. */
import { compensationOutcomeOf } from '../domain/money-statement.js';
import type { Order } from '../domain/order.js';
import type { RefundStatus } from '../domain/refund.js';
import { pendingSteps, withNotes } from '../saga/model/index.js';
import type { StepRecord } from '../saga/model/index.js';
import type { OrderRow } from './store/order-rows.js';
import type { RefundRow } from './store/refund-rows.js';
import { refundSaga } from '../workflows/refund-saga.js';
import type { OrderSchema, RefundSchema, StepSchema } from './document-schemas.js';
import type { DocumentOf } from './schema-parts.js';
import { stepsOf } from './steps.js';

export interface TemporalUi {
  readonly namespace: string;
  /** Undefined if there is no Web UI to link to. */
  readonly temporalUiUrl: string | undefined;
}

export type OrderDocument = DocumentOf<typeof OrderSchema>;
export type RefundDocument = DocumentOf<typeof RefundSchema>;
export type StepDocument = DocumentOf<typeof StepSchema>;

export function documentOfRow(ui: TemporalUi, row: OrderRow): OrderDocument {
  const { input: order, workflowId, status, cancelRequestedAt } = row;
  const steps = withNotes(stepsOf(row), row);
  const { paymentId, declineCode, skus } = detailsOf(steps);
  const payment = steps.find(({ name }) => name === 'payment');
  const isCompensated = payment !== undefined && wasRefunded(payment, order);
  return {
    orderId: order.orderId,
    sagaId: workflowId,
    tenant: row.tenant,
    status,
    attention: row.attention,
    userId: row.userId,
    reference: row.reference,
    metadata: row.metadata,
    amount: order.amountMinor,
    amountRefunded: isCompensated ? order.amountMinor : row.amountRefunded,
    currency: order.currency,
    items: order.items,
    paymentId: paymentId ?? null,
    nextAction: null,
    steps: steps.map(documentOfStep),
    reason: status === 'cancelled' ? row.reason : null,
    failure:
      (declineCode ?? skus) === undefined
        ? null
        : { ...(declineCode && { declineCode }), ...(skus && { skus }) },
    cancelRequest: cancelRequestedAt && { at: cancelRequestedAt.toISOString(), ...row.cancelledBy },
    createdAt: row.createdAt.toISOString(),
    updatedAt: row.updatedAt.toISOString(),
    temporalUi: linkTo(ui, workflowId),
  };
}

export function documentOfRefund(ui: TemporalUi, row: RefundRow): RefundDocument {
  const { refundId, orderId, amountMinor, currency, restock } = row.input;
  const { reason = null, operator = null, who = null } = row.request;
  const steps = withNotes(row.steps ?? pendingSteps(refundSaga, refundId, row.plan ?? []), row);
  return {
    refundId,
    orderId,
    amount: amountMinor,
    currency,
    status: refundStatusOf(row),
    needsAttention: row.status === 'needs_attention',
    failureCode: row.failedLaterCode ?? detailsOf(steps).failureCode ?? null,
    reason,
    restock,
    operator,
    who,
    steps: steps.map(documentOfStep),
    createdAt: row.createdAt.toISOString(),
    updatedAt: row.updatedAt.toISOString(),
    temporalUi: linkTo(ui, row.workflowId),
  };
}

export function refundStatusOf({ status, hasFailedLater }: RefundRow): RefundStatus {
  if (status === 'cancelled' || hasFailedLater) return 'failed';
  return status === 'confirmed' ? 'succeeded' : 'pending';
}

export function documentOfStep(step: StepRecord): StepDocument {
  // eslint-disable-next-line @typescript-eslint/no-unused-vars -- the details have fields of their own in the document
  const { details, ...shown } = step;
  const outcome = compensationOutcomeOf(step);
  return { ...shown, ...(outcome !== undefined && { compensationOutcome: outcome }) };
}

/** What the services have reported. The activities check the types. */
interface Details {
  readonly paymentId?: string;
  readonly declineCode?: string;
  readonly failureCode?: string;
  readonly skus?: readonly string[];
}

const detailsOf = (steps: readonly StepRecord[]): Details =>
  Object.assign({}, ...steps.map(({ details }) => details)) as Details;

/** Workflow version 1 stores no outcome. There, a charge that was compensated was refunded. */
function wasRefunded(payment: StepRecord, { capture }: Order): boolean {
  const isReversed = payment.state === 'done' && payment.compensationState === 'done' && !capture;
  return (compensationOutcomeOf(payment) ?? (isReversed && 'refunded')) === 'refunded';
}

function linkTo({ namespace, temporalUiUrl }: TemporalUi, workflowId: string): string | null {
  if (temporalUiUrl === undefined) return null;
  const path = `namespaces/${encodeURIComponent(namespace)}/workflows/${encodeURIComponent(workflowId)}`;
  return `${temporalUiUrl.replace(/\/+$/, '')}/${path}`;
}
