/**
 * The rules of an order's money. Other folders import only this file. INTERNALS.md#the-account has examples.
 *
 * - An **own refund** was requested through the API. A **dashboard refund** was made at the provider.
 * - The **view** is what the payment service last reported. Its **record** adds when the order learned each fact.
 * - A **debt** is an own refund, the payment of a cancelled order, or a dashboard refund that has failed.
 * - A **payment** is a provider's refund, a dispute, or money that an operator sends **outside** the provider.
 * - A **resolve** takes over a stuck call. A **settlement** is a resolve without one: of `money-kept` or a failed refund.
 * - A **hold** is a resolve that waits for the provider to show its money. Its **due** is what is still to pay.
 * - A resolve's **terms** are what it stores: the view at that moment, and whether it is paid outside.
 * - A **part** is so much of one refund. The terms of a refund's hold list the parts that have paid it.
 * - A **cover** says how a resolve counts. A **linked** refund is the same money as the resolve. The amount
 *   **by operator** counts as returned, although the provider does not report it.
 * - The **allocation** says which payment pays which debt. The **balance** is what is left of the charge.
 * - A **movement** is one dated change of the money.
 */
export { accountOf } from './account.ts';
export type { Account } from './account.ts';
export type { Allocation } from './allocation/allocate.ts';
export { dueOfResolve, termsWith } from './allocation/held-resolves.ts';
export type { Due } from './allocation/held-resolves.ts';
export { outsideRefund } from './allocation/matched-refunds.ts';
export type { OtherRefund } from './allocation/matched-refunds.ts';
export { whyOwedAgain } from './allocation/resolve-covers.ts';
export type { Cover } from './allocation/resolve-covers.ts';
export { resolvedOf } from './checks/resolved.ts';
export type { Resolved } from './checks/resolved.ts';
export { unpaidResolvesOf } from './checks/unpaid-resolves.ts';
export { DEBT_ACTIONS, DEBT_STATES, DOUBTS } from './debts/debt.ts';
export type { Debt, DebtAction, DebtPayment, Doubt, NamedRefund, Next } from './debts/debt.ts';
export { partsOfDecision } from './debts/failed-refunds.ts';
export type { FailedRefund } from './debts/failed-refunds.ts';
export { namedRefundsOf } from './debts/named-refunds.ts';
export type { AnyRefund } from './debts/refund-attempts.ts';
export { isOtherMoney, MONEY_ACTIONS, OVERPAID_CAUSES } from './facts/money-actions.ts';
export type { MoneyAction, Overpayment } from './facts/money-actions.ts';
export { followsOwnCall, viewAt, withDisputeTime } from './facts/older-data.ts';
export { amountCapturedOf } from './facts/order-facts.ts';
export type { Hold, OwnRefund, SettledRefund } from './facts/order-facts.ts';
export { readOf } from './facts/outdated-view.ts';
export { dashboardRefundsSince, disputeHistoryOf, withView } from './facts/payment-record.ts';
export type { PaymentRecord, Settlement } from './facts/payment-record.ts';
export { isPaidOutside, termsFor, termsOf } from './facts/resolve-terms.ts';
export { MOVEMENT_KINDS } from './movements/movement.ts';
export type { EndedRefund, Movement, MovementKind } from './movements/movement.ts';
export { movementsOf } from './movements/movements.ts';
export type { DisputeChange } from './movements/movements.ts';
