/** Puts everything that happened to an order into one list. */
import { causeText, shopNameOf, verbsOf } from '../../client/order.ts';
import type { Movement } from '../../domain/account/index.ts';
import { declaredNameOf, isShopStep } from '../../domain/added-steps.ts';
import { rulesOutRefunds } from '../../domain/dispute.ts';
import { unitsInWords } from '../../domain/items.ts';
import { formatMoney } from '../../domain/money.ts';
import { reportsRejection } from '../../domain/rejections.ts';
import { isFinal } from '../../saga/model/index.ts';
import { orderSaga } from '../../workflows/order-saga.ts';
import type {
  DeliveryDocument,
  OrderDocument,
  RefundDocument,
  StepDocument,
} from '../documents.ts';
import { failureEvent, ofMoneyAction, refundWords, withMovements } from './money-entries.ts';
import type { MoneyFacts } from './money-entries.ts';
import { actorOf } from './timeline-entry.ts';
import type { Entry, Tone } from './timeline-entry.ts';

/** The text and tone for each state of a step or compensation. One that has not begun has no entry. */
const RESULTS: Readonly<Record<string, readonly [string, Tone]>> = {
  running: ['in progress', 'busy'],
  done: ['succeeded', 'good'],
  refused: ['rejected', 'bad'],
  unknown: ['ended without a result', 'calm'],
  stuck: ['needs an operator', 'bad'],
  resolved: ['resolved by an operator', 'calm'],
};

const resultOf = (
  state: string,
  lastError: string | undefined,
): readonly [string, Tone] | undefined =>
  state === 'stuck' && reportsRejection(lastError)
    ? ['rejected: needs an operator', 'bad']
    : RESULTS[state];

const WAITS_FOR: Readonly<Record<string, string>> = {
  payment: 'the customer',
  refund: 'the provider',
};

const REASONS: Readonly<Record<string, string>> = {
  'order-cancelled': 'Cancelled on request',
  'resolved-by-operator': 'Resolved by an operator',
  'order-rejected': 'Rejected by the shop',
  'check-unavailable': "One of the shop's checks was unavailable",
  'custom-unavailable': "One of the shop's services was unavailable",
  'custom-expired': 'Nobody decided in time',
};

/** `out-of-stock` is "Out of stock". */
export const reasonText = (reason: string): string =>
  REASONS[reason] ?? capitalized(reason.replace(/[-_]/g, ' '));

const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Returns an order's timeline, newest first. */
export function timelineOf(
  order: OrderDocument,
  refunds: readonly RefundDocument[],
  deliveries: readonly DeliveryDocument[],
  movements: readonly Movement[],
): readonly Entry[] {
  const facts = { order, refunds, movements };
  const sequences = [
    ofOrder(order),
    ofCancel(order),
    ofDispute(order),
    ...refunds.flatMap((refund) => ofRefund(refund, facts)),
    (order.moneyActions ?? []).map((one) => ofMoneyAction(one, facts)),
    ...deliveries.map(ofDelivery),
  ];
  return withMovements(sequences.flatMap(withSortKeys), movements, facts).sort(bySortKey).reverse();
}

/** A sequence keeps its order, also if times are missing or come from different clocks. */
function withSortKeys(entries: readonly Entry[]): Entry[] {
  let sortKey = 0;
  return entries.map((entry) => {
    if (entry.at !== undefined) sortKey = Math.max(sortKey, Date.parse(entry.at));
    return { ...entry, sortKey };
  });
}

const bySortKey = ({ sortKey: one = 0 }: Entry, { sortKey: other = 0 }: Entry): number =>
  one - other;

function ofOrder(order: OrderDocument): Entry[] {
  const { status, reason, steps, createdAt, updatedAt } = order;
  const end: Entry = {
    at: updatedAt,
    title: `Order ${status}`,
    tone: status === 'confirmed' ? 'good' : 'calm',
    facts: { Reason: reason && reasonText(reason) },
  };
  // Compensations run in reverse order, and a stuck one may end after those that follow it.
  const compensations = steps
    .toReversed()
    .flatMap((step) => withSortKeys(ofCompensation(order, step)));
  return [
    { at: createdAt, title: 'Order placed', tone: 'calm' },
    ...steps.flatMap((step) => ofStep(stepName(order, step), step)),
    ...compensations.sort(bySortKey),
    ...(isFinal(status) ? [end] : []),
  ];
}

function ofCancel({ cancelRequest: request, tenant }: OrderDocument): Entry[] {
  if (request === null) return [];
  const facts = request.cause
    ? { Because: causeText(request.cause) }
    : actorOf(request, `Tenant token ${tenant}`);
  return [{ at: request.at, title: 'Cancel requested', tone: 'calm', facts }];
}

function ofDispute({ dispute, disputeHistory = [], currency }: OrderDocument): Entry[] {
  if (dispute === null) return [];
  return disputeHistory.map(({ status, at }) => ({
    at,
    title: `Dispute of ${formatMoney(dispute.amount, currency)}: ${status.replaceAll('_', ' ')}`,
    tone: rulesOutRefunds({ status }) ? 'bad' : 'calm',
    facts: { Reason: dispute.reason && reasonText(dispute.reason) },
    details: { ID: dispute.id },
  }));
}

function ofStep(name: string, step: StepDocument): Entry[] {
  const { state, waitingSince, startedAt, endedAt, attempts = 1 } = step;
  const [result, tone] = resultOf(state, step.lastError) ?? [];
  if (result === undefined || tone === undefined) return [];
  const details = {
    Attempts: attempts > 1 ? attempts : undefined,
    'Last error': step.lastError,
    Key: step.key,
  };
  const end = {
    at: endedAt ?? startedAt,
    title: `${name} ${result}`,
    tone,
    details,
    ...(state === 'done' && { event: step.key }),
  };
  if (waitingSince === undefined) return [end];
  const whom = WAITS_FOR[step.name];
  const title = whom ? `${name} waiting for ${whom}` : `Waiting for ${shopNameOf(step.name)}`;
  const wait = { at: waitingSince, title };
  return state === 'running' ? [{ ...end, ...wait }] : [{ ...wait, tone: 'calm' }, end];
}

function ofCompensation(order: OrderDocument, step: StepDocument): Entry[] {
  const [result, tone] = resultOf(step.compensationState, step.compensationLastError) ?? [];
  if (result === undefined || tone === undefined) return [];
  const name = compensationName(order, step);
  const title =
    step.compensationOutcome === 'voided' && step.compensationState === 'done'
      ? `${stepName(order, step)} voided`
      : `${name} ${result}`;
  const entry = {
    at: step.compensationEndedAt ?? step.compensationStartedAt,
    title: `${title} (compensation)`,
    tone,
    details: { 'Last error': step.compensationLastError, Key: step.compensationKey },
    ...(step.compensationState === 'done' && { event: step.compensationKey }),
  };
  return withActions(name, step, [entry], step.compensationState === 'stuck');
}

/** @returns sequences. The movements add what the provider has paid. */
function ofRefund(refund: RefundDocument, facts: MoneyFacts): Entry[][] {
  const { order, movements } = facts;
  const { refundId, providerRefundId, status, steps, reason, restock, failureCode } = refund;
  const isOurs = refund.origin === 'api' && steps.length > 0;
  // Any other document may be only the part of a provider's refund that has paid no debt.
  const whole = refund.providerAmount ?? refund.amount;
  const amount = isOurs ? refund.amount : whole;
  const name = amount === 0 ? 'Return' : `Refund of ${formatMoney(amount, refund.currency)}`;
  const request: Entry = {
    at: refund.createdAt,
    title:
      refund.origin === 'provider'
        ? `${name} made at the provider`
        : `${name} requested${restock && amount > 0 ? ', with restock' : ''}`,
    tone: 'calm',
    facts: {
      ...(isOurs && actorOf(refund, `Tenant token ${order.tenant}`)),
      Reason: reason,
      Replaces: refund.replaces,
      Items: restock ? unitsInWords(refund.items) || 'None were still out' : undefined,
      'Pending at the provider':
        refund.pendingReason ?? (status === 'pending' && steps.length === 0 ? 'yes' : undefined),
    },
    details: {
      ID: refundId,
      'Provider ID':
        providerRefundId &&
        (amount === whole ? providerRefundId : refundWords(providerRefundId, facts)),
    },
  };
  const failed = whole === amount ? name : `Refund of ${formatMoney(whole, refund.currency)}`;
  const failure: Entry = {
    at: refund.failedAt ?? refund.updatedAt,
    title: `${failed} failed`,
    tone: 'bad',
    facts: { Reason: failureCode && reasonText(failureCode) },
    details: { 'Failure code': failureCode },
    event: failureEvent(refund, movements),
  };
  // A withdrawal has its own entry.
  const failures = failureCode === 'withdrawn' ? [] : [failure];
  const ofSteps = steps.flatMap((step) => {
    if (step.name === 'refund' && amount === 0) return [];
    const what = step.name === 'refund' ? name : 'Restock';
    // The entry for the failure says the same, with the provider's code.
    if (step.state === 'refused') return withActions(what, step, [], false, facts);
    // The stored steps do not show a call that is in flight.
    const isInFlight = status === 'pending' && step.name === 'refund' && step.state === 'pending';
    const entries = ofStep(what, isInFlight ? { ...step, state: 'running' } : step);
    return withActions(what, step, entries, step.state === 'stuck', facts);
  });
  const isMovement =
    !isOurs &&
    (providerRefundId === undefined ||
      movements.some((one) => one.providerId === providerRefundId));
  const entries = [...(isMovement ? [] : [request]), ...ofSteps];
  // Its step now shows the payment outside, which came after the failure.
  if (refund.failedAt !== undefined) return [entries, failures];
  return [[...entries, ...(status === 'failed' ? failures : [])]];
}

/** Operator actions follow a call that is still stuck, and precede its end otherwise. */
function withActions(
  name: string,
  step: StepDocument,
  entries: Entry[],
  isStuck: boolean,
  facts?: MoneyFacts,
): Entry[] {
  const actions = (step.interventions ?? []).map((one): Entry => ({
    at: one.at,
    title: `Operator chose to ${one.action}: ${name}`,
    tone: 'calm',
    facts: {
      ...actorOf(one, 'No token on record'),
      Reason: one.why,
      ...(one.paidOutside && { Paid: 'Outside the provider' }),
      'In addition to': facts && one.inAdditionTo?.map((id) => refundWords(id, facts)).join(', '),
    },
  }));
  const rejections = [step.retryRejectedAt ?? []]
    .flat()
    .map((at): Entry => ({ at, title: `Retry failed: ${name}`, tone: 'bad' }));
  if (isStuck) return [...entries, ...actions, ...rejections];
  return [...entries.slice(0, -1), ...actions, ...entries.slice(-1)];
}

function ofDelivery(delivery: DeliveryDocument): Entry[] {
  const { type, status, url, attempts, lastError, lastAttemptAt, createdAt } = delivery;
  const [at, name] = [lastAttemptAt ?? createdAt, `Webhook ${type}`];
  const details = { To: url, Attempts: attempts };
  if (status === 'succeeded') return [{ at, title: `${name} delivered`, tone: 'good', details }];
  if (status === 'pending' && lastError === null)
    return [{ at, title: `${name} pending`, tone: 'busy', details }];
  return [
    {
      at,
      title: `${name} failed`,
      tone: 'bad',
      failed: delivery,
      details: { 'Last error': lastError },
    },
  ];
}

const isManualCapture = ({ steps }: OrderDocument): boolean =>
  steps.some(({ name }) => name === 'capture');

export function stepName(order: OrderDocument, { name }: StepDocument): string {
  if (name === 'payment') return isManualCapture(order) ? 'Authorization' : 'Payment';
  if (name === 'inventory') return 'Stock reservation';
  if (name === 'capture') return 'Capture';
  return labelledCall(name, 'run') ?? capitalized(shopNameOf(name));
}

export function compensationName(order: OrderDocument, { name }: StepDocument): string {
  if (name === 'payment') return verbsOf(order.steps, name).compensate;
  if (name === 'inventory') return 'Stock release';
  return labelledCall(name, 'compensate') ?? `Reversal of ${shopNameOf(name)}`;
}

/** Names a call of a fork's step by its label, such as "Book courier". Undefined if the fork has declared none. */
function labelledCall(name: string, call: 'run' | 'compensate'): string | undefined {
  const step = isShopStep(name) ? undefined : orderSaga.steps[declaredNameOf(name)];
  const label = step?.labels[call];
  // A label defaults to the activity's name, such as `bookCourier`, which is no verb.
  return label === undefined || label === step?.[call] ? undefined : `${label} ${shopNameOf(name)}`;
}
