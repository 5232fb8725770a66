import { createWriteStream } from 'node:fs';
import { once } from 'node:events';
import type { ReplayFailure } from '../test/support/replay-server.ts';
import type { StepLine } from '../test/support/shop-services.ts';

/** The kinds of request. `by-hand` is an operator's direct call to a service. */
type RequestKind =
  | 'place'
  | 'cancel'
  | 'read'
  | 'retry-undo'
  | 'resolve-undo'
  | 'by-hand'
  | 'malformed'
  | 'refund'
  | 'retry-refund'
  | 'resolve-refund'
  | 'withdraw-refund'
  | 'decide-refund'
  | 'acknowledge'
  | 'stripe-event';

export interface Invoke {
  readonly type: 'invoke';
  readonly id: number;
  readonly request: RequestKind;
  readonly tenant: string;
  /** For `place`: the idempotency key, the canonical body and the amount. */
  readonly key?: string;
  readonly intent?: string;
  readonly amount?: number;
  readonly mayConfirm?: boolean;
  /**
   * For `refund`, which also has a key and may have an amount: whether the provider has a reason to
   * reject it.
   */
  readonly mayFail?: boolean;
  readonly replaces?: string;
  /** For all other kinds. */
  readonly orderId?: string;
  /** A withdrawal has one only if its refund was stuck. */
  readonly step?: string;
  /** For an operator's action. With `paidOutside`, `amount` is what its debt said was due. */
  readonly refundId?: string;
  readonly liftHold?: true;
  readonly paidOutside?: true;
  readonly inAdditionTo?: readonly string[];
  readonly paidBy?: readonly string[];
  /** For `by-hand`: the idempotency key that is sent to the service. */
  readonly downstreamKey?: string;
}

/** A response, with the headers that are part of the contract. */
export interface ResponseEntry {
  readonly type: 'ok';
  readonly id: number;
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** `fail`: certainly not delivered. `info`: unknown, and never counted as failed. */
interface NoResponseEntry {
  readonly type: 'fail' | 'info';
  readonly id: number;
  readonly why: string;
}

interface FaultEdge {
  readonly type: 'fault';
  /** A fault that failed to run has no `end` entry. */
  readonly edge: 'start' | 'end';
  /** The kind of fault, a colon, and its target. */
  readonly name: string;
  /** The number of orders without a final response when the fault began. */
  readonly inFlight: number;
}

export interface PaymentLine {
  readonly kind: 'authorize' | 'charge' | 'refund' | 'void';
  readonly key: string;
  /** Stripe's ID of a refund. */
  readonly id?: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string | null;
  readonly createdAt: string;
}

export type Units = readonly { readonly sku: string; readonly quantity: number }[];

export interface InventoryLine {
  readonly kind: 'reserve' | 'release' | 'void';
  readonly key: string;
  readonly orderId: string;
  readonly items: Units;
  readonly createdAt: string;
}

/** What can happen to an order while one of its steps is in review. `404` is the response to a poll. */
export const REVIEW_EVENTS = ['full refund', 'dispute', 'cancel', '404', 'partial refund'] as const;
export type ReviewEvent = (typeof REVIEW_EVENTS)[number];

export interface ReviewEntry {
  readonly type: 'review';
  readonly orderId: string;
  readonly event: ReviewEvent;
  /** False if the event may not have happened. */
  readonly isCertain: boolean;
  /** Whether the order showed the refund or the dispute before the review passed. */
  readonly isShown: boolean;
  /** ISO 8601. Until then, no call of the step has succeeded. */
  readonly passedAt: string;
}

/** What staff and operators do about stuck money. A run must have one of each. */
export const ACTIONS = [
  'Dashboard refunds of a part of an unsent refund',
  'Dashboard refunds of the sum of two unsent refunds',
  'Dashboard refunds of more than an unsent refund',
  'plain retries of a stopped call',
  'bulk retries of a stopped call',
  'retries in addition to a Dashboard refund',
  'plain resolves of a refund',
  'plain resolves of a compensation',
  'plain retries of a held call',
  'bulk retries of a held call',
  'holds paid at once',
  'holds paid in parts',
  'holds paid outside',
  'holds lifted',
  'withdrawals of a stuck refund',
  'withdrawals of a failed refund',
  'replacements of a failed refund',
  'decisions about a failed refund',
  'restocks of a rejected return',
  'acknowledgements of an overpaid order',
] as const;
export type Action = (typeof ACTIONS)[number];

/** What an order owes and what to do about it, as far as the hammer reads it. */
export interface Debt {
  readonly refundId?: string;
  readonly state: string;
  readonly left: number;
  readonly next: {
    readonly do: string;
    readonly amount?: number;
    readonly way?: string;
    readonly doubt?: string;
    readonly about?: readonly string[];
  };
  readonly actions: readonly string[];
  readonly amountDue?: number;
  readonly stop?: { readonly refunds: readonly string[] };
}

/** The units of a rejected return that wait for a restock. */
export interface RejectedReturn {
  readonly refundId: string;
  readonly items: Units;
}

/** A cause of the attention `overpaid`. For a cause with a call, the first payment is that call's refund. */
export interface Overpayment {
  readonly cause: string;
  readonly refundId?: string;
  readonly payments: readonly string[];
}

/** An operator has read a hold that says what is due. Without `refundId`, it is that of the payment's compensation. */
export interface DueEntry {
  readonly type: 'due';
  readonly orderId: string;
  readonly refundId?: string;
  readonly isInDoubt: boolean;
}

/** The result of `order-saga explain`. */
export interface ExplainEntry {
  readonly type: 'explain';
  readonly orderId: string;
  readonly exitCode: number;
  readonly out: string;
}

export interface Stock {
  readonly sku: string;
  readonly onHand: number;
  readonly reserved: number;
  readonly available: number;
}

/** `GET /orders/{orderId}`, as far as the checker reads it. */
export interface OrderDocument {
  readonly orderId: string;
  readonly sagaId: string;
  readonly status: string;
  readonly userId: string | null;
  readonly amount: number;
  readonly amountRefunded: number;
  readonly amountKept?: number;
  readonly amountSettled?: number;
  readonly attention: readonly string[];
  readonly debts?: readonly Debt[];
  readonly overpaid?: readonly Overpayment[];
  readonly dispute: Dispute | null;
  readonly reason: string | null;
  readonly nextAction?: { readonly url?: string } | null;
  readonly returnable?: Units;
  readonly rejectedReturns?: readonly RejectedReturn[];
  readonly updatedAt?: string;
  readonly cancelRequest?: object | null;
  readonly steps: readonly {
    readonly name: string;
    readonly state: string;
    readonly compensationState: string;
    readonly waitingSince?: string;
    readonly interventions?: readonly { readonly paidOutside?: true }[];
  }[];
}

/** One refund of `GET /orders/{orderId}/refunds`, as far as the hammer reads it. */
export interface RefundDocument {
  readonly refundId: string;
  readonly orderId: string;
  readonly amount: number;
  readonly status: string;
  readonly origin: string;
  readonly providerRefundId?: string;
  readonly restock: boolean;
  readonly items: Units;
  readonly needsAttention: boolean;
  readonly temporalUi?: string | null;
  readonly createdAt?: string;
  readonly failureCode?: string | null;
  readonly debt?: Debt;
  readonly steps: readonly {
    readonly name: string;
    readonly state: string;
    readonly interventions?: readonly {
      readonly paidOutside?: true;
      readonly amountLeft?: number;
      readonly inAdditionTo?: readonly string[];
    }[];
  }[];
}

interface Dispute {
  readonly id: string;
  readonly status: string;
  readonly amount: number;
}

/** What the provider's records say about an order beyond its ledger. An order without any of this has no entry. */
export interface ProviderChanges {
  readonly orderId: string;
  readonly dispute: (Dispute & { readonly hasTakenMoney: boolean }) | null;
  /** `isLate` if it had succeeded before. */
  readonly failedRefunds: readonly {
    readonly id: string;
    readonly key: string;
    readonly amount: number;
    readonly isLate: boolean;
  }[];
}

/** A row of the audit's CSV file. */
export interface AuditRow {
  readonly orderId: string;
  readonly paymentId: string;
  readonly status: string;
  readonly charged: number;
  readonly refunded: number;
  readonly disputed: number;
  readonly differences: string;
}

/** The result of `order-saga audit`, and the provider's records at its time. */
export interface AuditRun {
  readonly exitCode: number;
  readonly rows: readonly AuditRow[];
  readonly totals: readonly Pick<AuditRow, 'charged' | 'refunded' | 'disputed'>[];
  readonly lines: readonly PaymentLine[];
  readonly changes: readonly ProviderChanges[];
  /** The IDs of the payments that belong to no order. */
  readonly foreignPayments: readonly string[];
}

/** A hold, or a payment that can still be paid, at the end of the run. */
export interface OpenPayment {
  readonly orderId: string;
  /** The intent's id, or the charge's key. */
  readonly payment: string;
  readonly state: string;
}

/** One request to the webhook receiver. */
export interface ReceivedEvent {
  /** The tenant whose endpoint received it. */
  readonly tenant: string;
  readonly eventId: string;
  readonly eventType: string;
  readonly orderId: string;
  /** The id of the refund, or else of the order. */
  readonly subject: string;
  /** The subject's status in the event. */
  readonly status: string;
  /** The subject's amount in the event. */
  readonly amount?: number;
  /** What tells apart the events of a type that can recur: a dispute's status, a stuck step, `money-kept` or `overpaid`. */
  readonly topic?: string | undefined;
  readonly bodyDigest: string;
  readonly isVerified: boolean;
  /** Whether the receiver responded with a 2xx. */
  readonly isAccepted: boolean;
}

export type Entry =
  | {
      readonly type: 'plan';
      readonly seed: string;
      readonly minutes: number;
      readonly attentionAfterMs: number;
      readonly stepDeadlineMs: number;
      /** The Unix time of this entry, in ms. */
      readonly nowMs?: number;
    }
  | { readonly type: 'phase'; readonly name: string }
  | Invoke
  | ResponseEntry
  | NoResponseEntry
  | FaultEdge
  | ReviewEntry
  | DueEntry
  | ExplainEntry
  | { readonly type: 'action'; readonly action: Action; readonly orderId: string }
  /** An operator has read these causes, and is about to acknowledge them. */
  | { readonly type: 'overpaid'; readonly orderId: string; readonly causes: readonly Overpayment[] }
  /** A fault has cancelled, terminated or reset the order's workflow. */
  | { readonly type: 'interference'; readonly orderId: string }
  /** One of the shop's services is down for this order. */
  | { readonly type: 'shop-outage'; readonly orderId: string }
  /** An order that was still open at the end of the recovery phase. */
  | { readonly type: 'unfinished'; readonly orderId: string; readonly status: string }
  /** A workflow run whose history the product's workers cannot replay. */
  | ({ readonly type: 'unreplayable' } & ReplayFailure)
  /** The final read of an order, with its own tenant's token and with another tenant's. */
  | {
      readonly type: 'order';
      readonly orderId: string;
      readonly tenant: string;
      readonly status: number;
      readonly statusForOthers: number;
      readonly document: OrderDocument | undefined;
      readonly refunds?: readonly RefundDocument[];
    }
  | ({ readonly type: 'webhook' } & ReceivedEvent)
  | { readonly type: 'open-payments'; readonly payments: readonly OpenPayment[] }
  | { readonly type: 'payment-ledger'; readonly lines: readonly PaymentLine[] }
  | { readonly type: 'provider-changes'; readonly changes: readonly ProviderChanges[] }
  | ({ readonly type: 'audit' } & AuditRun)
  | { readonly type: 'inventory-ledger'; readonly lines: readonly InventoryLine[] }
  | { readonly type: 'step-ledger'; readonly lines: readonly StepLine[] }
  | { readonly type: 'stock'; readonly stock: readonly Stock[] };

/** An entry with its time, in ms since the run began. */
export type Timed<E> = E & { readonly atMs: number };
export type Journal = readonly Timed<Entry>[];

/** Keeps the entries for the checker, and writes them line by line so that they survive a crash. */
export interface Recorder {
  readonly record: (entry: Entry) => void;
  readonly nextId: () => number;
  readonly entries: Journal;
  readonly close: () => Promise<void>;
}

export function openJournal(path: string): Recorder {
  const stream = createWriteStream(path);
  const begun = performance.now();
  const entries: Timed<Entry>[] = [];
  let lastId = 0;
  return {
    entries,
    nextId: () => (lastId += 1),
    record: (entry) => {
      const timed = { atMs: Math.round(performance.now() - begun), ...entry };
      entries.push(timed);
      stream.write(`${JSON.stringify(timed)}\n`);
    },
    close: async () => {
      stream.end();
      await once(stream, 'finish');
    },
  };
}
