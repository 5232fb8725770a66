import type { Activities } from '../activities/index.ts';
import {
  declaredNameOf,
  DEFAULT_STEP_WAIT_SECONDS,
  ORDER_REJECTED,
} from '../domain/added-steps.ts';
import { FAILURES } from '../domain/failures.ts';
import { formatMoney } from '../domain/money.ts';
import { sagaMoneyStatement } from '../domain/money-words/money-statement.ts';
import { itemsInWords, ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE } from '../domain/order.ts';
import type { Order } from '../domain/order.ts';
import { isOnlyAuthorized } from '../domain/payment-steps.ts';
import { defineSaga, stepKeys } from '../saga/model/index.ts';
import type { StepLabels, StepRecord } from '../saga/model/index.ts';
import type { Saga, TypedSaga } from '../saga/workflow/index.ts';

const amountOf = ({ amountMinor, currency }: Order): string => formatMoney(amountMinor, currency);

const labelsOfAuthorization = (steps: readonly StepRecord[]): StepLabels => ({
  run: 'Authorize',
  compensate: isOnlyAuthorized(steps) ? 'Release hold' : 'Release hold or refund',
});

/** The steps of an order, each with its compensation. `placeOrder` runs them in this order. */
export const orderSaga = defineSaga<Order, Activities>()({
  workflow: 'placeOrder',
  repair: 'repairOrder',
  steps: {
    check: {
      each: ({ checks = [] }) => checks,
      run: 'runCheck',
      compensate: false,
      rejections: { [FAILURES.orderRejected]: ORDER_REJECTED },
      details: ['details', 'code'],
      labels: { run: 'Run' },
    },
    payment: {
      key: 'pay',
      run: 'chargePayment',
      compensate: 'refundPayment',
      compensationInput: ({ orderId }, chargeKey) => ({ orderId, chargeKey }),
      rejections: {
        [FAILURES.paymentDeclined]: 'payment-declined',
        [FAILURES.duplicateOrder]: 'duplicate-order',
      },
      wait: { pollSeconds: 60 },
      details: ['paymentId', 'declineCode', 'firstOrderId', 'outcome'],
      labels: { run: 'Charge', compensate: 'Refund' },
      labelsFor: ({ capture }, steps) =>
        capture === 'manual' ? labelsOfAuthorization(steps) : undefined,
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
    custom: {
      each: ({ customSteps = [] }) => customSteps,
      run: 'runCustomStep',
      compensate: 'compensateCustomStep',
      compensationInput: ({ orderId }, stepKey, name) => ({ orderId, name, stepKey }),
      rejections: { [FAILURES.orderRejected]: ORDER_REJECTED },
      // The sweep can read only payments.
      wait: { deadlineSeconds: DEFAULT_STEP_WAIT_SECONDS, ignoresSweep: true },
      details: ['details', 'code', 'outcome'],
      labels: { run: 'Run', compensate: 'Compensate' },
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
  // A refund does not wait for a service that is down.
  independentCompensations: true,
  cancelReason: 'order-cancelled',
  progressQuery: 'orderProgress',
  idField: 'orderId',
  searchAttributes: { id: ORDER_ID_ATTRIBUTE, status: ORDER_STATUS_ATTRIBUTE },
  atStake: ({ amountMinor, currency }) => ({ amountAtRiskMinor: amountMinor, currency }),
  describe: sagaMoneyStatement,
});

type Steps =
  typeof orderSaga extends TypedSaga<Order, Activities, infer Declared> ? Declared : never;

/**
 * The saga as `placeOrder` sees it. An order skips each step that was added after its start, so every step is typed
 * like one with `when`: its result may be undefined.
 */
export type OrderSaga = Saga<
  Activities,
  { [Name in keyof Steps]: Steps[Name] & { readonly when: unknown } }
>;

export type StepName = keyof (typeof orderSaga)['steps'];

/** The names that every deployment has. Those of a step with `each`, such as `check#fraud`, are only in an order's plan. */
export const STEP_NAMES: readonly StepName[] = Object.keys(orderSaga.steps).filter(
  (name) => !orderSaga.steps[name]?.each,
);

/** A step that this release does not know may have one. */
export function hasCompensation(name: string): boolean {
  const step = orderSaga.steps[declaredNameOf(name)];
  return step === undefined || step.compensate !== undefined;
}

/** The names of the steps as people read them, such as `payment` and `custom#NAME`. */
export const ALL_STEPS = Object.keys(orderSaga.steps).map((name) =>
  STEP_NAMES.includes(name) ? name : `${name}#NAME`,
);

export const STEPS_WITH_COMPENSATION = ALL_STEPS.filter(hasCompensation);

/** Matches such names. Only an order's plan says which of them it has. */
export const patternOfSteps = (steps: readonly string[]): RegExp =>
  new RegExp(`^(?:${steps.join('|').replaceAll('#NAME', '#[!-~]+')})$`);

export const STEP_WITH_COMPENSATION = patternOfSteps(STEPS_WITH_COMPENSATION);

/** The idempotency key of an order's step. */
export const keyOf = (orderId: string, step: StepName): string =>
  stepKeys(orderSaga, orderId, step).key;

/** A step's verbs, such as "Charge" and "Refund". A newer release may have steps that this one does not know. */
export const labelsOf = (name: string): { readonly run: string; readonly compensate: string } => ({
  run: name,
  compensate: `Compensate ${name}`,
  ...orderSaga.steps[name]?.labels,
});
