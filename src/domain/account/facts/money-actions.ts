/** What operators have said about an order's money, besides retries and resolves. Workflows never see these. */
import type { Intervention } from '../../../saga/model/index.ts';
import { totalOf } from '../../money.ts';

export const MONEY_ACTIONS = ['hold', 'lift', 'withdraw', 'decide', 'acknowledge'] as const;

export const OVERPAID_CAUSES = ['late-call', 'refund-in-flight', 'more-than-charge'] as const;

/** A sign that the customer may be paid twice. */
export interface Overpayment {
  readonly cause: (typeof OVERPAID_CAUSES)[number];
  /** The own refund whose call has paid. Absent for the compensation's. */
  readonly refundId?: string;
  /** The IDs of the payments that may be too much. */
  readonly payments: readonly string[];
  /** How much may be too much. */
  readonly amount: number;
}

/** So much of a refund: an own one by its ID, and any other by the provider's. */
export interface Part {
  readonly id: string;
  readonly amount: number;
}

export interface MoneyAction extends Omit<Intervention, 'action' | 'terms'> {
  readonly action: (typeof MONEY_ACTIONS)[number];
  /** Absent if it is about the order's payment, or the whole order. */
  readonly refundId?: string;
  /** Of a withdrawal: what is no longer owed. */
  readonly amount?: number;
  /** Of a decision: the refunds that have paid the failed one. */
  readonly paidBy?: readonly Part[];
  /** Of a decision: the refunds that are other money. */
  readonly inAdditionTo?: readonly string[];
  /** Of an acknowledgement: what the operator has seen. */
  readonly causes?: readonly Overpayment[];
}

/** How much of one refund the parts have. */
export const amountIn = (parts: readonly Part[], refundId: string): number =>
  totalOf(parts.filter(({ id }) => id === refundId));

/** The parts of refunds that operators have declared to be the money of failed ones. */
export const decidedParts = (actions: readonly MoneyAction[] = []): Part[] =>
  actions.flatMap(({ paidBy = [] }) => paidBy);

/** Whether a decision says that a refund does not pay the failed one. */
export const isOtherMoney = (
  actions: readonly MoneyAction[],
  failedId: string,
  refundId: string,
): boolean =>
  actions.some((one) => one.refundId === failedId && one.inAdditionTo?.includes(refundId));
