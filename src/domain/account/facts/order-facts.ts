/** What is stored about an order's money. `moneyOf` derives the amounts. resolve-covers.ts has the terms. */
import type { Intervention, SagaStatus, StepRecord } from '../../../saga/model/index.ts';
import { withKnownFacts } from './payment-record.ts';
import type { MoneyAction } from './money-actions.ts';
import type { Order } from '../../order.ts';
import type { PartialCapture } from '../../partial-capture.ts';
import type { OrderDispute, PaymentView, ReportedRefund } from '../../payment-contract.ts';
import type { RefundStatus } from '../../refund.ts';

/** An operator's resolve of `money-kept`. */
export interface Settlement extends Intervention {
  readonly amount: number;
}

/** An operator returns a failed refund's money outside the provider. */
export interface SettledRefund extends Settlement {
  readonly refundId: string;
  /** It pays less than the refund's amount, such as $4 of $10 after $6 was replaced. The refund stays failed. */
  readonly isPart?: true;
}

/** A resolve that waits for the provider to show its money. Until then it keeps the call from being sent. */
export interface Hold extends Omit<Intervention, 'action' | 'terms'> {
  /** What is still to pay. It is absent while an attempt may be in flight. */
  readonly amountDue?: number;
  readonly outcomeUnknown?: true;
  readonly paymentUnread?: true;
  /** The dashboard refunds that its operator has declared to be other money. */
  readonly inAdditionTo?: readonly string[];
  /** The call is to be withdrawn. Such a hold waits for no money, and takes none. */
  readonly withdraws?: true;
  /** Set once the resolve takes effect. The hold can then no longer be lifted. */
  readonly terms?: object;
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

export interface OrderFacts {
  readonly input: Pick<Order, 'amountMinor' | 'capture'>;
  readonly status: SagaStatus;
  readonly steps: readonly StepRecord[] | null;
  readonly settledRefunds?: readonly SettledRefund[];
  readonly partialCapture?: PartialCapture | undefined;
  /** The resolve that holds the payment's compensation. */
  readonly hold?: Hold | undefined;
  /** Oldest first. */
  readonly moneyActions?: readonly MoneyAction[];
  /** When the database got the rule that only a person links two payments. Earlier facts count as they did then. */
  readonly accountSince?: Date | undefined;
}

export const predatesAccount = ({ accountSince }: OrderFacts, atMs: number): boolean =>
  atMs < (accountSince?.getTime() ?? -Infinity);

export function seenAtMs(record: PaymentRecord | null, fact: string): number | undefined {
  const at = record?.seenAt[fact];
  return at === undefined ? undefined : Date.parse(at);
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
  /** The operator's resolve of the refund step. It counts only once the state is `resolved`. */
  readonly resolve?: Intervention | undefined;
  readonly hold?: Hold | undefined;
  /** The provider's ids of the dashboard refunds that an operator has declared to be other money. */
  readonly inAdditionTo?: readonly string[];
  /** The ID of the failed refund whose debt it takes over. */
  readonly replaces?: string | undefined;
  /** The service has said that its call is pending. */
  readonly isWaiting?: boolean;
  /** An operator has withdrawn its call. */
  readonly isWithdrawn?: boolean;
  /** Its call was resolved or withdrawn, and may have taken effect all the same. */
  readonly isInDoubt?: boolean;
  readonly createdAt: Date;
  readonly failedAt?: Date | undefined;
}

/** The provider's clock may lag behind that of Postgres by this much. */
const CLOCK_SKEW_MS = 60_000;

export const factOfStatus = ({ id, status }: Pick<OrderDispute, 'id' | 'status'>): string =>
  `${id}:${status}`;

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

/** Whether the payment's compensation will make no further call. A declined payment may have needed none. */
export const hasCompensationEnded = (order: OrderFacts): boolean =>
  order.status === 'cancelled' ||
  ['done', 'resolved'].includes(paymentStepOf(order)?.compensationState ?? 'none');

/** What staff have captured in place of the whole authorization. A failed call reports that, or the view of an unconfirmed order. */
export function amountCapturedOf(
  { input, status, partialCapture }: OrderFacts,
  record: PaymentRecord | null,
): number | undefined {
  const charged = record?.view.amountCharged ?? 0;
  const isPart = status !== 'confirmed' && charged > 0 && charged < input.amountMinor;
  return partialCapture?.amountCharged ?? (isPart ? charged : undefined);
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

export const paymentStepOf = ({ steps }: Pick<OrderFacts, 'steps'>): StepRecord | undefined =>
  steps?.find(({ name }) => name === 'payment');

export const resolveOf = (
  step: Pick<StepRecord, 'interventions'> | undefined,
): Intervention | undefined => step?.interventions?.find(({ action }) => action === 'resolve');

/** Whether someone has made the refund at the provider, such as in Stripe's Dashboard. */
export const isDashboardRefund = ({ refundKey, isCompensation }: ReportedRefund): boolean =>
  refundKey === null && !isCompensation;

export const failureCodeOf = (reported: ReportedRefund | undefined): string | undefined =>
  reported?.status === 'failed' ? (reported.failureCode ?? reported.status) : undefined;

/**
 * Returns the provider's refunds, oldest first, because a resolve is linked with the first refund that fits. A service
 * may list them in any order.
 */
export const providerRefundsOf = (record: PaymentRecord | null): ReportedRefund[] =>
  (record?.view.providerRefunds ?? []).toSorted(oldestFirst);

const oldestFirst = (one: ReportedRefund, other: ReportedRefund): number =>
  Date.parse(one.createdAt) - Date.parse(other.createdAt);

/** The account calls this for each own refund, so it sorts only the few that remain. */
export function dashboardRefundsSince(record: PaymentRecord | null, since: Date): ReportedRefund[] {
  return (record?.view.providerRefunds ?? [])
    .filter(isDashboardRefund)
    .filter(
      ({ id, createdAt }) =>
        Date.parse(record?.seenAt[id] ?? createdAt) > since.getTime() &&
        Date.parse(createdAt) > since.getTime() - CLOCK_SKEW_MS,
    )
    .sort(oldestFirst);
}

/** The dashboard refunds that may be an own one's money: they came after it, and no operator has ruled them out. */
export const dashboardRefundsFor = (
  { createdAt, inAdditionTo = [] }: OwnRefund,
  record: PaymentRecord | null,
): ReportedRefund[] =>
  dashboardRefundsSince(record, createdAt).filter(({ id }) => !inAdditionTo.includes(id));

/** Those of them that have its amount. */
export const dashboardRefundsLike = (
  own: OwnRefund,
  record: PaymentRecord | null,
): ReportedRefund[] =>
  dashboardRefundsFor(own, record).filter(({ amount }) => amount === own.amount);

export const refundUnder = (
  key: string,
  view: PaymentView | null | undefined,
): ReportedRefund | undefined => view?.providerRefunds.find(({ refundKey }) => refundKey === key);

/** Whether a refund has succeeded, or still may. */
export const isLive = ({ status }: { readonly status: RefundStatus }): boolean =>
  status !== 'failed';

/** The money has left once the step `refund` is settled, even if the restock is still open. */
export const isEnded = ({ status, state }: OwnRefund): boolean =>
  status === 'succeeded' || state === 'done' || state === 'resolved';

export const totalOf = (parts: readonly { readonly amount: number }[]): number =>
  parts.reduce((sum, { amount }) => sum + amount, 0);
