import type { SagaStatus, StepRecord } from '../../saga/model/index.ts';
import type { Debt } from '../account/index.ts';
import { isAddedStep } from '../added-steps.ts';
import { rulesOutRefunds } from '../dispute.ts';
import { formatMoney, totalOf } from '../money.ts';
import type { Order } from '../order.ts';
import type { OrderDispute } from '../payment-contract.ts';
import { compensationOutcomeOf, isAuthorization, paymentOf } from '../payment-steps.ts';
import type { PaymentStep, StepCall } from '../payment-steps.ts';
import type { ReturnedRefund } from '../payment-view.ts';
import type { RefundStatus } from '../refund.ts';

interface RefundMoney {
  readonly status: RefundStatus;
  readonly amount: number;
  readonly pendingReason?: string | null;
}

/** The fields of an order document that say where its money is. */
export interface OrderMoney {
  readonly status: SagaStatus;
  readonly amount: number;
  readonly amountRefunded?: number;
  readonly amountByOperator?: number;
  readonly amountPending?: number;
  readonly dispute?: OrderDispute | null;
  readonly debts?: readonly Debt[];
  readonly amountKept?: number;
  readonly amountSettled?: number;
  readonly amountCaptured?: number | undefined;
  readonly returnedRefunds?: readonly ReturnedRefund[];
  readonly currency: string;
  readonly steps: readonly PaymentStep[];
}

const UNKNOWN = 'outcome unknown: check the provider';

/**
 * Says where an order's money is, such as "Charged $45.00, refunded $10.00" or "Never charged".
 *
 * @param refunds the order's refunds. They say why money is pending.
 */
export function moneyStatement(order: OrderMoney, refunds: readonly RefundMoney[] = []): string {
  const { status, dispute, currency, returnedRefunds = [] } = order;
  const charged = { ...order, amount: order.amountCaptured ?? order.amount };
  const statement =
    status === 'confirmed'
      ? confirmedStatement(order, refunds)
      : (mirroredStatement(charged, refunds) ?? partialStatement(order) ?? stepStatement(charged));
  return [
    statement,
    ...returnedRefunds.map(
      ({ amount, reason }) => `refund of ${formatMoney(amount, currency)} returned (${reason})`,
    ),
    ...(dispute ? [`dispute of ${formatMoney(dispute.amount, currency)} (${dispute.status})`] : []),
  ].join(', ');
}

/** Why money that an operator returns by other means could reach the customer twice. Undefined if there is no sign. */
export function paymentWarning(
  refunds: readonly RefundMoney[],
  dispute: OrderDispute | null | undefined,
  currency: string,
): string | undefined {
  const pending = refunds.filter(({ status }) => status === 'pending');
  if (pending.length > 0) {
    return `A refund of ${formatMoney(totalOf(pending), currency)} is pending at the provider${reasonsOf(pending)}. A resolve does not stop it. Do not pay it by other means while it is pending.`;
  }
  return dispute && rulesOutRefunds(dispute)
    ? `The payment is disputed (${dispute.status}), so the customer's bank has taken back ${formatMoney(dispute.amount, currency)}. Do not pay that amount by other means while the dispute stands.`
    : undefined;
}

/** Says where the money is if staff have captured a part of the authorization, and the order has seen none of it go back. */
function partialStatement(order: OrderMoney): string | undefined {
  const { steps, amount, amountCaptured, currency } = order;
  const state = steps.find(({ name }) => name === 'payment')?.compensationState;
  if (amountCaptured === undefined || state === 'done') return undefined;
  const charged = `Charged ${formatMoney(amountCaptured, currency)} of ${formatMoney(amount, currency)} at the provider`;
  if (state === 'resolved') return `${charged}, refund resolved by an operator, ${UNKNOWN}`;
  return state === 'stuck' ? `${charged}, refund needs an operator` : charged;
}

/**
 * Says where the money is, for an order that is not confirmed. Undefined unless the provider's state differs from what
 * the steps say.
 */
function mirroredStatement(order: OrderMoney, refunds: readonly RefundMoney[]): string | undefined {
  const { amount, amountPending = 0, amountKept = 0, amountSettled = 0 } = order;
  const step = order.steps.find(({ name }) => name === 'payment');
  const saysRefunded =
    step?.compensationOutcome === 'refunded' ||
    (step?.compensationState === 'done' &&
      step.compensationOutcome === undefined &&
      step.state === 'done' &&
      !order.steps.some(({ name }) => name === 'capture'));
  const { amountRefunded = saysRefunded ? amount : 0 } = order;
  const agrees = amountRefunded === (saysRefunded ? amount : 0) && (saysRefunded || !order.dispute);
  if (agrees && amountPending + amountKept + amountSettled === 0) return undefined;
  const money = (part: number): string => formatMoney(part, order.currency);
  const isResolved = step?.compensationState === 'resolved' && amountKept + amountSettled === 0;
  return [
    amountRefunded >= amount ? `Refunded ${money(amount)}` : `Charged ${money(amount)}`,
    ...(amountRefunded > 0 && amountRefunded < amount ? [`refunded ${money(amountRefunded)}`] : []),
    ...openRefunds(order, refunds),
    ...(amountSettled > 0 ? [`refund of ${money(amountSettled)} left to an operator`] : []),
    ...(amountKept > 0 ? [`${money(amountKept)} not returned: needs an operator`] : []),
    ...(isResolved ? ['compensation resolved by an operator'] : []),
    ...(step?.compensationState === 'stuck' && amountPending === 0 && amountRefunded < amount
      ? ['refund needs an operator']
      : []),
  ].join(', ');
}

/** Describes `amountPending`. What the provider has accepted ends by itself, and a stuck call may not. */
function openRefunds(
  { amountPending = 0, debts = [], currency }: OrderMoney,
  refunds: readonly RefundMoney[],
): string[] {
  const unsent = debts
    .filter(({ refundId, state }) => refundId && (state === 'stuck' || state === 'held'))
    .reduce((sum, { left }) => sum + left, 0);
  const stuck = Math.min(amountPending, unsent);
  const pending = amountPending - stuck;
  return [
    ...(pending > 0
      ? [`refund of ${formatMoney(pending, currency)} pending${reasonsOf(refunds)}`]
      : []),
    ...(stuck > 0 ? [`refund of ${formatMoney(stuck, currency)} stuck`] : []),
  ];
}

function reasonsOf(refunds: readonly RefundMoney[]): string {
  const reasons = new Set(refunds.flatMap(({ pendingReason }) => pendingReason ?? []));
  return reasons.size === 0 ? '' : ` (${[...reasons].join(', ')})`;
}

function stepStatement(order: OrderMoney): string {
  const amount = formatMoney(order.amount, order.currency);
  const step = order.steps.find(({ name }) => name === 'payment');
  const payment = paymentOf(order.steps);

  if (step?.compensationOutcome === 'refunded') return `Refunded ${amount}`;
  if (step?.compensationOutcome === 'voided' || payment === 'declined') return 'Never charged';
  switch (step?.compensationState) {
    case 'done':
      if (payment === 'charged') return `Refunded ${amount}`;
      // Without an outcome, the order does not say whether there was a charge to refund.
      return payment === 'authorized' ? 'Never charged' : 'No charge remains';
    case 'resolved':
      if (payment !== 'charged') {
        const caveat = step.outcomeUnknown && isAuthorization(order.steps) ? `, ${UNKNOWN}` : '';
        return `${compensationText(order.steps, amount)} resolved by an operator${caveat}`;
      }
      return step.outcomeUnknown
        ? `${amount} resolved by an operator, ${UNKNOWN}`
        : `Charged ${amount}, refund left to an operator`;
    case 'stuck':
      return `${compensationText(order.steps, amount)} needs an operator`;
    case 'pending':
    case 'running':
      return `${compensationText(order.steps, amount)} in progress`;
    default:
  }
  if (payment === 'charged') return `Charged ${amount}`;
  if (payment === 'authorized') return `Authorized ${amount}, not charged yet`;
  // The stored steps of a processing order lag behind its workflow, so "not started" proves nothing yet.
  if (payment === 'not started' && order.status !== 'processing') return 'Never charged';
  if (payment === 'not started' && order.steps.some(isRunningAddedStep))
    return `Payment of ${amount} follows the checks`;
  if (order.steps.some(({ state }) => state === 'unknown'))
    return `May have been charged ${amount}`;
  const isWaiting = step?.state === 'running' && step.waitingSince !== undefined;
  return `Payment of ${amount} ${isWaiting ? 'pending' : 'in progress'}`;
}

const isRunningAddedStep = ({ name, state }: StepCall): boolean =>
  state === 'running' && isAddedStep(name);

/** The same statement from a saga's own steps, for the Web UI and the log. */
export function sagaMoneyStatement(
  { amountMinor: amount, currency }: Pick<Order, 'amountMinor' | 'currency'>,
  records: readonly StepRecord[],
): string {
  const payment = records.find(({ name }) => name === 'payment');
  // Unlike a row's steps, these do not lag.
  if (payment?.state === 'pending' && payment.compensationState === 'none') return 'Not charged';
  const steps = records.map((step): PaymentStep => {
    // A declined call is compensated only if an earlier attempt may still arrive.
    const isUnsure =
      step === payment &&
      step.state === 'refused' &&
      !['none', 'done'].includes(step.compensationState);
    return {
      ...step,
      state: isUnsure ? 'unknown' : step.state,
      compensationOutcome: compensationOutcomeOf(step),
    };
  });
  return moneyStatement({ status: 'processing', amount, currency, steps });
}

function confirmedStatement(order: OrderMoney, refunds: readonly RefundMoney[]): string {
  const money = (amount: number): string => formatMoney(amount, order.currency);
  const { amountRefunded = 0, amountByOperator = 0, debts = [] } = order;
  const refunded = amountRefunded - amountByOperator;
  const promised = debts.flatMap(({ state, next }) =>
    state === 'closed' && 'amount' in next ? next : [],
  );
  // What a dispute has left to an operator is no part of `amountByOperator`.
  const unseen = Math.max(amountByOperator, totalOf(promised));
  const inDoubt = totalOf(promised.filter(({ doubt }) => doubt === 'call'));
  const byOperator = unseen - inDoubt;
  if (refunded >= order.amount) return `Refunded ${money(order.amount)}`;
  return [
    `Charged ${money(order.amount)}`,
    ...(refunded > 0 ? [`refunded ${money(refunded)}`] : []),
    ...openRefunds(order, refunds),
    ...(byOperator > 0 ? [`refund of ${money(byOperator)} left to an operator`] : []),
    ...(inDoubt > 0 ? [`refund of ${money(inDoubt)} with ${UNKNOWN}`] : []),
  ].join(', ');
}

function compensationText(steps: readonly PaymentStep[], amount: string): string {
  const payment = paymentOf(steps);
  if (isAuthorization(steps)) {
    return `${payment === 'authorized' ? 'Authorized' : 'May have authorized'} ${amount}, release of the authorization`;
  }
  return `${payment === 'charged' ? 'Charged' : 'May have been charged'} ${amount}, refund`;
}
