/** The rules of an order's money. Other folders import only this file. */
export { accountOf } from './account.ts';
export type { Account } from './account.ts';
export { DEBT_ACTIONS, DEBT_STATES, DOUBTS } from './debts/debt.ts';
export type { Debt, DebtAction, DebtPayment, Next } from './debts/debt.ts';
export {
  instructionOf,
  laterRefundsWords,
  overpaidWords,
  resolverInstructionOf,
  WAIT,
  warningOf,
} from '../money-words/debt-words.ts';
export type { AnyRefund } from './debts/failed-refunds.ts';
export { refundsThatStop, refundsToJoin, unusedIn } from './allocation/allocate.ts';
export { dueOfCompensation, dueOfResolve, termsWith } from './allocation/held-resolves.ts';
export type { Due } from './allocation/held-resolves.ts';
export { MONEY_ACTIONS, OVERPAID_CAUSES } from './facts/money-actions.ts';
export type { MoneyAction, Part } from './facts/money-actions.ts';
export {
  amountCapturedOf,
  dashboardRefundsSince,
  disputeHistoryOf,
  factOfStatus,
  failureCodeOf,
  isDashboardRefund,
  isLive,
  paymentStepOf,
  providerRefundsOf,
  refundUnder,
  resolveOf,
  totalOf,
  withView,
} from './facts/order-facts.ts';
export type {
  Hold,
  OwnRefund,
  PaymentRecord,
  SettledRefund,
  Settlement,
} from './facts/order-facts.ts';
export { CANCEL_CAUSES, isUntouched, whyMoneyIsGone } from './facts/money-gone.ts';
export type { CancelCause } from './facts/money-gone.ts';
export {
  compensationOutcomeOf,
  isAuthorization,
  isKnownCharged,
  isOnlyAuthorized,
  moneyStatement,
  paymentWarning,
  sagaMoneyStatement,
} from '../money-words/money-statement.ts';
export type { OrderMoney } from '../money-words/money-statement.ts';
export { MOVEMENT_KINDS } from './movements/movement.ts';
export type { EndedRefund, Movement, MovementKind } from './movements/movement.ts';
export { movementsOf } from './movements/movements.ts';
export type { DisputeChange } from './movements/movements.ts';
export { outsideRefund } from './allocation/order-money.ts';
export type { Money, OtherRefund } from './allocation/order-money.ts';
export { readOf } from './facts/outdated-view.ts';
export { amountsOfView, netOf } from '../payment-view.ts';
export type { Amounts } from '../payment-view.ts';
export {
  balanceAt,
  coversOf,
  restOf,
  sameIn,
  totalByOperator,
  viewAt,
  whyOwedAgain,
} from './allocation/resolve-covers.ts';
export type { Cover, Covers } from './allocation/resolve-covers.ts';
export { followsOwnCall, isPaidOutside, termsFor, termsOf } from './facts/resolve-terms.ts';
export { resolvedOf } from './checks/resolved.ts';
export type { Resolved } from './checks/resolved.ts';
export { returnedRefundsIn } from './returned-refunds.ts';
export type { ReturnedRefund } from './returned-refunds.ts';
export { unpaidResolvesOf, wasDisputed } from './checks/unpaid-resolves.ts';
