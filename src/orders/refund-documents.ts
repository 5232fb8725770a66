/** Refunds as clients see them. */
import { failureCodeOf, isLive, resolveOf } from '../domain/money-facts.js';
import { paymentWarning } from '../domain/money-statement.js';
import { formatMoney } from '../domain/money.js';
import type { ReportedRefund } from '../domain/payment-contract.js';
import { digestOf } from '../saga/client/index.js';
import { pendingSteps, withNotes } from '../saga/model/index.js';
import { refundSaga } from '../workflows/refund-saga.js';
import { documentOfAction, documentOfStep, linkTo } from './documents.js';
import type { RefundDocument, StepDocument, TemporalUi } from './documents.js';
import { detailsOf } from './steps.js';
import { withPayment } from './store/order-rows.js';
import type { OrderRow } from './store/order-rows.js';
import { moneyStepOf, openWarningOf, refundKeyOf, refundStatusOf } from './store/refund-rows.js';
import type { RefundRow } from './store/refund-rows.js';

/** Shows a refund with the status of its own saga, from which a trigger also picks the type of its event. */
export function documentOfRefund(ui: TemporalUi, row: RefundRow): RefundDocument {
  const { refundId, orderId, amountMinor, currency, restock } = row.input;
  const { reason = null, operator = null, who = null } = row.request;
  const steps = withNotes(row.steps ?? pendingSteps(refundSaga, refundId, row.plan), row);
  const { reported } = row;
  const state = steps.find(({ name }) => name === 'refund')?.state;
  const isInOperatorsHands = state === 'stuck' || state === 'resolved';
  const duplicate =
    state === 'stuck' && !reported && !resolveOf(moneyStepOf(row)) && openWarningOf(row);
  // Its document is final, and must not change when the payment is read.
  const isPaid = state === 'done' && reported?.status !== 'failed';
  return {
    refundId,
    orderId,
    amount: amountMinor,
    currency,
    status: refundStatusOf(row),
    origin: 'api',
    ...providerFieldsOf(isPaid ? undefined : reported, currency, isInOperatorsHands),
    ...(duplicate && { warning: `${whyNotSent(row, duplicate.refundIds)} ${DUPLICATE_ADVICE}` }),
    // The call may have ended since the view was read.
    ...(state === 'refused' && { pendingReason: null }),
    needsAttention: row.status === 'needs_attention',
    failureCode:
      row.failedLaterCode ?? detailsOf(steps).failureCode ?? failureCodeOf(reported) ?? null,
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
    failureCode: failureCodeOf(reported) ?? null,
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
  const { matched, others, covers, dispute } = withPayment(order, rows, order.payment).money;
  const own = rows.map((row) => {
    const isDisputed = covers.refunds.get(row.id)?.dispute === 'stands';
    const warning = isDisputed && paymentWarning([], dispute, order.input.currency);
    const reported = matched.get(row.id);
    const isPaidAnyway = moneyStepOf(row)?.state === 'refused' && reported?.status === 'succeeded';
    return {
      ...documentOfRefund(ui, { ...row, reported }),
      ...(isPaidAnyway && { status: reported.status }),
      ...(warning && { warning }),
    };
  });
  const atProvider = others
    .filter((one) => withCompensation || !one.isCompensation || one.status !== 'succeeded')
    .map((one) => documentOfReported(order, one));
  return [...own, ...atProvider]
    .map((one) => withSettlement(one, order))
    .sort((one, other) => one.createdAt.localeCompare(other.createdAt))
    .map((one, index, all) => withReplacement(one, all.slice(index + 1)));
}

/** It stays in the step's `lastError`, so it has no advice that could become wrong. */
export const whyNotSent = ({ input }: RefundRow, refundIds: readonly string[]): string =>
  `Not sent: someone has made a refund of ${formatMoney(input.amountMinor, input.currency)} at the provider since this one was requested (${refundIds.join(', ')}).`;

const DUPLICATE_ADVICE =
  'If that is the same money, and no other refund of this order counts it, resolve this refund and pay nothing. If the customer is owed both, retry it.';

function withReplacement(refund: RefundDocument, later: readonly RefundDocument[]): RefundDocument {
  const next = later.find((one) => isLive(one) && one.amount === refund.amount);
  if (isLive(refund) || next === undefined) return refund;
  const warning = `The later refund ${next.refundId} of the same amount may have replaced this one. Pay again only if the customer is owed both.`;
  return { warning, ...refund };
}

/** A failed refund is settled after its saga has ended, so its own record does not show that. */
function withSettlement(refund: RefundDocument, { settledRefunds }: OrderRow): RefundDocument {
  const { refundId } = refund;
  const settled = settledRefunds.find((one) => one.refundId === refundId);
  if (settled === undefined) return refund;
  const steps =
    refund.steps.length > 0 ? refund.steps : pendingSteps(refundSaga, refundId, ['refund']);
  // eslint-disable-next-line @typescript-eslint/no-unused-vars -- the call is known to have failed
  const resolved = ({ outcomeUnknown, ...step }: StepDocument): StepDocument => ({
    ...step,
    state: 'resolved',
    endedAt: settled.at,
    interventions: [...(step.interventions ?? []), documentOfAction(settled)],
  });
  return {
    ...refund,
    status: 'succeeded',
    // A rejected refund has returned no units.
    items: steps.some(({ state }) => state === 'refused') ? [] : refund.items,
    steps: steps.map((step) => (step.name === 'refund' ? resolved(step) : step)),
    updatedAt: settled.at > refund.updatedAt ? settled.at : refund.updatedAt,
  };
}

function providerFieldsOf(reported: ReportedRefund | undefined, currency: string, warns: boolean) {
  const warning = warns && reported && paymentWarning([reported], null, currency);
  return {
    ...(reported && { providerRefundId: reported.id }),
    pendingReason: reported?.pendingReason ?? null,
    ...(warning && { warning }),
  };
}
