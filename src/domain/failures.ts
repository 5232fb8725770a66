import { SAGA_FAILURES } from '../saga/model/index.ts';

/** The `ApplicationFailure` types of an order's activities. Only `StepUnknown` and `StepLimited` are retried. */
export const FAILURES = {
  paymentDeclined: 'PaymentDeclined',
  /** The client's key already has a payment, under an order that a restore has lost. */
  duplicateOrder: 'DuplicateOrder',
  outOfStock: 'OutOfStock',
  orderRejected: 'OrderRejected',
  refundFailed: 'RefundFailed',
  ...SAGA_FAILURES,
  /** The service does not understand the request: a bug on our side. */
  stepRejected: 'StepRejected',
  /** The service rejects a compensation, which then needs an operator. */
  undoRefused: 'UndoRefused',
  /** A refund was not sent, because the provider has a new dashboard refund. */
  possibleDuplicate: 'PossibleDuplicate',
  /** A call that returns money was not sent, because a resolve holds it, or its last attempt is old. */
  callHeld: 'CallHeld',
} as const;

/** The errors of a held call. They stay in the step's `lastError`. */
export const HELD_BECAUSE = {
  resolve:
    'Not sent: an operator has resolved it, and it waits for the provider to show the money.',
  oldAttempt:
    'Not sent: its last attempt is over an hour old, or from before a restore. First repeat any resolves that a restore has lost, and then retry it.',
} as const;

/** Stored errors may end in other words. */
export const reportsOldAttempt = (lastError: string): boolean =>
  lastError.startsWith('Not sent: its last attempt is over an hour old');
