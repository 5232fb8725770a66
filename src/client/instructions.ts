/**
 * The one thing that an operator does after a resolve. The CLI and the console show the same sentence, which follows the
 * step's state. docs/operations.md#who-pays-after-a-resolve lists them.
 */
import {
  amountLeftOf,
  isKnownCharged,
  isLeftToOperator,
  isLive,
  totalOf,
} from '../domain/account/index.ts';
import { amountDisputed, rulesOutRefunds } from '../domain/dispute.ts';
import { formatMoney } from '../domain/money.ts';
import { partialCaptureAdvice } from '../domain/partial-capture.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../orders/documents.ts';
import { shopNameOf } from './order.ts';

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

const UNLESS_PAID = 'unless someone already has';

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

const TAKES_EFFECT = 'The resolve takes effect by itself once the provider shows the money.';

/** What to do about a call that a resolve holds. */
function holdInstruction(
  { amountDue, outcomeUnknown, paymentUnread }: NonNullable<StepDocument['hold']>,
  currency: string,
  dispute: OrderDocument['dispute'] | undefined,
): string {
  if (amountDue === undefined) return WAIT;
  if (amountDue === 0)
    return `Pay nothing: the provider holds no more money for it. ${TAKES_EFFECT}`;
  const amount = formatMoney(amountDue, currency);
  if (rulesOutRefunds(dispute))
    return `Resolve it as paid outside the provider, before you pay the ${amount} that the dispute has left. The provider refunds no disputed payment.`;
  const pay =
    outcomeUnknown || paymentUnread
      ? `Check the provider first: a call may have refunded it. Once the payment service is healthy, look for such a refund, even a pending one, and for a dispute. Refund what they have left of these ${amount} in the provider's dashboard, ${UNLESS_PAID}.`
      : `Pay ${amount} now, as a refund in the provider's dashboard, ${UNLESS_PAID}. Only the operator who resolved it pays.`;
  return `${pay} ${TAKES_EFFECT} To pay by other means, first resolve it as paid outside the provider.`;
}

/** @returns undefined if no operator has taken the compensation over, or if only `keptAdvice` applies. */
export function compensationInstruction(step: StepDocument, facts: OrderFacts): string | undefined {
  const { amountKept, currency, dispute } = facts.order;
  if (step.hold) return holdInstruction(step.hold, currency, dispute);
  const state = step.compensationState;
  if (state !== 'resolved' && !hasResolve(step)) return undefined;
  if (state !== 'resolved' && state !== 'done') return WAIT;
  if (step.name !== 'payment') return state === 'done' ? DONE : reversalInstruction(step);
  if (state === 'done') {
    if (amountKept) return undefined;
    return step.compensationOutcome === 'voided' ? 'Pay nothing: nothing was charged.' : REFUNDED;
  }
  return paymentInstruction(step, facts);
}

/** What the payment's compensation has yet to return. Refunds that are left to operators, and money that is kept, have instructions of their own. */
export function compensationDue(step: StepDocument, { order, refunds }: OrderFacts): number {
  const { amountCaptured, amountKept = 0 } = order;
  const elsewhere = returnedOf(order) + totalOf(refunds.filter(isLeftToOperator)) + amountKept;
  return step.hold?.amountDue ?? Math.max(0, (amountCaptured ?? order.amount) - elsewhere);
}

const returnedOf = ({ amountRefunded, amountPending = 0, dispute }: OrderDocument): number =>
  amountRefunded + amountPending + amountDisputed(dispute);

function paymentInstruction(
  step: StepDocument,
  { order, refunds }: OrderFacts,
): string | undefined {
  const { amountPending = 0, amountSettled = 0, amountKept = 0, dispute } = order;
  const ofRefunds = totalOf(refunds.filter(isLeftToOperator));
  const { amountCaptured: amountCharged, currency } = order;
  const isPaidOutside = resolvesOf(step).some(({ paidOutside }) => paidOutside);
  if (amountCharged && !isPaidOutside && returnedOf(order) + amountKept + amountSettled === 0)
    return partialCaptureAdvice({ amountCharged, currency }, true);
  const owed = compensationDue(step, { order, refunds });
  if (owed === 0) {
    if (amountKept > 0) return undefined;
    if (rulesOutRefunds(dispute)) return DISPUTED;
    if (amountPending > 0) return PENDING;
    return ofRefunds > 0 ? 'Pay nothing for this step: a later refund covers it.' : REFUNDED;
  }
  const amount = formatMoney(owed, currency);
  // Only money that the provider has reported can be settled.
  const isSettled = amountSettled > ofRefunds;
  if (!isSettled && !isKnownCharged(order.steps))
    return `Check the provider first: the payment is not known to have been charged. If it is pending or only held, cancel it there. If it is charged, pay what is neither refunded nor disputed of ${amount}, ${UNLESS_PAID}.`;
  if (!isSettled && step.outcomeUnknown) return checkProvider(amount);
  return payInstruction(amount, step, order);
}

const isResolved = ({ steps }: RefundDocument): boolean =>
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
  const { state, hold } = step;
  if (hold) return holdInstruction(hold, refund.currency, facts.order?.dispute);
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
  const hasFailed = status === 'failed' || step.state === 'refused';
  if (step.state === 'done' && !hasFailed) return REFUNDED;
  // A refund that was made at the provider has a warning only while it is pending.
  if (providerRefundId !== undefined && failureCode === null) return warning ? PENDING : REFUNDED;
  const amountLeft = amountLeftOf(refund);
  if (amountLeft !== undefined) return restInstruction(amountLeft, step, refund, order);
  const others = refunds.filter((one) => one.refundId !== refund.refundId && isLive(one));
  const left = (order?.amount ?? Infinity) - totalOf(others);
  const amount = formatMoney(refund.amount, refund.currency);
  if (left <= 0) return "Pay nothing: the order's other refunds cover the whole charge.";
  const disputed = amountDisputed(order?.dispute);
  if (disputed >= left) return DISPUTED;
  if (disputed > 0)
    return `Check the dispute first: the customer's bank has taken back ${formatMoney(disputed, refund.currency)}. Pay only what they are still owed of ${amount}, outside the provider, ${UNLESS_PAID}.`;
  if (hasFailed) {
    // While that dispute was open, the operator was told to pay the rest.
    if (hasWonPart(order) && step.state === 'resolved')
      return `Ask the operator of the resolve what they have paid during the dispute. Start a new refund only for what the customer is still owed of ${amount}.`;
    const mayBePaid = step.state === 'resolved' && resolvesOf(step).at(-1)?.paidOutside;
    return warning ?? (mayBePaid ? OWED_UNLESS_PAID : OWED_AGAIN);
  }
  // Without the order, only the warning tells of a dispute.
  if (warning !== undefined) return warning;
  if (step.state === 'unknown' || step.outcomeUnknown) return checkProvider(amount);
  if (left < refund.amount)
    return `Check the order's other refunds first: with these ${amount}, they add up to more than the charge.`;
  return overlapInstruction(refund, others) ?? payInstruction(amount, step, order);
}

/** For a resolve of which the provider had shown a part or all. */
function restInstruction(
  amountLeft: number,
  step: StepDocument,
  { status, warning, currency }: RefundDocument,
  order: OrderDocument | undefined,
): string {
  if (status === 'failed') return warning ?? OWED_AGAIN;
  if (amountLeft === 0) return rulesOutRefunds(order?.dispute) ? DISPUTED : REFUNDED;
  if (amountDisputed(order?.dispute) >= (order?.amount ?? Infinity)) return DISPUTED;
  const amount = formatMoney(amountLeft, currency);
  return step.outcomeUnknown ? checkProvider(amount) : payInstruction(amount, step, order);
}

const hasWonPart = (order: OrderDocument | undefined): boolean =>
  order?.dispute?.status === 'won' && order.dispute.amount < order.amount;

/** Returns the instruction for a refund whose money a colleague may have returned in another way. */
function overlapInstruction(
  refund: RefundDocument,
  others: readonly RefundDocument[],
): string | undefined {
  const amount = formatMoney(refund.amount, refund.currency);
  const isTwin = (other: RefundDocument): boolean => other.amount === refund.amount;
  const linked = others.find(
    (other) => isTwin(other) && isResolved(other) && !isLeftToOperator(other),
  );
  if (linked !== undefined)
    return `Agree with the operator of ${linked.refundId} who pays ${amount}: the provider has only one refund for your two resolves.`;
  const later = others.filter(
    (other) =>
      other.createdAt >= refund.createdAt && (isTwin(other) || other.origin === 'provider'),
  );
  if (later.length === 0) return undefined;
  const ids = later.map(({ providerRefundId, refundId }) => providerRefundId ?? refundId);
  return `Check first whether the later refunds (${ids.join(', ')}) are this money. Pay only what the customer is still owed of ${amount}.`;
}

/** The order cannot know whether someone has paid, and shows this sentence afterwards too. */
function payInstruction(
  amount: string,
  step: StepDocument,
  order: OrderDocument | undefined,
): string {
  const way = wayOf(step, order);
  const resolves = resolvesOf(step);
  if (resolves.at(-1)?.paymentUnread)
    return `Check the provider first: its refunds and disputes could not be read at the resolve. Subtract what they have returned of these ${amount}, and pay any rest ${way}, ${UNLESS_PAID}.`;
  if (resolves.length > 1)
    return `Ask the operator of the earlier resolve what they have paid. Pay the rest of ${amount} ${way}, ${UNLESS_PAID}.`;
  return `Pay ${amount} now, ${way}, ${UNLESS_PAID}: check your own records, and the provider's refunds and disputes. Only the operator who resolved it pays.`;
}

/** A provider refuses to refund a disputed payment. The way stays the same after a win, or it would look like a new debt. */
function wayOf(step: StepDocument, order: OrderDocument | undefined): string {
  const wasDisputed = rulesOutRefunds(order?.dispute) || order?.dispute?.status === 'won';
  return (resolvesOf(step).at(-1)?.paidOutside ?? wasDisputed)
    ? 'outside the provider'
    : "as one refund in the provider's dashboard";
}

const checkProvider = (amount: string): string =>
  `Check the provider first: a call may have refunded it. Once the payment service is healthy, look for such a refund, even a pending one, and for a dispute. Subtract what they have returned of these ${amount}, and pay any rest, ${UNLESS_PAID}.`;

const checkService = (service: string, act: string): string =>
  `Check ${service} first: a call may have taken effect. If none has once the service is healthy, ${act}.`;
