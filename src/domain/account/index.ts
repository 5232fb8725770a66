/** The rules of an order's money. Other folders import only this file. */
export { accountOf } from './account.ts';
export type { Account } from './account.ts';
export { refundsThatStop, refundsToJoin, unusedIn } from './allocation/allocate.ts';
export { balanceAt } from './allocation/balance.ts';
export { dueOfCompensation, dueOfResolve, termsWith } from './allocation/held-resolves.ts';
export type { Due } from './allocation/held-resolves.ts';
export { outsideRefund } from './allocation/order-money.ts';
export type { OtherRefund } from './allocation/order-money.ts';
export { coversOf, restOf, totalByOperator, whyOwedAgain } from './allocation/resolve-covers.ts';
export type { Cover } from './allocation/resolve-covers.ts';
export { resolvedOf } from './checks/resolved.ts';
export type { Resolved } from './checks/resolved.ts';
export { unpaidResolvesOf, wasDisputed } from './checks/unpaid-resolves.ts';
export { DEBT_ACTIONS, DEBT_STATES, DOUBTS } from './debts/debt.ts';
export type { Debt, DebtAction, DebtPayment, Doubt, Next } from './debts/debt.ts';
export type { AnyRefund } from './debts/refund-attempts.ts';
export { MONEY_ACTIONS, OVERPAID_CAUSES } from './facts/money-actions.ts';
export type { MoneyAction, Overpayment, Part } from './facts/money-actions.ts';
export { followsOwnCall, viewAt } from './facts/older-data.ts';
export { amountCapturedOf } from './facts/order-facts.ts';
export type {
  Hold,
  OrderFacts,
  OwnRefund,
  SettledRefund,
  Settlement,
} from './facts/order-facts.ts';
export { readOf } from './facts/outdated-view.ts';
export {
  dashboardRefundsSince,
  disputeHistoryOf,
  factOfStatus,
  providerRefundsOf,
  withView,
} from './facts/payment-record.ts';
export type { PaymentRecord } from './facts/payment-record.ts';
export { isPaidOutside, termsFor, termsOf } from './facts/resolve-terms.ts';
export { MOVEMENT_KINDS } from './movements/movement.ts';
export type { EndedRefund, Movement, MovementKind } from './movements/movement.ts';
export { movementsOf } from './movements/movements.ts';
export type { DisputeChange } from './movements/movements.ts';
