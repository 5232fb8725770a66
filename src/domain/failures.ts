import { SAGA_FAILURES } from '../saga/model/index.js';

/** The `ApplicationFailure` types of an order's activities. Only `StepUnknown` and `StepLimited` are retried. */
export const FAILURES = {
  paymentDeclined: 'PaymentDeclined',
  outOfStock: 'OutOfStock',
  orderRejected: 'OrderRejected',
  refundFailed: 'RefundFailed',
  ...SAGA_FAILURES,
  /** The service does not understand the request: a bug on our side. */
  stepRejected: 'StepRejected',
  /** The service rejects a compensation, which then needs an operator. */
  undoRefused: 'UndoRefused',
  /** A refund was not sent, because the provider has a new dashboard refund of its amount. */
  possibleDuplicate: 'PossibleDuplicate',
} as const;
