/** Puts everything that happened to an order into one list. */
import type { OrderFacts } from '../../client/instructions.ts';
import { causeText, shopNameOf, verbsOf } from '../../client/order.ts';
import type { MoneyAction } from '../../domain/account/index.ts';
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

export type Tone = 'good' | 'bad' | 'busy' | 'calm';

/** An entry's values, by label. Those without a value are not shown. */
type Facts = Readonly<Record<string, string | number | null | undefined>>;

export interface Entry {
  /** ISO 8601. Some stored steps have no times. */
  readonly at: string | undefined;
  readonly title: string;
  readonly tone: Tone;
  readonly facts?: Facts;
  /** Keys, IDs and raw errors. They are folded away. */
  readonly details?: Facts;
  /** A delivery whose last attempt has failed. */
  readonly failed?: DeliveryDocument;
}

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
): readonly Entry[] {
  const sequences = [
    ofOrder(order),
    ofCancel(order),
    ofDispute(order),
    ...refunds.map((refund) => ofRefund(refund, order.tenant)),
    (order.moneyActions ?? []).map((one) => ofMoneyAction(one, order, refunds)),
    ...deliveries.map(ofDelivery),
  ];
  return sequences
    .flatMap(withSortKeys)
    .sort((one, other) => one.key - other.key)
    .map(({ entry }) => entry)
    .reverse();
}

/** A sequence keeps its order, also if times are missing or come from different clocks. */
function withSortKeys(entries: readonly Entry[]): { entry: Entry; key: number }[] {
  let key = 0;
  return entries.map((entry) => {
    if (entry.at !== undefined) key = Math.max(key, Date.parse(entry.at));
    return { entry, key };
  });
}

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
    ...compensations.sort((one, other) => one.key - other.key).map(({ entry }) => entry),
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
  const end = { at: endedAt ?? startedAt, title: `${name} ${result}`, tone, details };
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
  };
  return withActions(name, step, [entry], step.compensationState === 'stuck');
}

function ofRefund(refund: RefundDocument, tenant: string): Entry[] {
  const { refundId, amount, status, steps, reason, restock, failureCode } = refund;
  const name = amount === 0 ? 'Return' : `Refund of ${formatMoney(amount, refund.currency)}`;
  const request: Entry = {
    at: refund.createdAt,
    title:
      refund.origin === 'provider'
        ? `${name} made at the provider`
        : `${name} requested${restock && amount > 0 ? ', with restock' : ''}`,
    tone: refund.origin === 'provider' && status === 'succeeded' ? 'good' : 'calm',
    facts: {
      // Without steps, no request of ours is known.
      ...(steps.length > 0 && actorOf(refund, `Tenant token ${tenant}`)),
      Reason: reason,
      Replaces: refund.replaces,
      Items: restock ? unitsInWords(refund.items) || 'None were still out' : undefined,
      'Pending at the provider':
        refund.pendingReason ?? (status === 'pending' && steps.length === 0 ? 'yes' : undefined),
    },
    details: { ID: refundId, 'Provider ID': refund.providerRefundId },
  };
  const failure: Entry = {
    at: refund.updatedAt,
    title: `${name} failed`,
    tone: 'bad',
    facts: { Reason: failureCode && reasonText(failureCode) },
    details: { 'Failure code': failureCode },
  };
  // A withdrawal has its own entry.
  const hasFailed = status === 'failed' && failureCode !== 'withdrawn';
  const ofSteps = steps.flatMap((step) => {
    if (step.name === 'refund' && amount === 0) return [];
    const what = step.name === 'refund' ? name : 'Restock';
    // The entry for the failure says the same, with the provider's code.
    if (step.state === 'refused') return withActions(what, step, [], false);
    // The stored steps do not show a call that is in flight.
    const isInFlight = status === 'pending' && step.name === 'refund' && step.state === 'pending';
    const entries = ofStep(what, isInFlight ? { ...step, state: 'running' } : step);
    return withActions(what, step, entries, step.state === 'stuck');
  });
  return [request, ...ofSteps, ...(hasFailed ? [failure] : [])];
}

/** Operator actions follow a call that is still stuck, and precede its end otherwise. */
function withActions(
  name: string,
  step: StepDocument,
  entries: Entry[],
  isStuck: boolean,
): Entry[] {
  const actions = (step.interventions ?? []).map((one): Entry => ({
    at: one.at,
    title: `Operator chose to ${one.action}: ${name}`,
    tone: 'calm',
    facts: {
      ...actorOf(one, 'No token on record'),
      Reason: one.why,
      ...(one.paidOutside && { Paid: 'Outside the provider' }),
      'In addition to': one.inAdditionTo?.join(', '),
    },
  }));
  const rejections = [step.retryRejectedAt ?? []]
    .flat()
    .map((at): Entry => ({ at, title: `Retry failed: ${name}`, tone: 'bad' }));
  if (isStuck) return [...entries, ...actions, ...rejections];
  return [...entries.slice(0, -1), ...actions, ...entries.slice(-1)];
}

const MONEY_ACTIONS: Readonly<Record<MoneyAction['action'], string>> = {
  hold: 'Operator placed a hold',
  lift: 'Operator lifted the hold',
  withdraw: 'Operator withdrew',
  decide: 'Operator decided',
  acknowledge: 'Operator acknowledged that the customer may be paid twice',
};

function ofMoneyAction(
  one: MoneyAction,
  order: OrderDocument,
  refunds: readonly RefundDocument[],
): Entry {
  const { action, amount, paidBy, inAdditionTo, causes } = one;
  const money = (minor: number): string => formatMoney(minor, order.currency);
  const subject = action === 'acknowledge' ? '' : `: ${subjectOf(one, { order, refunds })}`;
  return {
    at: one.at,
    title: `${MONEY_ACTIONS[action]}${subject}`,
    tone: 'calm',
    facts: {
      ...actorOf(one, 'No token on record'),
      Reason: one.why,
      'No longer owed': amount === undefined ? undefined : money(amount),
      'Paid by': paidBy?.map((part) => `${money(part.amount)} of ${part.id}`).join(', '),
      'Other money': inAdditionTo?.join(', '),
      'Too much': causes?.map((cause) => money(cause.amount)).join(', '),
    },
  };
}

/** The call that an action is about, such as "Refund of $10.00". */
export function subjectOf({ refundId }: MoneyAction, { order, refunds }: OrderFacts): string {
  if (refundId === undefined) return verbsOf(order.steps, 'payment').compensate;
  const refund = refunds.find((one) => one.refundId === refundId);
  return refund ? `Refund of ${formatMoney(refund.amount, order.currency)}` : refundId;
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

/** Only the token is verified. Anyone can type any `who`, and it defaults to the token's name. */
function actorOf(
  { who, operator }: { who?: string | null; operator?: string | null },
  withoutOperator: string,
): Facts {
  return {
    By: operator ? `Operator token ${operator}` : withoutOperator,
    'Typed name': who && who !== operator ? `“${who}” (not verified)` : undefined,
  };
}
