/**
 * The one thing that an operator does after a resolve. The CLI and the console show the same sentence, which follows the
 * step's state. docs/operations.md#who-pays-after-a-resolve lists them.
 */
import { amountDisputed, rulesOutRefunds } from '../domain/dispute.js';
import { isLive, totalOf } from '../domain/money-facts.js';
import { isKnownCharged } from '../domain/money-statement.js';
import { formatMoney } from '../domain/money.js';
import { partialCaptureAdvice } from '../domain/partial-capture.js';
import type { OrderDocument, RefundDocument, StepDocument } from '../orders/documents.js';
import { shopNameOf } from './order.js';

export interface OrderFacts {
  readonly order: OrderDocument;
  /** All of the order's refunds, oldest first. */
  readonly refunds: readonly RefundDocument[];
}

export const WAIT = 'Wait: a call may be in flight. If a worker is running, this takes seconds.';

const REFUNDED = 'Pay nothing: the provider has refunded it.';
const PENDING = "Pay nothing: the provider's refund is pending.";
const DISPUTED = "Pay nothing: the customer's bank has taken the money back in a dispute.";
const DONE = 'Do nothing: the service has done it.';

const OWED_AGAIN =
  'Start a new refund, or resolve this one as paid outside the provider: the customer did not get this money.';

const OWED_UNLESS_PAID =
  'Ask the operator of the resolve whether they have paid: the refund has failed at the provider. If so, resolve it as paid outside once more. If not, start a new refund.';

export const resolvesOf = ({
  interventions = [],
}: StepDocument): NonNullable<StepDocument['interventions']> =>
  interventions.filter(({ action }) => action === 'resolve');

/** Once a resolve is stored, the API rejects any other action on the step. */
export const hasResolve = (step: StepDocument): boolean => resolvesOf(step).length > 0;

/** @returns undefined if no operator has taken the compensation over, or if `keptAdvice` applies. */
export function compensationInstruction(step: StepDocument, facts: OrderFacts): string | undefined {
  const { amountCaptured: amountCharged, amountKept, currency } = facts.order;
  const state = step.compensationState;
  if (state !== 'resolved' && !hasResolve(step)) return undefined;
  if (state !== 'resolved' && state !== 'done') return WAIT;
  if (step.name !== 'payment') return state === 'done' ? DONE : reversalInstruction(step);
  if (amountKept) return undefined;
  if (state === 'done')
    return step.compensationOutcome === 'voided' ? 'Pay nothing: nothing was charged.' : REFUNDED;
  if (amountCharged) return partialCaptureAdvice({ amountCharged, currency }, true);
  return paymentInstruction(step, facts);
}

function paymentInstruction(step: StepDocument, { order, refunds }: OrderFacts): string {
  const { amountRefunded, amountPending = 0, amountSettled = 0, dispute, currency } = order;
  // Each of these has an instruction of its own.
  const ofRefunds = totalOf(refunds.filter(isLeftToOperator));
  const held = order.amount - amountRefunded - amountPending - amountDisputed(dispute) - ofRefunds;
  if (held <= 0) {
    if (rulesOutRefunds(dispute)) return DISPUTED;
    if (amountPending > 0) return PENDING;
    return ofRefunds > 0 ? 'Pay nothing for this step: a later refund covers it.' : REFUNDED;
  }
  const amount = formatMoney(held, currency);
  if (resolvesOf(step).length > 1)
    return `Ask the operators of the earlier resolves what they have paid, and pay the rest of ${amount}.`;
  // Only money that the provider has reported can be settled.
  if (amountSettled > ofRefunds) return payNow(amount, step, order);
  if (!isKnownCharged(order.steps))
    return `Check the provider first: the payment is not known to have been charged. If it is pending or only held, cancel it there. Pay ${amount} only if it is charged and not refunded.`;
  return step.outcomeUnknown ? checkProvider(amount) : payNow(amount, step, order);
}

const isLeftToOperator = ({
  status,
  steps,
  providerRefundId,
  failureCode,
}: RefundDocument): boolean =>
  status !== 'failed' &&
  (providerRefundId === undefined || failureCode !== null) &&
  steps.some(({ name, state }) => name === 'refund' && state === 'resolved');

/** A compensation also runs for a step that has failed, or was never called. */
function reversalInstruction({ name, state, outcomeUnknown }: StepDocument): string {
  const [service, act] =
    name === 'inventory'
      ? ['the inventory', "put the order's items back in stock"]
      : [`the service of ${shopNameOf(name)}`, 'reverse it there'];
  if (state !== 'done')
    return `Check ${service} first: the step is not known to have taken effect. Only if it has, ${act}.`;
  if (outcomeUnknown) return checkService(service, act);
  return name === 'inventory'
    ? "Put the order's items back in stock now, unless someone already has."
    : `Reverse ${shopNameOf(name)} in its service now, unless someone already has.`;
}

/** The same for a step of a refund. It also has one if the step's result is lost. */
export function refundInstruction(
  step: StepDocument,
  refund: RefundDocument,
  facts: Partial<OrderFacts>,
): string | undefined {
  const { state } = step;
  const isOver = state === 'resolved' || state === 'unknown';
  if (!isOver && !hasResolve(step)) return undefined;
  if (!isOver && state !== 'done' && state !== 'refused') return WAIT;
  if (step.name === 'refund') return moneyInstruction(step, refund, facts);
  if (state === 'done') return DONE;
  return state === 'unknown' || step.outcomeUnknown
    ? checkService('the inventory', 'put the returned items back in stock')
    : 'Put the returned items back in stock now, unless someone already has.';
}

function moneyInstruction(
  step: StepDocument,
  refund: RefundDocument,
  { order, refunds = [] }: Partial<OrderFacts>,
): string {
  const { status, providerRefundId, failureCode, warning } = refund;
  const isDisputed = rulesOutRefunds(order?.dispute);
  if (status === 'failed') {
    if (isDisputed) return DISPUTED;
    const mayBePaid = step.state === 'resolved' && resolvesOf(step).at(-1)?.paidOutside;
    return warning ?? (mayBePaid ? OWED_UNLESS_PAID : OWED_AGAIN);
  }
  if (step.state === 'done') return REFUNDED;
  // Such a refund has a warning only while it is pending.
  if (providerRefundId !== undefined && failureCode === null) return warning ? PENDING : REFUNDED;
  if (step.state === 'refused') return OWED_AGAIN;
  if (isDisputed || warning) return DISPUTED;
  const amount = formatMoney(refund.amount, refund.currency);
  if (step.state === 'unknown' || step.outcomeUnknown) return checkProvider(amount);
  const twin = refunds.find((other) => mayBeSameMoney(refund, other));
  if (twin !== undefined)
    return `Check first whether the customer is also owed ${twin.providerRefundId ?? twin.refundId}, a later refund of ${amount}. Pay only if they are owed both.`;
  if (order !== undefined && totalOf(refunds.filter(isLive)) > order.amount)
    return `Check the order's other refunds first: with these ${amount}, they add up to more than the charge.`;
  return payNow(amount, step, order);
}

/** A colleague may have made it at the provider, or in place of one that had failed. */
const mayBeSameMoney = (refund: RefundDocument, other: RefundDocument): boolean =>
  other.refundId !== refund.refundId &&
  other.amount === refund.amount &&
  other.createdAt >= refund.createdAt &&
  isLive(other) &&
  (other.origin === 'provider' || refund.failureCode !== null);

/** The order cannot know whether someone has paid. A provider refuses to refund a disputed payment. */
function payNow(amount: string, step: StepDocument, order: OrderDocument | undefined): string {
  const isOutside = resolvesOf(step).at(-1)?.paidOutside ?? rulesOutRefunds(order?.dispute);
  const way = isOutside ? 'outside the provider' : "as one refund in the provider's dashboard";
  return `Pay ${amount} now, ${way}. Only the operator who resolved it pays, and only once.`;
}

const checkProvider = (amount: string): string =>
  `Check the provider first: a call may have refunded it. Once the payment service is healthy, pay ${amount} only if the provider shows no such refund, not even a pending one.`;

const checkService = (service: string, act: string): string =>
  `Check ${service} first: a call may have taken effect. If none has once the service is healthy, ${act}.`;
