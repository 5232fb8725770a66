import type { SagaStatus, StepRecord } from '../saga/model/index.js';
import { isAddedStep } from './added-steps.js';
import { amountDisputed, rulesOutRefunds } from './dispute.js';
import { isLive, totalOf } from './money-facts.js';
import { formatMoney } from './money.js';
import type { Order } from './order.js';
import type { OrderDispute } from './payment-contract.js';
import type { RefundStatus } from './refund.js';

type Call = Pick<StepRecord, 'name' | 'state' | 'outcomeUnknown' | 'waitingSince'>;

interface Step extends Call, Pick<StepRecord, 'compensationState'> {
  /** `refunded` or `voided`. Orders of the first build of 0.1.0 do not have it. */
  readonly compensationOutcome?: string | undefined;
}

/** The fields of an order document that say where its money is. */
export interface OrderMoney {
  readonly status: SagaStatus;
  readonly amount: number;
  readonly amountRefunded?: number;
  readonly amountPending?: number;
  readonly amountKept?: number;
  readonly amountSettled?: number;
  readonly amountCaptured?: number | undefined;
  readonly dispute?: OrderDispute | null;
  readonly currency: string;
  readonly steps: readonly Step[];
}

export interface RefundMoney {
  readonly status: RefundStatus;
  readonly amount: number;
  readonly pendingReason?: string | null;
  readonly providerRefundId?: string;
  readonly failureCode?: string | null;
  readonly warning?: string;
  readonly steps?: readonly Call[];
}

export type RefundState = Omit<RefundMoney, 'amount'>;

/** What the forward steps did, before any compensation. */
type Payment = 'charged' | 'authorized' | 'declined' | 'not started' | 'open';

const UNKNOWN = 'outcome unknown: check the provider';

/**
 * Says where an order's money is, such as "Charged $45.00, refunded $10.00" or "Never charged".
 *
 * @param refunds the order's refunds. They say why money is pending, and whether its outcome is unknown.
 */
export function moneyStatement(order: OrderMoney, refunds: readonly RefundMoney[] = []): string {
  const { status, dispute, currency } = order;
  const statement =
    status === 'confirmed'
      ? confirmedStatement(order, refunds)
      : (partialStatement(order) ?? mirroredStatement(order, refunds) ?? stepStatement(order));
  if (!dispute) return statement;
  return `${statement}, dispute of ${formatMoney(dispute.amount, currency)} (${dispute.status})`;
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

/** Undefined unless staff have captured a part of the hold. No later change at the provider reaches such an order. */
function partialStatement(order: OrderMoney): string | undefined {
  const { steps, amount, amountCaptured, currency } = order;
  const state = steps.find(({ name }) => name === 'payment')?.compensationState;
  if (amountCaptured === undefined || state === 'done') return undefined;
  const charged = `Charged ${formatMoney(amountCaptured, currency)} of ${formatMoney(amount, currency)} at the provider`;
  if (state === 'resolved') return `${charged}, refund resolved by an operator, ${UNKNOWN}`;
  return state === 'stuck' ? `${charged}, refund needs an operator` : charged;
}

/** For an order that is not confirmed. Undefined unless the provider's state differs from what the steps say. */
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
    ...openRefunds(amountPending, refunds, order.currency),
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
  amountPending: number,
  refunds: readonly RefundMoney[],
  currency: string,
): string[] {
  const stuck = Math.min(amountPending, totalOf(refunds.filter(isStuck)));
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
        const caveat = step.outcomeUnknown && isHold(order.steps) ? `, ${UNKNOWN}` : '';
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

const isRunningAddedStep = ({ name, state }: Call): boolean =>
  state === 'running' && isAddedStep(name);

/** The same statement from a saga's own steps, for the Web UI and the log. */
export function sagaMoneyStatement(
  { amountMinor: amount, currency }: Pick<Order, 'amountMinor' | 'currency'>,
  records: readonly StepRecord[],
): string {
  const payment = records.find(({ name }) => name === 'payment');
  // Unlike a row's steps, these do not lag.
  if (payment?.state === 'pending' && payment.compensationState === 'none') return 'Not charged';
  const steps = records.map((step): Step => {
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

/** `refunded`, `released` or `voided`, also if the service reported a repeated call. */
export function compensationOutcomeOf({ details }: StepRecord): string | undefined {
  const outcome = details?.['outcome'];
  return typeof outcome === 'string' ? outcome.replace(/^already-/, '') : undefined;
}

/** Whether the payment is a hold that no capture can have turned into a charge. */
export const isOnlyHeld = (steps: readonly Call[]): boolean =>
  steps.some(
    ({ name, state }) => name === 'capture' && (state === 'pending' || state === 'refused'),
  );

/** Whether the payment is only a hold, so that its compensation releases it and refunds nothing. */
export function isHold(steps: readonly Step[]): boolean {
  const capture = steps.find(({ name }) => name === 'capture');
  const outcome = steps.find(({ name }) => name === 'payment')?.compensationOutcome;
  if (capture === undefined || outcome === 'refunded') return false;
  return outcome === 'voided' || isOnlyHeld(steps);
}

export const isKnownCharged = (steps: readonly Step[]): boolean => paymentOf(steps) === 'charged';

const callOf = ({ steps }: RefundState): Call | undefined =>
  steps?.find(({ name }) => name === 'refund');

/** A refund stays pending while its restock is open, although the money has left. */
function isPaid(refund: RefundMoney): boolean {
  if (refund.status !== 'pending') return refund.status === 'succeeded';
  const state = callOf(refund)?.state;
  return state === 'done' || state === 'resolved';
}

/** Whether the provider shows a refund for it that has not failed. */
const hasProviderRefund = ({ providerRefundId, failureCode }: RefundState): boolean =>
  providerRefundId !== undefined && !failureCode;

function isStuck(refund: RefundMoney): boolean {
  const call = callOf(refund);
  return call?.state === 'stuck' && call.waitingSince === undefined && !hasProviderRefund(refund);
}

/** Whether a resolve has made the refund an operator's job. The order cannot tell whether they have paid. */
export const isLeftToOperator = (refund: RefundState): boolean =>
  isLive(refund) && callOf(refund)?.state === 'resolved' && !hasProviderRefund(refund);

function isInDoubt(refund: RefundMoney): boolean {
  const call = callOf(refund);
  const isAtProvider = hasProviderRefund(refund) && !refund.warning;
  return (
    !isAtProvider && isPaid(refund) && (call?.state === 'unknown' || call?.outcomeUnknown === true)
  );
}

function confirmedStatement(order: OrderMoney, refunds: readonly RefundMoney[]): string {
  const money = (amount: number): string => formatMoney(amount, order.currency);
  const { refunded, pending, byOperator, inDoubt } = refundTotals(order, refunds);
  if (refunded >= order.amount) return `Refunded ${money(order.amount)}`;
  return [
    `Charged ${money(order.amount)}`,
    ...(refunded > 0 ? [`refunded ${money(refunded)}`] : []),
    ...openRefunds(pending, refunds, order.currency),
    ...(byOperator > 0 ? [`refund of ${money(byOperator)} left to an operator`] : []),
    ...(inDoubt > 0 ? [`refund of ${money(inDoubt)} with ${UNKNOWN}`] : []),
  ].join(', ');
}

/** What is known to have reached the customer. A confirmed order's `amountRefunded` also counts its resolves. */
export const knownRefunded = (order: OrderMoney, refunds: readonly RefundMoney[]): number =>
  order.status === 'confirmed'
    ? refundTotals(order, refunds).refunded
    : (order.amountRefunded ?? 0);

/** Splits a confirmed order's refunds by how sure their money is. */
function refundTotals(
  order: OrderMoney,
  refunds: readonly RefundMoney[],
): Readonly<Record<'refunded' | 'pending' | 'byOperator' | 'inDoubt', number>> {
  const { amountRefunded = 0, amountPending: pending = 0 } = amountsOf(order, refunds);
  const doubtful = refunds.filter(isInDoubt);
  // A resolve that follows a pending refund counts in `amountPending`.
  const followed = Math.min(pending, totalOf(doubtful.filter(({ warning }) => warning)));
  // The refunds may have been read later than the order.
  const inDoubt = Math.min(amountRefunded, totalOf(doubtful) - followed);
  // With a warning, a resolve follows a pending refund or a dispute, and is not in `amountRefunded`.
  const counted = refunds.filter((one) => isPaid(one) && !isInDoubt(one) && !one.warning);
  const byOperator = Math.min(amountRefunded, totalOf(counted.filter(isLeftToOperator)));
  const certain = totalOf(counted.filter((one) => !isLeftToOperator(one)));
  // `amountRefunded` is capped at the charge, so it may not include all that is unsure.
  const refunded = Math.max(
    amountRefunded - inDoubt - byOperator,
    Math.min(amountRefunded, certain),
  );
  const disputed = totalOf(refunds.filter((one) => isLeftToOperator(one) && one.warning));
  const beyondDispute = Math.max(0, disputed - amountDisputed(order.dispute));
  return { refunded, pending, byOperator: byOperator + beyondDispute, inDoubt };
}

/** The order has its amounts from `moneyOf`. An API of 0.1.0 sends neither `amountPending` nor `dispute`, so the refunds supply what the order does not count. */
function amountsOf(
  order: OrderMoney,
  refunds: readonly RefundMoney[],
): Pick<OrderMoney, 'amountRefunded' | 'amountPending'> {
  if (order.amountPending !== undefined || order.dispute) return order;
  const amountRefunded = Math.max(order.amountRefunded ?? 0, totalOf(refunds.filter(isPaid)));
  const requested = totalOf(refunds.filter(({ status }) => status !== 'failed'));
  return { amountRefunded, amountPending: Math.max(0, requested - amountRefunded) };
}

/** With manual capture, the step `payment` only authorizes, and the step `capture` charges. */
function paymentOf(steps: readonly Step[]): Payment {
  const stateOf = (step: string) => steps.find(({ name }) => name === step)?.state;
  const [payment, capture] = [stateOf('payment'), stateOf('capture')];
  if (payment === 'refused') return 'declined';
  if (payment === 'pending') return 'not started';
  if (payment !== 'done') return 'open';
  if (capture === undefined || capture === 'done') return 'charged';
  return capture === 'pending' || capture === 'refused' ? 'authorized' : 'open';
}

function compensationText(steps: readonly Step[], amount: string): string {
  const payment = paymentOf(steps);
  if (isHold(steps)) {
    return `${payment === 'authorized' ? 'Authorized' : 'May have authorized'} ${amount}, release of the hold`;
  }
  return `${payment === 'charged' ? 'Charged' : 'May have been charged'} ${amount}, refund`;
}
