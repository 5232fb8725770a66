/** Refunds as clients see them. */
import {
  failureCodeOf,
  isLive,
  paymentWarning,
  resolveOf,
  totalOf,
  whyOwedAgain,
} from '../domain/account/index.ts';
import type { Money, OtherRefund } from '../domain/account/index.ts';
import { formatMoney } from '../domain/money.ts';
import type { ReportedRefund } from '../domain/payment-contract.ts';
import type { Refund } from '../domain/refund.ts';
import { pendingSteps, withNotes } from '../saga/model/index.ts';
import { refundSaga } from '../workflows/refund-saga.ts';
import { documentOfAction, documentOfStep, holdField, linkTo } from './documents.ts';
import type { RefundDocument, StepDocument, TemporalUi } from './documents.ts';
import { detailsOf } from './steps.ts';
import { withPayment } from './store/order-rows.ts';
import type { OrderRow } from './store/order-rows.ts';
import { moneyStepOf, refundIdOf, refundIdOfKey, refundStatusOf } from './store/refund-rows.ts';
import type { RefundRow } from './store/refund-rows.ts';

/** Shows a refund with the status of its own saga, from which a trigger also picks the type of its event. */
export function documentOfRefund(ui: TemporalUi, row: RefundRow): RefundDocument {
  const { refundId, orderId, amountMinor, currency, restock } = row.input;
  const { reason = null, operator = null, who = null } = row.request;
  const steps = withNotes(row.steps ?? pendingSteps(refundSaga, refundId, row.plan), row);
  const { reported } = row;
  const state = steps.find(({ name }) => name === 'refund')?.state;
  const isInOperatorsHands = state === 'stuck' || state === 'resolved';
  const stoppedBy = state === 'stuck' && !resolveOf(moneyStepOf(row)) ? row.stoppedBy : [];
  const duplicate = stoppedBy.length > 0 && row.hold === undefined;
  // Its document is final, and must not change when the payment is read.
  const isPaid = state === 'done' && reported?.status !== 'failed';
  return {
    refundId,
    orderId,
    reference: row.reference,
    amount: amountMinor,
    currency,
    status: refundStatusOf(row),
    origin: 'api',
    ...providerFieldsOf(isPaid ? undefined : reported, currency, isInOperatorsHands),
    ...(duplicate && { warning: `${whyNotSent(row, stoppedBy)} ${DUPLICATE_ADVICE}` }),
    ...(stoppedBy.length > 0 && { stoppedBy: stoppedBy.map(({ id }) => id) }),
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
    steps: steps.map((step) => ({
      ...documentOfStep(step),
      ...(step.name === 'refund' && holdField(step, step.state, row.hold)),
    })),
    createdAt: row.createdAt.toISOString(),
    updatedAt: row.updatedAt.toISOString(),
    temporalUi: linkTo(ui, row.workflowId),
  };
}

/** A refund that the provider has, and that no request to this order accounts for. */
export function documentOfReported(order: OrderRow, reported: OtherRefund): RefundDocument {
  const { id, refundKey, isCompensation, amount, status, createdAt, partOf, isOutside } = reported;
  const { orderId, currency } = order.input;
  const isOwn = refundIdOfKey(refundKey) !== undefined;
  return {
    refundId: refundIdOf(orderId, reported),
    orderId,
    reference: order.reference,
    amount,
    currency,
    status,
    origin: isOwn || isCompensation || isOutside ? 'api' : 'provider',
    ...providerFieldsOf(isOutside ? undefined : reported, currency, isCompensation),
    ...(isOutside && {
      warning: `An operator has paid this part of ${partOf} outside the provider.`,
    }),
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
  const { money, failedRefunds } = withPayment(order, rows, order.payment);
  const { matched, others, covers, dispute } = money;
  const own = rows.map((row) => {
    const isDisputed = covers.refunds.get(row.id)?.dispute === 'stands';
    const warning =
      partlyPaidWarning(money, row.input) ??
      (isDisputed && paymentWarning([], dispute, order.input.currency));
    const reported = matched.get(row.id);
    const isPaidAnyway = moneyStepOf(row)?.state === 'refused' && reported?.status === 'succeeded';
    return {
      ...documentOfRefund(ui, { ...row, reported, reference: order.reference }),
      ...(isPaidAnyway && { status: reported.status }),
      ...(warning && { warning }),
    };
  });
  const atProvider = others
    .filter((one) => one.partOf === undefined || isLive(one))
    .filter((one) => withCompensation || !one.isCompensation || one.status !== 'succeeded')
    .map((one) => documentOfReported(order, one));
  const replacements = new Map(
    failedRefunds.map(({ refund, replacedBy }) => [
      refundIdOf(order.id, refund),
      replacedBy.map((one) => refundIdOf(order.id, one)),
    ]),
  );
  return [...own, ...atProvider]
    .map((one) => withSettlement(one, order))
    .sort((one, other) => one.createdAt.localeCompare(other.createdAt))
    .map((one) => withReplacement(one, replacements.get(one.refundId)));
}

/** It stays in the step's `lastError`, so it has no advice that could become wrong. */
export function whyNotSent({ input }: RefundRow, stoppedBy: readonly ReportedRefund[]): string {
  const amount = formatMoney(totalOf(stoppedBy), input.currency);
  const what = stoppedBy.length === 1 ? 'a refund' : 'refunds';
  return `Not sent: someone has made ${what} of ${amount} at the provider since this one was requested (${stoppedBy.map(({ id }) => id).join(', ')}).`;
}

const DUPLICATE_ADVICE =
  'If that is this refund’s money, or a part of it, resolve this refund: it then says what is still to pay. If the customer is owed both, retry it in addition to those refunds.';

/** For a resolved refund that has failed, although a part of its money has reached the customer. */
export function partlyPaidWarning(
  { others, covers }: Money,
  { refundId, amountMinor, currency }: Pick<Refund, 'refundId' | 'amountMinor' | 'currency'>,
): string | undefined {
  const cover = covers.refunds.get(refundId);
  if (cover === undefined || whyOwedAgain(cover) === undefined) return undefined;
  const paid = totalOf(others.filter((one) => one.partOf === refundId && isLive(one)));
  const returned = paid + (cover.dispute === 'stands' ? (cover.disputed ?? 0) : 0);
  if (returned === 0) return undefined;
  const rest = formatMoney(Math.max(0, amountMinor - returned), currency);
  return `The customer has got ${formatMoney(returned, currency)} of this refund, which now counts by itself. Start a new refund for the other ${rest} only.`;
}

function withReplacement(refund: RefundDocument, ids: readonly string[] = []): RefundDocument {
  if (isLive(refund) || ids.length === 0) return refund;
  const warning = `The later refund${ids.length > 1 ? 's' : ''} ${ids.join(', ')} may have replaced this one, or a part of it. Pay only what the customer is still owed.`;
  return { warning, ...refund };
}

/** A failed refund is settled after its saga has ended, so its own record does not show that. */
function withSettlement(refund: RefundDocument, { settledRefunds }: OrderRow): RefundDocument {
  const { refundId } = refund;
  const settled = settledRefunds.find((one) => one.refundId === refundId);
  if (settled === undefined) return refund;
  const steps =
    refund.steps.length > 0 ? refund.steps : pendingSteps(refundSaga, refundId, ['refund']);
  // oxlint-disable-next-line no-unused-vars -- the call is known to have failed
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
