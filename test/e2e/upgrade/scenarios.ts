import type { ServiceFault } from '../../support/downstream.ts';
import { ORDER, SOLD_OUT } from '../../faults/orders.ts';
import type { Release } from './released-build.ts';

/** An order that the released build creates, and how it must end after the upgrade. */
export interface Scenario {
  readonly name: string;
  /** The oldest format that can create it. Default 1. */
  readonly format?: number;
  readonly body: object;
  /** Whether it is placed with PAYMENT_CAPTURE=manual. */
  readonly isAuthorization?: true;
  /** Set if its payment is pending: what the customer does after the upgrade. */
  readonly customerAction?: 'approve' | 'decline' | 'cancel';
  /**
   * Faults that keep the order open, in the order that it hits them. Without any it finishes,
   * unless it is pending.
   */
  readonly faults?: readonly ServiceFault[];
  /** Applied when the order has reached its first fault. */
  readonly interruption?: 'cancel' | 'terminate';
  /** Its status at the time of the upgrade. */
  readonly status: string;
  /** How often an operator retries its refund without success before the upgrade. */
  readonly earlierRetries?: number;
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
const SETTINGS = {
  STEP_TIMEOUT_MS: '3000',
  STEP_DEADLINE_MS: '3600000',
  ATTENTION_AFTER_SECONDS: '3600',
  RECONCILE_INTERVAL_SECONDS: '2',
  PAYMENT_ACTION_TIMEOUT_SECONDS: '3600',
  PAYMENT_CAPABILITIES: 'pending,capture,refunds',
  WEBHOOK_ALLOW_PRIVATE: 'on',
  API_KEYS: 'demo:demo-token,other:other-token',
  OPERATOR_KEYS: 'ops:ops-token',
};

/** The settings of a deployment that uses all features of its release. They do not change in the upgrade. */
export const settingsOf = ({ format }: Release): Record<string, string> => ({
  ...SETTINGS,
  ...(format >= 3 && {
    PAYMENT_CAPABILITIES: 'pending,capture,refunds,changes',
    INVENTORY_CAPABILITIES: 'returns',
  }),
});

export const lacksChanges = (release: Release): boolean =>
  !settingsOf(release)['PAYMENT_CAPABILITIES']?.includes('changes');

const CONFIRMED = { httpStatus: 201, reason: null, ledgers: ['charge', 'reserve'] };
const REFUNDED = { httpStatus: 422, reason: 'out-of-stock', ledgers: ['charge', 'refund'] };
const CANCELLED = {
  httpStatus: 422,
  reason: 'order-cancelled',
  ledgers: ['charge', 'refund', 'reserve', 'release'],
};

export const LOST_RESERVATION_RESPONSE = { operation: 'reserve', fault: 'drop-after' } as const;
export const REJECTED_REFUND = { operation: 'refund', fault: 'error-before', status: 400 } as const;

export const PENDING = { paymentMethod: 'pm_requires_action' };

const CAPTURED = { ...CONFIRMED, ledgers: ['authorize', 'charge', 'reserve'] };
const VOIDED = { ...REFUNDED, ledgers: ['authorize', 'void'] };

export const scenariosOf = (release: Release): readonly Scenario[] =>
  SCENARIOS.filter(({ format = 1 }) => format <= release.format);

const SCENARIOS: readonly Scenario[] = [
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
    faults: [LOST_RESERVATION_RESPONSE, { operation: 'release', fault: 'drop-after' }],
    interruption: 'terminate',
    status: 'compensating',
    end: CANCELLED,
  },
  {
    name: 'mid-compensation, before its release',
    body: ORDER,
    faults: [LOST_RESERVATION_RESPONSE, { operation: 'release', fault: 'drop-before' }],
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
  {
    name: 'in needs_attention after two retries, and is then resolved',
    body: SOLD_OUT,
    faults: [REJECTED_REFUND],
    status: 'needs_attention',
    earlierRetries: 2,
    operatorAction: 'resolve',
    end: { httpStatus: 422, reason: 'resolved-by-operator', ledgers: ['charge'] },
  },
  {
    name: 'in needs_attention after a retry, and is then retried',
    body: SOLD_OUT,
    faults: [REJECTED_REFUND],
    status: 'needs_attention',
    earlierRetries: 1,
    operatorAction: 'retry',
    end: REFUNDED,
  },
  {
    name: 'mid-reservation, with the stock taken',
    body: ORDER,
    faults: [LOST_RESERVATION_RESPONSE],
    status: 'processing',
    end: CONFIRMED,
  },
  {
    name: 'mid-charge, with a description',
    format: 3,
    body: { ...ORDER, description: 'Two books' },
    faults: [{ operation: 'charge', fault: 'drop-after' }],
    status: 'processing',
    end: CONFIRMED,
  },
  ...(
    [
      ['approve', CONFIRMED],
      ['decline', { httpStatus: 402, reason: 'payment-declined', ledgers: [] }],
      ['cancel', { ...CANCELLED, ledgers: ['void', 'void'] }],
    ] as const
  ).map(([customerAction, end]) => ({
    name: `waiting for a customer who then ${customerAction}s`,
    format: 2,
    body: { ...ORDER, ...PENDING },
    customerAction,
    status: 'processing',
    end,
  })),
  ...(
    [
      { name: 'on hold and sold out', body: SOLD_OUT, status: 'cancelled', end: VOIDED },
      {
        name: 'on hold, mid-reservation',
        body: ORDER,
        faults: [LOST_RESERVATION_RESPONSE],
        status: 'processing',
        end: CAPTURED,
      },
      {
        name: 'on hold, mid-capture, with the money taken',
        body: ORDER,
        faults: [{ operation: 'capture', fault: 'drop-after' }],
        status: 'processing',
        end: CAPTURED,
      },
      {
        name: 'on hold with a stuck void, and is then retried',
        body: SOLD_OUT,
        faults: [REJECTED_REFUND],
        status: 'needs_attention',
        earlierRetries: 1,
        operatorAction: 'retry',
        end: VOIDED,
      },
    ] as const
  ).map((scenario) => ({ ...scenario, format: 2, isAuthorization: true as const })),
];
