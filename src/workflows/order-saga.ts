import type { Activities } from '../activities/index.js';
import { FAILURES } from '../domain/failures.js';
import { formatMoney, moneyAtStake } from '../domain/money.js';
import { itemsInWords, ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE } from '../domain/order.js';
import type { Order } from '../domain/order.js';
import { defineSaga } from '../saga/common/index.js';

const amountOf = ({ amountMinor, currency }: Order): string => formatMoney(amountMinor, currency);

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
      labels: { run: 'Charge', compensate: 'Refund' },
      subject: amountOf,
    },
    inventory: {
      key: 'inv',
      run: 'reserveInventory',
      compensate: 'releaseInventory',
      compensationInput: ({ orderId }, reservationKey) => ({ orderId, reservationKey }),
      rejections: { [FAILURES.outOfStock]: 'out-of-stock' },
      labels: { run: 'Reserve', compensate: 'Release' },
      subject: ({ items }) => itemsInWords(items),
    },
  },
  cancelReason: 'order-cancelled',
  progressQuery: 'orderProgress',
  idField: 'orderId',
  searchAttributes: { id: ORDER_ID_ATTRIBUTE, status: ORDER_STATUS_ATTRIBUTE },
  atStake: ({ amountMinor, currency }) => ({ amountAtRiskMinor: amountMinor, currency }),
  describe: (order, steps) => moneyAtStake(amountOf(order), steps),
});

export type StepName = keyof (typeof orderSaga)['steps'];

export const STEP_NAMES: readonly StepName[] = Object.keys(orderSaga.steps);

/** A step's verbs, such as "Charge" and "Refund". A newer release may have steps that this one does not know. */
export const labelsOf = (name: string): { readonly run: string; readonly compensate: string } =>
  orderSaga.steps[name]?.labels ?? { run: name, compensate: `Compensate ${name}` };
