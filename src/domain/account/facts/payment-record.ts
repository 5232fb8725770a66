/** The payment service's view as it is stored with an order, and when the order learned each part of it. */
import type { Intervention } from '../../../saga/model/index.ts';
import type { OrderDispute, PaymentView, ReportedRefund } from '../../payment-contract.ts';
import { isDashboardRefund } from '../../payment-view.ts';

/** An operator's resolve of `money-kept`. */
export interface Settlement extends Intervention {
  readonly amount: number;
}

/** The payment service's latest view, as it is stored with an order. */
export interface PaymentRecord {
  readonly view: PaymentView;
  /**
   * When the view first showed the charge (`charge`), a refund (its id), and a status of a refund or a dispute
   * (`id:status`), by Postgres's clock.
   */
  readonly seenAt: Readonly<Record<string, string>>;
  /** Whether the view was read after the payment's compensation had ended. */
  readonly followsCompensation: boolean;
  readonly settlements: readonly Settlement[];
}

export interface ViewRead extends Pick<PaymentRecord, 'view' | 'followsCompensation'> {
  /** Further entries for `seenAt`, which outdated-view.ts defines. */
  readonly facts?: readonly string[];
  /** The version that was stored when the read began. */
  readonly followsVersion?: number | undefined;
}

/** The provider's clock may lag behind that of Postgres by this much. */
const CLOCK_SKEW_MS = 60_000;

export const factOfStatus = ({ id, status }: Pick<OrderDispute, 'id' | 'status'>): string =>
  `${id}:${status}`;

export function seenAtMs(record: PaymentRecord | null, fact: string): number | undefined {
  const at = record?.seenAt[fact];
  return at === undefined ? undefined : Date.parse(at);
}

/** Adds a read to what is stored. An older view changes nothing, except for what the time of its read proves. */
export function withView(stored: PaymentRecord | null, read: ViewRead, now: Date): PaymentRecord {
  const isOlder = stored !== null && isNewer(stored.view, read, now);
  const view = isOlder ? stored.view : withKnownFacts(read.view, stored?.view);
  const shown = [
    ...(view.amountCharged > 0 ? ['charge'] : []),
    ...view.providerRefunds.flatMap((one) => [one.id, factOfStatus(one)]),
    ...(view.dispute ? [factOfStatus(view.dispute)] : []),
    ...(read.facts ?? []),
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

/**
 * A version may be the service's clock in microseconds. One from the future must not outrank the reads that began after
 * it was stored, because the service's next versions may be lower.
 */
function isNewer({ version }: PaymentView, read: ViewRead, now: Date): boolean {
  const isDisproved = version === read.followsVersion && version > now.getTime() * 1_000;
  return version > read.view.version && !isDisproved;
}

/**
 * A dispute that is no longer reported keeps its last status, because nobody has said who has won. A refund that has
 * succeeded and is pending again keeps its status too, and counts as returned.
 */
function withKnownFacts(view: PaymentView, known: PaymentView | undefined): PaymentView {
  if (known === undefined) return view;
  const paid = new Map(
    known.providerRefunds
      .filter(({ status }) => status === 'succeeded')
      .map((one) => [one.id, one]),
  );
  return {
    ...view,
    providerRefunds: view.providerRefunds.map((one) => withReturn(one, paid.get(one.id))),
    dispute: view.dispute ?? known.dispute,
  };
}

function withReturn(refund: ReportedRefund, paid: ReportedRefund | undefined): ReportedRefund {
  if (paid === undefined || refund.status !== 'pending') return refund;
  const returnedReason = refund.pendingReason ?? paid.returnedReason ?? refund.status;
  return { ...refund, status: 'succeeded', pendingReason: null, returnedReason };
}

/** Each status of the payment's dispute, with the time at which the order first saw it, oldest first. */
export function disputeHistoryOf(
  record: PaymentRecord | null,
): { readonly status: string; readonly at: string }[] {
  if (!record?.view.dispute) return [];
  const prefix = `${record.view.dispute.id}:`;
  return Object.entries(record.seenAt)
    .filter(([fact]) => fact.startsWith(prefix))
    .map(([fact, at]) => ({ status: fact.slice(prefix.length), at }))
    .sort((one, other) => one.at.localeCompare(other.at));
}

/**
 * Returns the provider's refunds, oldest first, because a resolve is linked with the first refund that fits. A service
 * may list them in any order.
 */
export const providerRefundsOf = (record: PaymentRecord | null): ReportedRefund[] =>
  (record?.view.providerRefunds ?? []).toSorted(oldestFirst);

const oldestFirst = (one: ReportedRefund, other: ReportedRefund): number =>
  Date.parse(one.createdAt) - Date.parse(other.createdAt);

/** Returns the dashboard refunds that came after a time, oldest first. The account calls this for each own refund. */
export function dashboardRefundsSince(record: PaymentRecord | null, since: Date): ReportedRefund[] {
  const sinceMs = since.getTime();
  return (record?.view.providerRefunds ?? [])
    .filter(isDashboardRefund)
    .map((refund) => ({ refund, createdMs: Date.parse(refund.createdAt) }))
    .filter(
      ({ refund, createdMs }) =>
        createdMs > sinceMs - CLOCK_SKEW_MS && (seenAtMs(record, refund.id) ?? createdMs) > sinceMs,
    )
    .sort((one, other) => one.createdMs - other.createdMs)
    .map(({ refund }) => refund);
}
