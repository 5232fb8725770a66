/** Where an order's money is. Documents, the refund rules, events and `explain` all take it from `moneyOf`. */
import type { Intervention, SagaStatus, StepRecord } from '../saga/model/index.js';
import { rulesOutRefunds } from './dispute.js';
import { compensationOutcomeOf, isKnownCharged } from './money-statement.js';
import type { Order } from './order.js';
import type { OrderDispute, PaymentView, ReportedRefund } from './payment-contract.js';
import type { RefundStatus } from './refund.js';

/** An operator's resolve of `money-kept`. */
export interface Settlement extends Intervention {
  readonly amount: number;
}

/** The payment service's latest view, as it is stored with an order. */
export interface PaymentRecord {
  readonly view: PaymentView;
  /** When the view first showed the charge (`charge`), a refund (its id) and its status (`id:status`), by Postgres's clock. */
  readonly seenAt: Readonly<Record<string, string>>;
  /** Whether the view was read after the payment's compensation had ended. */
  readonly followsCompensation: boolean;
  readonly settlements: readonly Settlement[];
}

export interface OrderFacts {
  readonly input: Pick<Order, 'amountMinor' | 'capture'>;
  readonly status: SagaStatus;
  readonly steps: readonly StepRecord[] | null;
}

/** A refund that was requested through the API. */
export interface OwnRefund {
  readonly id: string;
  /** The key of its call to the payment service. */
  readonly key: string;
  readonly amount: number;
  readonly status: RefundStatus;
  /** The state of its step `refund`. */
  readonly state: string | undefined;
  readonly createdAt: Date;
}

export interface Money {
  /** What the provider has paid back, plus a confirmed order's refunds that an operator settled. */
  readonly amountRefunded: number;
  readonly amountPending: number;
  /** What an operator has settled by other means for an order that is not confirmed. */
  readonly amountSettled: number;
  /** What the provider holds of a cancelled order, although nobody is returning it. */
  readonly amountKept: number;
  /** What can still be refunded, unless a dispute rules it out. */
  readonly remainder: number;
  /** What a compensated payment owes before the order's own refunds. SQL subtracts those to find `money-kept`. */
  readonly owed: number;
  readonly dispute: OrderDispute | null;
  /** By the id of an own refund, the provider's refund that is the same money. */
  readonly matched: ReadonlyMap<string, ReportedRefund>;
  /** The provider's other refunds, the compensation's included. */
  readonly others: readonly ReportedRefund[];
}

/** The provider's clock may lag behind that of Postgres by this much. */
const CLOCK_SKEW_MS = 60_000;

/** @param record null if the payment was never read. The order's own steps then say everything that is known. */
export function moneyOf(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
): Money {
  const { amountMinor } = order.input;
  const matched = match(refunds, record);
  const taken = new Set(matched.values());
  const others = (record?.view.providerRefunds ?? []).filter(
    (one) => !taken.has(one) && !refunds.some(({ key }) => key === one.refundKey),
  );
  const dispute = record?.view.dispute ?? null;

  // The provider may pay a refund although its call was rejected.
  const isPaidAnyway = (one: OwnRefund): boolean =>
    one.state === 'refused' && matched.get(one.id)?.status === 'succeeded';
  const paidAnyway = totalOf(refunds.filter(isPaidAnyway));
  const live = refunds.filter(({ status }) => status !== 'failed');
  const isProviderPaid = (one: OwnRefund): boolean =>
    matched.get(one.id)?.status === 'succeeded' || (isEnded(one) && !isByHand(one));
  const ownPaid = totalOf(live.filter(isProviderPaid));
  const byHand = totalOf(
    live.filter((one) => isByHand(one) && isEnded(one) && !isProviderPaid(one)),
  );
  const ownPending = totalOf(live) - ownPaid - byHand;
  const othersPaid = paidAnyway + totalOf(others.filter(({ status }) => status === 'succeeded'));
  const othersPending = totalOf(others.filter(({ status }) => status === 'pending'));
  const facts = { dispute, matched, others };

  if (order.status === 'confirmed') {
    const amountRefunded = Math.min(amountMinor, ownPaid + byHand + othersPaid);
    const amountPending = ownPending + othersPending;
    const remainder = Math.max(0, amountMinor - amountRefunded - amountPending);
    return { ...NOTHING, ...facts, amountRefunded, amountPending, remainder };
  }
  // An earlier view does not show what the compensation did.
  if (!record?.followsCompensation && wasRefunded(order))
    return { ...NOTHING, ...facts, amountRefunded: amountMinor };

  const resolved = totalOf(record?.settlements ?? []);
  const held = (record?.view.amountCharged ?? 0) - othersPaid - othersPending;
  const due = record?.followsCompensation
    ? Math.min(held, leftByResolve(order, record, others))
    : 0;
  const disputed = dispute && rulesOutRefunds(dispute) ? dispute.amount : 0;
  const owed = Math.max(0, due - resolved - disputed);
  const amountKept = order.status === 'cancelled' ? Math.max(0, owed - totalOf(live)) : 0;
  return {
    ...facts,
    amountRefunded: ownPaid + othersPaid,
    amountPending: ownPending + othersPending,
    amountSettled: resolved + byHand,
    amountKept,
    remainder: amountKept,
    owed,
  };
}

/** Adds a read to what is stored. An older view changes nothing, except for what the time of its read proves. */
export function withView(
  stored: PaymentRecord | null,
  read: Pick<PaymentRecord, 'view' | 'followsCompensation'>,
  now: Date,
): PaymentRecord {
  const view = stored && stored.view.version > read.view.version ? stored.view : read.view;
  const shown = [
    ...(view.amountCharged > 0 ? ['charge'] : []),
    ...view.providerRefunds.flatMap(({ id, status }) => [id, `${id}:${status}`]),
  ];
  return {
    view,
    seenAt: {
      ...Object.fromEntries(shown.map((id) => [id, now.toISOString()])),
      ...stored?.seenAt,
    },
    followsCompensation: read.followsCompensation || stored?.followsCompensation === true,
    settlements: stored?.settlements ?? [],
  };
}

/** Whether the payment's compensation will make no further call. A declined payment may have needed none. */
export const hasCompensationEnded = (order: OrderFacts): boolean =>
  order.status === 'cancelled' ||
  ['done', 'resolved'].includes(paymentStepOf(order)?.compensationState ?? 'none');

export const paymentStepOf = ({ steps }: Pick<OrderFacts, 'steps'>): StepRecord | undefined =>
  steps?.find(({ name }) => name === 'payment');

const NOTHING = { amountPending: 0, amountSettled: 0, amountKept: 0, remainder: 0, owed: 0 };

const totalOf = (parts: readonly { readonly amount: number }[]): number =>
  parts.reduce((sum, { amount }) => sum + amount, 0);

/** An operator returns a resolved refund by other means, and may have done so for one whose result is lost. */
const isByHand = ({ state }: OwnRefund): boolean => state === 'resolved' || state === 'unknown';

/** The money has left once the step `refund` is settled, even if the restock is still open. */
const isEnded = ({ status, state }: OwnRefund): boolean =>
  status === 'succeeded' || state === 'done' || state === 'resolved';

/** Joins by key. A refund that an operator settled then takes a later refund of its amount made at the provider. */
function match(
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
): Map<string, ReportedRefund> {
  const reported = record?.view.providerRefunds ?? [];
  const matched = new Map<string, ReportedRefund>();
  const unclaimed = new Set(
    reported.filter((one) => !one.isCompensation && one.status !== 'failed'),
  );
  for (const own of refunds) {
    const same = reported.find(({ refundKey }) => refundKey === own.key);
    if (same === undefined) continue;
    matched.set(own.id, same);
    unclaimed.delete(same);
  }
  for (const own of refunds.filter((one) => isByHand(one) && isEnded(one))) {
    if ((matched.get(own.id)?.status ?? 'failed') !== 'failed') continue;
    const admittedMs = own.createdAt.getTime();
    const made = [...unclaimed].find(
      ({ id, refundKey, amount, createdAt }) =>
        refundKey === null &&
        amount === own.amount &&
        Date.parse(record?.seenAt[id] ?? createdAt) > admittedMs &&
        Date.parse(createdAt) > admittedMs - CLOCK_SKEW_MS,
    );
    if (made === undefined) continue;
    matched.set(own.id, made);
    unclaimed.delete(made);
  }
  return matched;
}

/** Workflow version 1 stores no outcome. There, a charge that was compensated was refunded. */
function wasRefunded(order: OrderFacts): boolean {
  const payment = paymentStepOf(order);
  if (payment === undefined) return false;
  const isReversed =
    payment.state === 'done' && payment.compensationState === 'done' && !order.input.capture;
  return (compensationOutcomeOf(payment) ?? (isReversed && 'refunded')) === 'refunded';
}

/**
 * The most that a resolve of the compensation leaves owed. It covers what the provider held at the time. So it covers
 * neither a payment that arrives later, nor a refund that had succeeded and fails later.
 */
function leftByResolve(
  order: OrderFacts,
  { seenAt }: PaymentRecord,
  refunds: readonly ReportedRefund[],
): number {
  const payment = paymentStepOf(order);
  if (payment?.compensationState !== 'resolved') return Infinity;
  const resolve = payment.interventions?.find(({ action }) => action === 'resolve');
  const seenMs = (fact: string): number => Date.parse(seenAt[fact] ?? '');
  const wasSeen = (fact: string): boolean => seenMs(fact) <= Date.parse(resolve?.at ?? '');
  if (!wasSeen('charge') && !isKnownCharged(order.steps ?? [])) return Infinity;
  const lost = refunds.filter(
    ({ id, status }) => status === 'failed' && wasSeen(`${id}:succeeded`),
  );
  const lostMs = Math.min(...lost.map(({ id }) => seenMs(`${id}:failed`)));
  const replacements = refunds.filter(
    ({ id, status }) => status !== 'failed' && seenMs(id) >= lostMs,
  );
  return totalOf(lost) - totalOf(replacements);
}
