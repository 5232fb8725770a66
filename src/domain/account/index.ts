/** The rules of an order's money. Other folders import only this file. */
export { accountOf } from './account.ts';
export type { Account } from './account.ts';
export { DEBT_ACTIONS, DEBT_STATES, DOUBTS } from './debt.ts';
export type { Debt, DebtAction, DebtPayment, Next } from './debt.ts';
export {
  instructionOf,
  laterRefundsWords,
  overpaidWords,
  resolverInstructionOf,
  WAIT,
  warningOf,
} from './debt-words.ts';
export type { AnyRefund } from './failed-refunds.ts';
export { refundsThatStop, refundsToJoin, unusedIn } from './free-money.ts';
export { dueOfCompensation, dueOfResolve, termsWith } from './held-resolves.ts';
export type { Due } from './held-resolves.ts';
export { MONEY_ACTIONS, OVERPAID_CAUSES } from './money-actions.ts';
export type { MoneyAction, Part } from './money-actions.ts';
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
} from './money-facts.ts';
export type { Hold, OwnRefund, PaymentRecord, SettledRefund, Settlement } from './money-facts.ts';
export { CANCEL_CAUSES, isUntouched, whyMoneyIsGone } from './money-gone.ts';
export type { CancelCause } from './money-gone.ts';
export {
  compensationOutcomeOf,
  isAuthorization,
  isKnownCharged,
  isOnlyAuthorized,
  moneyStatement,
  paymentWarning,
  sagaMoneyStatement,
} from './money-statement.ts';
export type { OrderMoney } from './money-statement.ts';
export { MOVEMENT_KINDS } from './movement.ts';
export type { EndedRefund, Movement, MovementKind } from './movement.ts';
export { movementsOf } from './movements.ts';
export type { DisputeChange } from './movements.ts';
export { outsideRefund } from './order-money.ts';
export type { Money, OtherRefund } from './order-money.ts';
export { readOf } from './outdated-view.ts';
export { amountsOfView, netOf } from './provider-amounts.ts';
export type { Amounts } from './provider-amounts.ts';
export {
  balanceAt,
  coversOf,
  restOf,
  sameIn,
  totalByOperator,
  viewAt,
  whyOwedAgain,
} from './resolve-covers.ts';
export type { Cover, Covers } from './resolve-covers.ts';
export { followsOwnCall, isPaidOutside, termsFor, termsOf } from './resolve-terms.ts';
export { resolvedOf } from './resolved.ts';
export type { Resolved } from './resolved.ts';
export { returnedRefundsIn } from './returned-refunds.ts';
export type { ReturnedRefund } from './returned-refunds.ts';
export { unpaidResolvesOf, wasDisputed } from './unpaid-resolves.ts';
