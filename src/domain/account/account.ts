/** The one account of an order's money. Documents, the API's rules, events and the guard all take it from `accountOf`. */
import { allocate } from './allocation/allocate.ts';
import type { Allocation } from './allocation/allocate.ts';
import { moneyOf } from './allocation/order-money.ts';
import type { Money } from './allocation/order-money.ts';
import { overpaymentsOf } from './checks/overpaid.ts';
import type { Resolved } from './checks/resolved.ts';
import { unpaidResolvesOf } from './checks/unpaid-resolves.ts';
import type { Debt } from './debts/debt.ts';
import { debtsOf } from './debts/debts.ts';
import { failedRefundsOf } from './debts/failed-refunds.ts';
import type { FailedRefund } from './debts/failed-refunds.ts';
import type { AnyRefund } from './debts/refund-attempts.ts';
import type { Overpayment } from './facts/money-actions.ts';
import type { Facts } from './facts/order-facts.ts';

export interface Account {
  readonly allocation: Allocation;
  readonly money: Money;
  readonly failedRefunds: readonly FailedRefund[];
  /** The payment's comes first. A refund that its own call has paid without an operator is left out. */
  readonly debts: readonly Debt[];
  readonly overpaid: readonly Overpayment[];
  /** The resolves through the provider for which the stored view shows no refund. */
  readonly unpaidResolves: readonly Resolved[];
}

/** @param refundIdOf gives the ID that clients see. */
export function accountOf(facts: Facts, refundIdOf: (refund: AnyRefund) => string): Account {
  const allocation = allocate(facts);
  const money = moneyOf(allocation);
  const failedRefunds = failedRefundsOf(allocation, money, refundIdOf);
  return {
    allocation,
    money,
    failedRefunds,
    debts: debtsOf(allocation, money, failedRefunds),
    overpaid: overpaymentsOf(allocation),
    unpaidResolves: unpaidResolvesOf(allocation),
  };
}
