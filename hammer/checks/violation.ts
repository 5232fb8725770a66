import type { Facts } from './facts.ts';

/** What the checker verifies. Reports and mutants.md use these names. */
export type Invariant =
  | 'I1' // A key has one order, one workflow and at most one charge.
  | 'I2' // An order's charges minus its compensations equal zero, its amount, or what a dispute has taken.
  | 'I3' // Responses agree with the money, and a final state never changes.
  | 'I4' // A compensating refund names a charge of its order, and equals it.
  | 'I5' // Each step and compensation takes effect once, under a key of its own order.
  | 'I6' // Available stock equals the stock minus the reservations, and is never negative.
  | 'I7' // A cancelled order holds no stock, and a confirmed one holds its own.
  | 'I8' // Every ledger entry belongs to an order that a client knows.
  | 'I9' // Stock is released before money is refunded, unless the release needs an operator.
  | 'I10' // After the faults, every order, refund and workflow ends by itself, and every key has a response.
  | 'I11' // All final responses for a key have the same bytes, and only one request body owns the key.
  | 'I12' // An order that got a 2xx exists as it was requested.
  | 'I13' // No tenant sees another tenant's order.
  | 'I14' // A rejected request leaves nothing behind.
  | 'I15' // Every workflow history replays.
  | 'I16' // No hold, payable payment or pending refund remains at the provider.
  | 'I17' // Refunds never exceed the charge, and one that fits is accepted.
  | 'I18' // A key has one refund. If it succeeded, it moved its money and stock once. If it failed, it moved none.
  | 'I19' // Every final state reaches the webhook receiver, signed, under one event ID and with one body.
  | 'I20' // An order shows the provider's refunds and dispute. If it keeps a customer's money, it needs an operator. Staff have found each failed refund in the queue.
  | 'I21' // `order-saga audit` has the provider's amounts, and finds exactly the differences that the checker finds. `explain` finds no others.
  | 'I22' // Returned units never exceed the order's, and the order knows how many are still out.
  | 'I23' // A charged order has passed the shop's check. Each of the shop's steps is in effect once if it is confirmed, and otherwise not at all.
  | 'I24' // No order is confirmed after its money was known to be gone.
  | 'I25' // Every cancelled order has a cause in the journal.
  | 'I26' // No refund is sent beside a later Dashboard refund that no operator has named or used up, unless its call was in flight.
  | 'I27' // While a hold says what is due, its call is not sent, and no more than that is paid outside.
  | 'I28' // The events of an order's refunds count each unit that was paid once.
  | 'I29' // A withdrawn call is not sent, restocked or counted. If it was in flight and pays, the order is `overpaid`.
  | 'I30' // The refunds that replace a failed one never exceed what it owed.
  | 'I31' // An order is `overpaid` only for a cause that the ledger and the operators' requests confirm.
  | 'API'; // Every response keeps the contract: no 500, and no 503 without `Retry-After`.

export interface Violation {
  readonly invariant: Invariant;
  readonly what: string;
  readonly orderIds: readonly string[];
}

export type Rule = (facts: Facts) => Iterable<Violation>;

export function broken(invariant: Invariant, what: string, ...orderIds: string[]): Violation {
  return { invariant, what, orderIds };
}
