/** Refunds as clients see them. */
import { outsideRefund } from '../domain/account/index.ts';
import type { Debt, OtherRefund, SettledRefund } from '../domain/account/index.ts';
import { warningOf } from '../domain/money-words/debt-words.ts';
import { paymentWarning } from '../domain/money-words/money-statement.ts';
import type { ReportedRefund } from '../domain/payment-contract.ts';
import { failureCodeOf, sameIn } from '../domain/payment-view.ts';
import { isLive } from '../domain/refund.ts';
import { pendingSteps, withNotes } from '../saga/model/index.ts';
import { refundSaga } from '../workflows/refund-saga.ts';
import { documentOfAction, documentOfStep, holdField, linkTo } from './documents.ts';
import type { RefundDocument, StepDocument, TemporalUi } from './documents.ts';
import { detailsOf } from './steps.ts';
import { debtIn, withPayment } from './store/order-rows.ts';
import type { OrderRow } from './store/order-rows.ts';
import {
  isWithdrawnInDoubt,
  moneyStepOf,
  refundIdOf,
  refundIdOfKey,
  refundStatusOf,
} from './store/refund-rows.ts';
import type { OrderFields, RefundRow } from './store/refund-rows.ts';

/**
 * Shows a refund with the status of its own saga, from which a trigger also picks the type of its event.
 *
 * @param order adds the refund's debt.
 */
export function documentOfRefund(ui: TemporalUi, row: RefundRow, order?: OrderRow): RefundDocument {
  const { refundId, orderId, amountMinor, currency, restock } = row.input;
  const { reason = null, operator = null, who = null, replaces } = row.request;
  const steps = withNotes(row.steps ?? pendingSteps(refundSaga, refundId, row.plan), row);
  const { reported } = row;
  const state = steps.find(({ name }) => name === 'refund')?.state;
  const isInOperatorsHands = state === 'stuck' || state === 'resolved';
  const debt = order && debtIn(order, refundId);
  // Its document is final, and must not change when the payment is read.
  const isPaid = state === 'done' && reported?.status !== 'failed';
  return {
    refundId,
    orderId,
    ...orderFieldsOf(order ?? row.order),
    amount: amountMinor,
    currency,
    status: refundStatusOf(row),
    origin: 'api',
    ...providerFieldsOf(isPaid ? undefined : reported, order, currency, isInOperatorsHands),
    ...(replaces !== undefined && { replaces }),
    ...(order && debtFields(order, debt)),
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
      ...(step.name === 'refund' && holdField(step, step.state, row.hold, debt)),
      ...(isWithdrawnInDoubt(step) && { outcomeUnknown: true as const }),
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
    ...orderFieldsOf(order),
    amount,
    currency,
    status,
    origin: isOwn || isCompensation || isOutside ? 'api' : 'provider',
    ...providerFieldsOf(isOutside ? undefined : reported, order, currency, isCompensation),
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
  stored: OrderRow,
  rows: readonly RefundRow[],
  { withCompensation = false } = {},
): RefundDocument[] {
  const order = withPayment(stored, rows, stored.payment);
  const { matched, others } = order.allocation;
  const own = rows.map((row) => {
    const reported = matched.get(row.id);
    const isPaidAnyway = moneyStepOf(row)?.state === 'refused' && reported?.status === 'succeeded';
    return {
      ...documentOfRefund(ui, { ...row, reported }, order),
      ...(isPaidAnyway && { status: reported.status }),
    };
  });
  const atProvider = others
    .filter((one) => one.partOf === undefined || isLive(one))
    .filter((one) => withCompensation || !one.isCompensation || one.status !== 'succeeded')
    .map((one) => {
      const refund = documentOfReported(order, one);
      return { ...refund, ...debtFields(order, debtIn(order, refund.refundId)) };
    });
  const parts = order.settledRefunds
    .filter(({ isPart }) => isPart)
    .map((one) => documentOfPart(order, one));
  return [...own, ...atProvider, ...parts]
    .map((one) => withSettlement(one, order))
    .sort((one, other) => one.createdAt.localeCompare(other.createdAt));
}

/** A part of a failed refund that an operator pays outside the provider counts as a refund of its own. */
export const documentOfPart = (
  order: OrderRow,
  { refundId, amount, at }: SettledRefund,
): RefundDocument =>
  documentOfReported(order, {
    ...outsideRefund(amount, at),
    id: `outside ${at}`,
    partOf: refundId,
  });

const orderFieldsOf = ({ userId, reference, metadata }: OrderFields): OrderFields => ({
  userId,
  reference,
  metadata,
});

function debtFields(
  { input: { currency } }: OrderRow,
  debt: Debt | undefined,
): Pick<RefundDocument, 'debt' | 'warning' | 'stoppedBy'> {
  if (debt === undefined) return {};
  const stoppedBy = debt.stop?.refunds;
  const warning = warningOf(debt, currency);
  return { debt, ...(warning && { warning }), ...(stoppedBy && { stoppedBy }) };
}

/** A failed refund is settled after its saga has ended, so its own record does not show that. */
function withSettlement(refund: RefundDocument, { settledRefunds }: OrderRow): RefundDocument {
  const { refundId } = refund;
  const settled = settledRefunds.find((one) => one.refundId === refundId && !one.isPart);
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
    ...(refund.status === 'failed' && { failedAt: refund.updatedAt }),
    // A rejected refund has returned no units.
    items: steps.some(({ state }) => state === 'refused') ? [] : refund.items,
    steps: steps.map((step) => (step.name === 'refund' ? resolved(step) : step)),
    updatedAt: settled.at > refund.updatedAt ? settled.at : refund.updatedAt,
  };
}

/** @param reported may have the amount of only a part. */
function providerFieldsOf(
  reported: ReportedRefund | undefined,
  order: OrderRow | undefined,
  currency: string,
  warns: boolean,
) {
  const whole = reported && (sameIn(order?.payment?.view ?? null, reported) ?? reported);
  const warning = warns && reported && paymentWarning([reported], null, currency);
  return {
    ...(whole && { providerRefundId: whole.id, providerAmount: whole.amount }),
    pendingReason: reported?.pendingReason ?? null,
    ...(warning && { warning }),
  };
}
