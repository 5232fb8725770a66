import type { Activities } from '../activities/index.js';
import { FAILURES } from '../domain/failures.js';
import { isOnlyHeld, sagaMoneyStatement } from '../domain/money-statement.js';
import { formatMoney } from '../domain/money.js';
import { itemsInWords, ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE } from '../domain/order.js';
import type { Order } from '../domain/order.js';
import { defineSaga, stepKeys } from '../saga/model/index.js';
import type { StepLabels, StepRecord } from '../saga/model/index.js';

const amountOf = ({ amountMinor, currency }: Order): string => formatMoney(amountMinor, currency);

const labelsOfHold = (steps: readonly StepRecord[]): StepLabels => ({
  run: 'Authorize',
  compensate: isOnlyHeld(steps) ? 'Release hold' : 'Release hold or refund',
});

/** The steps of an order, each with its compensation. `placeOrder` runs them in this order. */
export const orderSaga = defineSaga<Order, Activities>()({
  workflow: 'placeOrder',
  repair: 'repairOrder',
  steps: {
    payment: {
      key: 'pay',
      run: 'chargePayment',
      compensate: 'refundPayment',
      compensationInput: ({ orderId }, chargeKey) => ({ orderId, chargeKey }),
      rejections: { [FAILURES.paymentDeclined]: 'payment-declined' },
      wait: { pollSeconds: 60 },
      details: ['paymentId', 'declineCode', 'outcome'],
      labels: { run: 'Charge', compensate: 'Refund' },
      labelsFor: ({ capture }, steps) => (capture === 'manual' ? labelsOfHold(steps) : undefined),
      subject: amountOf,
    },
    inventory: {
      key: 'inv',
      run: 'reserveInventory',
      compensate: 'releaseInventory',
      compensationInput: ({ orderId }, reservationKey) => ({ orderId, reservationKey }),
      rejections: { [FAILURES.outOfStock]: 'out-of-stock' },
      details: ['skus', 'outcome'],
      labels: { run: 'Reserve', compensate: 'Release' },
      subject: ({ items }) => itemsInWords(items),
    },
    capture: {
      key: 'cap',
      when: ({ capture }) => capture === 'manual',
      run: 'capturePayment',
      // It cancels the hold or refunds the money, and blocks a late capture.
      compensatedBy: 'payment',
      rejections: { [FAILURES.paymentDeclined]: 'capture-declined' },
      details: ['declineCode'],
      labels: { run: 'Capture' },
      subject: amountOf,
    },
  },
  cancelReason: 'order-cancelled',
  progressQuery: 'orderProgress',
  idField: 'orderId',
  searchAttributes: { id: ORDER_ID_ATTRIBUTE, status: ORDER_STATUS_ATTRIBUTE },
  atStake: ({ amountMinor, currency }) => ({ amountAtRiskMinor: amountMinor, currency }),
  describe: sagaMoneyStatement,
});

export type StepName = keyof (typeof orderSaga)['steps'];

export const STEP_NAMES: readonly StepName[] = Object.keys(orderSaga.steps);

export const STEPS_WITH_COMPENSATION = STEP_NAMES.filter(
  (name) => orderSaga.steps[name]?.compensate,
);

/** The idempotency key of an order's step. */
export const keyOf = (orderId: string, step: StepName): string =>
  stepKeys(orderSaga, orderId, step).key;

/** A step's verbs, such as "Charge" and "Refund". A newer release may have steps that this one does not know. */
export const labelsOf = (name: string): { readonly run: string; readonly compensate: string } => ({
  run: name,
  compensate: `Compensate ${name}`,
  ...orderSaga.steps[name]?.labels,
});
