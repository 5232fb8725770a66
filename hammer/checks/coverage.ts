import type { ClientOrder } from '../clients.ts';
import type { SeenCall } from '../../test/support/downstream.ts';
import { LANES } from '../faults/faults.ts';
import { WORKFLOW_TYPES } from '../faults/workflows.ts';
import { ACTIONS } from '../journal.ts';
import type { Entry, Journal, OrderDocument } from '../journal.ts';
import type { Stripe } from '../stripe.ts';
import { ENDS, factsOf, isOfRefund, isDashboardRefund, MONEY_KEPT } from './facts.ts';
import { missingStepCoverage } from './shop-steps.ts';

/** The share of plain orders that must be confirmed. With fewer, the run tests too little. */
const LEAST_CONFIRMED = 0.6;

export const AUDIT_DIFFERENCES = 'differences that the audit found';

export const faultCase = (name: string): string => `the fault ${name} while an order was in flight`;

interface Observed {
  readonly journal: Journal;
  readonly orders: readonly ClientOrder[];
  readonly calls: readonly SeenCall[];
  /** The types of which Temporal has a history. */
  readonly workflowTypes: ReadonlySet<string>;
  readonly stripe: Pick<Stripe, 'missingCoverage'> | undefined;
}

/**
 * Lists the cases that a run did not cover. A passing run proves nothing if no fault hit an order,
 * or if all orders failed.
 *
 * @returns one line per missing case. A run with any is invalid.
 */
export function missingInRun(observed: Observed): readonly string[] {
  const { journal, orders, calls, workflowTypes, stripe } = observed;
  const changes = { ...countActions(journal), ...(stripe && countChanges(journal)) };
  return [
    ...missingCoverage(journal, orders, calls),
    ...missingStepCoverage(journal),
    ...Object.entries(changes).flatMap(([what, count]) => (count === 0 ? what : [])),
    ...WORKFLOW_TYPES.filter((type) => !workflowTypes.has(type)).map(
      (type) => `a ${type} to replay`,
    ),
    ...(stripe?.missingCoverage() ?? []),
  ];
}

/** Lists the missing faults, responses, outcomes and calls. Every mode needs these. */
export function missingCoverage(
  journal: Journal,
  orders: readonly ClientOrder[],
  calls: readonly SeenCall[],
): readonly string[] {
  const missing: string[] = [];
  const demand = (what: string, seen: boolean): void => {
    if (!seen) missing.push(what);
  };
  const injected = new Set(
    journal.flatMap((entry) =>
      entry.type === 'fault' && entry.edge === 'end' && entry.inFlight > 0 ? [entry.name] : [],
    ),
  );
  for (const { name } of Object.values(LANES).flat()) {
    demand(faultCase(name), injected.has(name));
  }
  const responses = journal.flatMap((entry) => (entry.type === 'ok' ? [entry] : []));
  for (const [what, pattern] of RESPONSES) {
    demand(
      what,
      responses.some(({ status, body }) => pattern.test(`${status} ${body}`)),
    );
  }
  const reasons = journal.flatMap((entry) =>
    entry.type === 'order' ? [entry.document?.reason ?? entry.document?.status] : [],
  );
  for (const end of ['confirmed', ...ENDS])
    demand(`an order that ended ${end}`, reasons.includes(end));
  const of = (operation: string): readonly SeenCall[] =>
    calls.filter((call) => call.operation === operation);
  const repeated = (operation: string): boolean => {
    const keys = of(operation).map(({ key }) => key);
    return new Set(keys).size < keys.length;
  };
  const replayed = (operation: string, status: number): boolean =>
    of(operation).some((call) => !call.effect && call.status === status);
  demand('a second attempt of a charge', repeated('charge'));
  demand('a second attempt of a reservation', repeated('reserve'));
  demand('a replayed charge', replayed('charge', 201));
  demand('a replayed refund', replayed('refund', 200) || replayed('refund', 201));
  demand('a late charge that was rejected', replayed('charge', 409));
  demand('a late reservation that was rejected', replayed('reserve', 409));
  const kinds = journal.flatMap((entry) =>
    entry.type === 'payment-ledger' || entry.type === 'inventory-ledger'
      ? entry.lines.map(({ kind }) => kind)
      : [],
  );
  for (const kind of ['authorize', 'charge', 'refund', 'reserve', 'release', 'void'] as const) {
    demand(`a ${kind} in a ledger`, kinds.includes(kind));
  }
  for (const [what, isSeen] of ENTRIES) demand(what, journal.some(isSeen));
  const plain = orders.filter(({ planned, begun }) => planned.isPlain && begun);
  const confirmed = plain.filter(({ final }) => final?.status === 201);
  demand(
    `60 % of the plain orders confirmed (${confirmed.length} of ${plain.length})`,
    confirmed.length >= plain.length * LEAST_CONFIRMED,
  );
  return missing;
}

/** Counts what staff and operators did about stuck money. A run must have one of each. */
export function countActions(journal: Journal): Readonly<Record<string, number>> {
  const done = journal.flatMap((entry) => (entry.type === 'action' ? entry.action : []));
  return Object.fromEntries(
    ACTIONS.map((action) => [action, done.filter((one) => one === action).length]),
  );
}

/** Counts what happened to the orders' money at Stripe. A run must have one of each. */
export function countChanges(journal: Journal): Readonly<Record<string, number>> {
  const { payment, changes, orders, audits } = factsOf(journal);
  const failedLate = [...changes.values()].flatMap(({ failedRefunds }) =>
    failedRefunds.filter(({ isLate }) => isLate),
  );
  const count = (isCounted: (document: OrderDocument) => unknown): number =>
    [...orders.values()].filter(({ document }) => document && isCounted(document)).length;
  return {
    'refunds made in the Dashboard': payment.filter(isDashboardRefund).length,
    'refunds that failed late': failedLate.length,
    disputes: count(({ dispute }) => dispute),
    'orders that keep money and need an operator': count(({ attention }) =>
      attention.includes(MONEY_KEPT),
    ),
    'orders whose kept money an operator resolved': count(({ amountSettled }) => amountSettled),
    'orders whose kept money an operator refunded': [...orders.values()].filter(
      ({ hasFailedCompensation, listedRefunds }) =>
        hasFailedCompensation && listedRefunds.length > 0,
    ).length,
    [AUDIT_DIFFERENCES]: audits.flatMap(({ rows }) => rows.filter(({ differences }) => differences))
      .length,
  };
}

const RESPONSES: readonly (readonly [string, RegExp])[] = [
  ['a 202', /^202 /],
  ['a key rejected for a different body', /^409 .*idempotency-key-reused/],
  ['a duplicate of a running order', /^409 .*request-in-progress/],
  ['a 503 while Postgres was down', /^503 .*store-unavailable/],
  ['a 503 while Temporal was down', /^503 .*engine-unavailable/],
  ['an order that needs an operator', /^200 .*"needs_attention"/],
  ['a cancel that came too late', /^409 .*order-not-cancellable/],
  ['a pending refund', /^202 .*refundId/],
  ['a refund beyond the charge', /^422 .*refund-exceeds-charge/],
  ['a return beyond the order', /^422 .*restock-exceeds-order/],
  ['a return without money', /^201 .*refundId.*"amount":0,/],
  ['a refund that the provider rejected', /^422 (?!.*withdrawn).*refund-failed/],
  ['an operator action on a refund', /^202 .*"needsAttention"/],
];

const isConfirmedAfterWait = (entry: Entry): boolean =>
  entry.type === 'order' &&
  entry.document?.status === 'confirmed' &&
  entry.document.steps.some(
    ({ name, waitingSince }) => name === 'payment' && waitingSince !== undefined,
  );

const ENTRIES: readonly (readonly [string, (entry: Entry) => boolean])[] = [
  ['a pending payment that was confirmed', isConfirmedAfterWait],
  ['a restock', (entry) => entry.type === 'inventory-ledger' && entry.lines.some(isOfRefund)],
  ['a webhook that the receiver failed', (entry) => entry.type === 'webhook' && !entry.isAccepted],
];
