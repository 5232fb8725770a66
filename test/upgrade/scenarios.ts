import type { ServiceFault } from '../../hammer/downstream.js';
import { ORDER, SOLD_OUT } from '../faults/orders.js';

/** An order that the released build creates, and how it must end after the upgrade. */
export interface Scenario {
  readonly name: string;
  readonly body: object;
  /** Keep the order open. It runs into them in this order; without any it finishes before the upgrade. */
  readonly faults?: readonly ServiceFault[];
  /** Done when the order has reached its first fault. */
  readonly interruption?: 'cancel' | 'terminate';
  /** Its status at the time of the upgrade. */
  readonly status: string;
  /** What an operator does about its refund after the upgrade. */
  readonly operatorAction?: 'retry' | 'resolve';
  readonly end: {
    readonly httpStatus: number;
    readonly reason: string | null;
    /** The kinds of its entries in the payment ledger, then in the inventory ledger. */
    readonly ledgers: readonly string[];
  };
}

/** No deadline passes, however long an upgrade takes. */
export const SETTINGS = {
  STEP_TIMEOUT_MS: '3000',
  STEP_DEADLINE_MS: '3600000',
  ATTENTION_AFTER_SECONDS: '3600',
  RECONCILE_INTERVAL_SECONDS: '2',
};

const CONFIRMED = { httpStatus: 201, reason: null, ledgers: ['charge', 'reserve'] };
const REFUNDED = { httpStatus: 422, reason: 'out-of-stock', ledgers: ['charge', 'refund'] };
const CANCELLED = {
  httpStatus: 422,
  reason: 'order-cancelled',
  ledgers: ['charge', 'refund', 'reserve', 'release'],
};

const UNANSWERED_RESERVATION = { operation: 'reserve', fault: 'drop-after' } as const;
const REJECTED_REFUND = { operation: 'refund', fault: 'error-before', status: 400 } as const;

export const SCENARIOS: readonly Scenario[] = [
  { name: 'confirmed', body: ORDER, status: 'confirmed', end: CONFIRMED },
  {
    name: 'declined',
    body: { ...ORDER, paymentMethod: 'pm_declined' },
    status: 'cancelled',
    end: { httpStatus: 402, reason: 'payment-declined', ledgers: [] },
  },
  { name: 'sold out', body: SOLD_OUT, status: 'cancelled', end: REFUNDED },
  {
    name: 'in needs_attention and is then retried',
    body: SOLD_OUT,
    faults: [REJECTED_REFUND],
    status: 'needs_attention',
    operatorAction: 'retry',
    end: REFUNDED,
  },
  {
    name: 'in needs_attention and is then resolved',
    body: SOLD_OUT,
    faults: [REJECTED_REFUND],
    status: 'needs_attention',
    operatorAction: 'resolve',
    end: { httpStatus: 422, reason: 'resolved-by-operator', ledgers: ['charge'] },
  },
  {
    name: 'under repair',
    body: ORDER,
    faults: [UNANSWERED_RESERVATION, { operation: 'release', fault: 'drop-after' }],
    interruption: 'terminate',
    status: 'compensating',
    end: CANCELLED,
  },
  {
    name: 'mid-compensation, before its release',
    body: ORDER,
    faults: [UNANSWERED_RESERVATION, { operation: 'release', fault: 'drop-before' }],
    interruption: 'cancel',
    status: 'compensating',
    end: CANCELLED,
  },
  {
    name: 'mid-compensation, with the refund paid',
    body: SOLD_OUT,
    faults: [{ operation: 'refund', fault: 'drop-after' }],
    status: 'compensating',
    end: REFUNDED,
  },
  {
    name: 'mid-charge, with the money taken',
    body: ORDER,
    faults: [{ operation: 'charge', fault: 'drop-after' }],
    status: 'processing',
    end: CONFIRMED,
  },
  {
    name: 'mid-charge, with the call in flight',
    body: ORDER,
    faults: [{ operation: 'charge', fault: 'hold' }],
    status: 'processing',
    end: CONFIRMED,
  },
];
