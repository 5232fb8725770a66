/** What is stored about an order and its own refunds. */
import type { Intervention, SagaStatus, StepRecord } from '../../../saga/model/index.ts';
import type { Order } from '../../order.ts';
import type { PartialCapture } from '../../partial-capture.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { paymentStepOf } from '../../payment-steps.ts';
import type { RefundStatus } from '../../refund.ts';
import type { MoneyAction } from './money-actions.ts';
import { dashboardRefundsSince } from './payment-record.ts';
import type { PaymentRecord, Settlement } from './payment-record.ts';

/** Everything that the account derives from. */
export interface Facts {
  readonly order: OrderFacts;
  readonly refunds: readonly OwnRefund[];
  /** Null if the payment was never read. The order's own steps then say everything that is known. */
  readonly record: PaymentRecord | null;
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

export interface OrderFacts {
  readonly input: Pick<Order, 'amountMinor' | 'capture'>;
  readonly status: SagaStatus;
  readonly steps: readonly StepRecord[] | null;
  readonly createdAt: Date;
  readonly settledRefunds?: readonly SettledRefund[];
  readonly partialCapture?: PartialCapture | undefined;
  /** The resolve that holds the payment's compensation. */
  readonly hold?: Hold | undefined;
  /** Oldest first. */
  readonly moneyActions?: readonly MoneyAction[];
  /** When the database got the rule that only a person links two payments. Earlier facts count as they did then. */
  readonly accountSince?: Date | undefined;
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

/** The money has left once the step `refund` is settled, even if the restock is still open. */
export const isEnded = ({ status, state }: OwnRefund): boolean =>
  status === 'succeeded' || state === 'done' || state === 'resolved';

/** A resolve that has taken effect becomes final once no attempt is in flight. */
export function asIfFinal(own: OwnRefund): OwnRefund {
  const { state, hold } = own;
  const resolve = own.resolve ?? (hold?.terms && { ...hold, action: 'resolve' as const });
  return state === 'stuck' && resolve ? { ...own, state: 'resolved', resolve } : own;
}

export const actionsOn = ({ moneyActions = [] }: OrderFacts, id: string): MoneyAction[] =>
  moneyActions.filter(({ refundId }) => refundId === id);

export const settlementsOf = ({ settledRefunds = [] }: OrderFacts, id: string): SettledRefund[] =>
  settledRefunds.filter(({ refundId }) => refundId === id);
