/** Orders as clients see them: in responses, in event streams and in webhooks. */
import {
  amountCapturedOf,
  disputeHistoryOf,
  isPaidOutside,
  namedRefundsOf,
  termsOf,
} from '../domain/account/index.ts';
import type { Debt, Hold, Settlement } from '../domain/account/index.ts';
import { isShopStep, ORDER_REJECTED } from '../domain/added-steps.ts';
import { compensationOutcomeOf, resolveOf } from '../domain/payment-steps.ts';
import { returnedRefundsIn } from '../domain/payment-view.ts';
import { isWaiting } from '../saga/model/index.ts';
import type { Intervention, StepRecord } from '../saga/model/index.ts';
import type { OrderSchema } from './order-schema.ts';
import type { RefundSchema } from './refund-schemas.ts';
import { rejectionOf } from './responses.ts';
import type { DocumentOf } from './schema-parts.ts';
import type { StepSchema } from './step-schema.ts';
import { detailsOf, notedStepsOf, shownDetailsOf } from './steps.ts';
import type { Details } from './steps.ts';
import { workflowErrorOf } from './store/attention.ts';
import type { OrderRow } from './store/order-rows.ts';
import { inAdditionToOf } from './store/refund-rows.ts';

export interface TemporalUi {
  readonly namespace: string;
  /** The URL of the Web UI, if there is one to link to. */
  readonly temporalUiUrl: string | undefined;
}

export type OrderDocument = DocumentOf<typeof OrderSchema>;
export type RefundDocument = DocumentOf<typeof RefundSchema>;
export type StepDocument = DocumentOf<typeof StepSchema>;
export type ActionDocument = NonNullable<StepDocument['interventions']>[number];

export function documentOfRow(ui: TemporalUi, row: OrderRow): OrderDocument {
  const { input: order, workflowId, status, cancelRequestedAt } = row;
  const steps = notedStepsOf(row);
  const details = detailsOf(steps);
  const { amountRefunded, amountByOperator, amountPending, amountKept, amountSettled, dispute } =
    row.money;
  const amountCaptured = amountCapturedOf(row, row.payment);
  const returnedRefunds = returnedRefundsIn(row.payment?.view);
  const { debts, moneyActions, rejectedReturns } = row;
  const overpaid = row.overpaid.map((one) => ({
    ...one,
    namedRefunds: namedRefundsOf(row.allocation, one.payments),
  }));
  const failedRefunds = (row.allocation.isDisputed ? [] : debts).flatMap(
    ({ refundId, state, left }) =>
      refundId !== undefined && state === 'failed' ? { refundId, amountOwed: left } : [],
  );
  const ofPayment = debts.find(({ refundId }) => refundId === undefined);
  const workflowError = workflowErrorOf(row);
  return {
    orderId: order.orderId,
    sagaId: workflowId,
    tenant: row.tenant,
    status,
    attention: row.attention,
    ...(workflowError !== undefined && { workflowError }),
    userId: row.userId,
    reference: row.reference,
    description: order.description ?? null,
    metadata: row.metadata,
    amount: order.amountMinor,
    amountRefunded,
    refundable: row.money.refundable,
    ...(amountByOperator > 0 && { amountByOperator }),
    ...(amountPending > 0 && { amountPending }),
    ...(amountKept > 0 && { amountKept }),
    ...(amountSettled > 0 && { amountSettled }),
    ...(amountCaptured !== undefined && { amountCaptured }),
    ...(returnedRefunds.length > 0 && { returnedRefunds }),
    ...(failedRefunds.length > 0 && { failedRefunds }),
    ...(debts.length > 0 && { debts }),
    ...(overpaid.length > 0 && { overpaid }),
    ...(moneyActions.length > 0 && { moneyActions }),
    ...(row.unpaidResolves.length > 0 && { hasUnpaidResolve: true }),
    dispute,
    ...(dispute && { disputeHistory: disputeHistoryOf(row.payment) }),
    currency: order.currency,
    items: order.items,
    returnable: row.returnable,
    ...(rejectedReturns.length > 0 && { rejectedReturns }),
    paymentId: details.paymentId ?? null,
    nextAction: null,
    steps: steps.map((step) => ({
      ...documentOfStep(withSettlements(step, row.payment?.settlements)),
      ...expiryOf(step, row),
      ...(step.name === 'payment' && holdField(step, step.compensationState, row.hold, ofPayment)),
    })),
    reason: row.reason,
    failure: failureOf(row, steps, details),
    cancelRequest: cancelRequestedAt && { at: cancelRequestedAt.toISOString(), ...row.cancelledBy },
    createdAt: row.createdAt.toISOString(),
    updatedAt: row.updatedAt.toISOString(),
    ...(row.redactedAt && { redactedAt: row.redactedAt.toISOString() }),
    temporalUi: linkTo(ui, workflowId),
  };
}

function failureOf(
  { reason }: OrderRow,
  steps: readonly StepRecord[],
  { declineCode, skus, firstOrderId }: Details,
): OrderDocument['failure'] {
  // An operator's resolve replaces the reason.
  const isRejected = steps.some(({ name, state }) => isShopStep(name) && state === 'refused');
  const failure = {
    ...(declineCode && { declineCode }),
    ...(skus && { skus }),
    ...(firstOrderId && { firstOrderId }),
    ...(reason !== null && rejectionOf(isRejected ? ORDER_REJECTED : reason, steps)),
  };
  return Object.keys(failure).length > 0 ? failure : null;
}

/** Only an order's step that waits shows `expiresAt`, whether or not its workflow has stored one. */
function expiryOf(step: StepRecord, { waitMs }: OrderRow): Pick<StepDocument, 'expiresAt'> {
  if (waitMs === undefined || !isWaiting(step)) return {};
  return { expiresAt: new Date(Date.parse(step.waitingSince ?? '') + waitMs).toJSON() };
}

/** @param state the state of the step's call that returns money. A hold may outlast that call for a moment. */
export function holdField(
  step: StepRecord,
  state: string,
  hold: Hold | undefined,
  debt: Debt | undefined,
): Pick<StepDocument, 'hold'> {
  if (hold === undefined || state !== 'stuck' || resolveOf(step)) return {};
  // oxlint-disable-next-line no-unused-vars -- the resolve shows what clients need of them
  const { terms, ...shown } = hold;
  if (debt === undefined || shown.amountDue === undefined) return { hold: shown };
  return { hold: { ...shown, amountDue: debt.next.do === 'pay' ? debt.next.amount : 0 } };
}

/** A resolve of `money-kept` comes after the saga has ended, so the step's own record does not have it. */
function withSettlements(step: StepRecord, settlements: readonly Settlement[] = []): StepRecord {
  if (step.name !== 'payment' || settlements.length === 0) return step;
  const interventions = [...(step.interventions ?? []), ...settlements];
  return { ...step, compensationState: 'resolved', interventions };
}

export function documentOfStep(step: StepRecord): StepDocument {
  // oxlint-disable-next-line no-unused-vars -- `expiryOf` decides whether it is shown
  const { details: stored, expiresAt, ...shown } = step;
  const details = stored && shownDetailsOf(step);
  const outcome = compensationOutcomeOf(step);
  return {
    ...shown,
    ...(details && { details }),
    ...(step.interventions && { interventions: step.interventions.map(documentOfAction) }),
    ...(outcome !== undefined && { compensationOutcome: outcome }),
  };
}

export function documentOfAction(one: Intervention): ActionDocument {
  const { action, who, operator, why, at } = one;
  const { isStale, paidBy } = termsOf(one) ?? {};
  const inAdditionTo = inAdditionToOf(one);
  return {
    action,
    who,
    ...(operator !== undefined && { operator }),
    why,
    at,
    ...(isPaidOutside(one) && { paidOutside: true }),
    ...(isStale === true && { paymentUnread: true }),
    ...(paidBy && { amountLeft: paidBy.outside }),
    ...(inAdditionTo.length > 0 && { inAdditionTo }),
  };
}

export function linkTo(
  { namespace, temporalUiUrl }: TemporalUi,
  workflowId: string,
): string | null {
  if (temporalUiUrl === undefined) return null;
  const path = `namespaces/${encodeURIComponent(namespace)}/workflows/${encodeURIComponent(workflowId)}`;
  return `${temporalUiUrl.replace(/\/+$/, '')}/${path}`;
}
