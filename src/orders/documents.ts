/** Orders and refunds as clients see them: in responses, in event streams and in webhooks. */
import {
  compensationOutcomeOf,
  isKnownCharged,
  paymentWarning,
} from '../domain/money-statement.js';
import { formatMoney } from '../domain/money.js';
import type { Settlement } from '../domain/order-money.js';
import type { ReportedRefund } from '../domain/payment-contract.js';
import { digestOf } from '../saga/client/index.js';
import { pendingSteps, withNotes } from '../saga/model/index.js';
import type { StepRecord } from '../saga/model/index.js';
import { refundSaga } from '../workflows/refund-saga.js';
import type { OrderSchema, RefundSchema, StepSchema } from './document-schemas.js';
import type { DocumentOf } from './schema-parts.js';
import { detailsOf, stepsOf } from './steps.js';
import { withPayment } from './store/order-rows.js';
import type { OrderRow } from './store/order-rows.js';
import { refundKeyOf, refundStatusOf } from './store/refund-rows.js';
import type { RefundRow } from './store/refund-rows.js';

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
  const { amountRefunded, amountPending, amountKept, amountSettled, dispute } = row.money;
  return {
    orderId: order.orderId,
    sagaId: workflowId,
    tenant: row.tenant,
    status,
    attention: row.attention,
    userId: row.userId,
    reference: row.reference,
    description: order.description ?? null,
    metadata: row.metadata,
    amount: order.amountMinor,
    amountRefunded,
    ...(amountPending > 0 && { amountPending }),
    ...(amountKept > 0 && { amountKept }),
    ...(amountSettled > 0 && { amountSettled }),
    dispute,
    currency: order.currency,
    items: order.items,
    returnable: row.returnable,
    paymentId: paymentId ?? null,
    nextAction: null,
    steps: steps.map((step) => documentOfStep(withSettlements(step, row.payment?.settlements))),
    reason: status === 'cancelled' ? row.reason : null,
    failure:
      (declineCode ?? skus) === undefined
        ? null
        : { ...(declineCode && { declineCode }), ...(skus && { skus }) },
    cancelRequest: cancelRequestedAt && { at: cancelRequestedAt.toISOString(), ...row.cancelledBy },
    createdAt: row.createdAt.toISOString(),
    updatedAt: row.updatedAt.toISOString(),
    ...(row.redactedAt && { redactedAt: row.redactedAt.toISOString() }),
    temporalUi: linkTo(ui, workflowId),
  };
}

export function documentOfRefund(ui: TemporalUi, row: RefundRow): RefundDocument {
  const { refundId, orderId, amountMinor, currency, restock } = row.input;
  const { reason = null, operator = null, who = null } = row.request;
  const steps = withNotes(row.steps ?? pendingSteps(refundSaga, refundId, row.plan ?? []), row);
  const { reported } = row;
  const state = steps.find(({ name }) => name === 'refund')?.state;
  const isInOperatorsHands = state === 'stuck' || state === 'resolved';
  // Its document is final, and must not change when the payment is read.
  const isPaid = state === 'done' && reported?.status !== 'failed';
  return {
    refundId,
    orderId,
    amount: amountMinor,
    currency,
    status:
      state === 'refused' && reported?.status === 'succeeded' ? 'succeeded' : refundStatusOf(row),
    origin: 'api',
    ...providerFieldsOf(isPaid ? undefined : reported, currency, isInOperatorsHands),
    // The call may have ended since the view was read.
    ...(state === 'refused' && { pendingReason: null }),
    needsAttention: row.status === 'needs_attention',
    failureCode: row.failedLaterCode ?? detailsOf(steps).failureCode ?? failureCodeOf(reported),
    reason,
    restock,
    items: row.items,
    operator,
    who,
    steps: steps.map(documentOfStep),
    createdAt: row.createdAt.toISOString(),
    updatedAt: row.updatedAt.toISOString(),
    temporalUi: linkTo(ui, row.workflowId),
  };
}

/** A refund that the provider has, and that no request to this order accounts for. */
export function documentOfReported(order: OrderRow, reported: ReportedRefund): RefundDocument {
  const { id, refundKey, isCompensation, amount, status, createdAt } = reported;
  const { orderId, currency } = order.input;
  // A restore may have lost the row of a refund that was requested here.
  const ownId = /^REF-[0-9a-f]{32}/.exec(refundKey ?? '')?.[0];
  const isOwn = ownId !== undefined && refundKey === refundKeyOf(ownId);
  return {
    refundId: isOwn ? ownId : `REF-${digestOf(`${orderId}:${id}`).slice(0, 32)}`,
    orderId,
    amount,
    currency,
    status,
    origin: isOwn || isCompensation ? 'api' : 'provider',
    ...providerFieldsOf(reported, currency, isCompensation),
    needsAttention: false,
    failureCode: failureCodeOf(reported),
    reason: isCompensation ? order.reason : null,
    restock: false,
    items: [],
    operator: null,
    who: null,
    steps: [],
    createdAt,
    updatedAt: order.payment?.seenAt[`${id}:${status}`] ?? createdAt,
    temporalUi: null,
  };
}

/** All refunds of an order, oldest first. A compensation that has succeeded shows in the order's steps instead. */
export function refundDocuments(
  ui: TemporalUi,
  order: OrderRow,
  rows: readonly RefundRow[],
  { withCompensation = false } = {},
): RefundDocument[] {
  const { matched, others } = withPayment(order, rows, order.payment).money;
  const own = rows.map((row) => documentOfRefund(ui, { ...row, reported: matched.get(row.id) }));
  const outside = others
    .filter((one) => withCompensation || !one.isCompensation || one.status !== 'succeeded')
    .map((one) => documentOfReported(order, one));
  return [...own, ...outside].sort((one, other) => one.createdAt.localeCompare(other.createdAt));
}

/** What an operator must know before they return an order's money by other means, if anything. */
export function resolveWarning({
  payment,
  input,
  status,
  steps,
  money,
}: OrderRow): string | undefined {
  if (payment === null) return undefined;
  const { providerRefunds, dispute, amountCharged } = payment.view;
  const held = amountCharged - money.amountRefunded;
  const isUnexpected = status === 'needs_attention' && held > 0 && !isKnownCharged(steps ?? []);
  return (
    paymentWarning(providerRefunds, dispute, input.currency) ??
    (isUnexpected
      ? `The payment has succeeded, so the provider holds ${formatMoney(held, input.currency)}. Wait until the step is no longer stuck. If it is then resolved, return that money by other means.`
      : undefined)
  );
}

const failureCodeOf = (reported: ReportedRefund | undefined): string | null =>
  reported?.status === 'failed' ? (reported.failureCode ?? reported.status) : null;

function providerFieldsOf(reported: ReportedRefund | undefined, currency: string, warns: boolean) {
  const warning = warns && reported && paymentWarning([reported], null, currency);
  return {
    ...(reported && { providerRefundId: reported.id }),
    pendingReason: reported?.pendingReason ?? null,
    ...(warning && { warning }),
  };
}

/** A resolve of `money-kept` comes after the saga has ended, so the step's own record does not have it. */
function withSettlements(step: StepRecord, settlements: readonly Settlement[] = []): StepRecord {
  if (step.name !== 'payment' || settlements.length === 0) return step;
  // eslint-disable-next-line @typescript-eslint/no-unused-vars -- the order has the sum
  const resolves = settlements.map(({ amount, ...resolve }) => resolve);
  const interventions = [...(step.interventions ?? []), ...resolves];
  return { ...step, compensationState: 'resolved', interventions };
}

export function documentOfStep(step: StepRecord): StepDocument {
  // eslint-disable-next-line @typescript-eslint/no-unused-vars -- the details have fields of their own in the document
  const { details, ...shown } = step;
  const outcome = compensationOutcomeOf(step);
  return { ...shown, ...(outcome !== undefined && { compensationOutcome: outcome }) };
}

function linkTo({ namespace, temporalUiUrl }: TemporalUi, workflowId: string): string | null {
  if (temporalUiUrl === undefined) return null;
  const path = `namespaces/${encodeURIComponent(namespace)}/workflows/${encodeURIComponent(workflowId)}`;
  return `${temporalUiUrl.replace(/\/+$/, '')}/${path}`;
}
