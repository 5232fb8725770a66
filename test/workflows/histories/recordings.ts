import type { ResolveTerms } from '../../../src/domain/account/facts/resolve-terms.ts';
import type { Order } from '../../../src/domain/order.ts';
import type { Refund } from '../../../src/domain/refund.ts';
import type { SagaProgress } from '../../../src/saga/common/index.ts';
import { DONE, eventsOf, SOLD_OUT, untilStuck } from '../../support/order-runs.ts';
import type { OrderHandle } from '../../support/order-runs.ts';
import { until } from '../../support/until.ts';
import type { Call, Operation, Scenario } from '../../support/world.ts';

export interface Recording extends Scenario {
  /** The workflow type, if it is not `placeOrder`. */
  readonly workflow?:
    'repairOrder' | 'refundOrder' | 'reconcileOrders' | 'purgeClaims' | 'deliverWebhook';
  /** What the receiver of a webhook does with each attempt. The last entry repeats. */
  readonly receiver?: readonly ('succeeded' | 'obsolete' | 'down')[];
  readonly isManual?: true;
  readonly stepExecution?: 'local';
  readonly shopSteps?: Pick<Order, 'checks' | 'customSteps'>;
  /** As every order and refund from level 4. */
  readonly isPrioritized?: true;
  /** As every order from level 5. */
  readonly isLevel5?: true;
  /** Whether the workers check its waits, so that the workflow hardly polls. */
  readonly isSwept?: true;
  /** Sends the wake signal during the second call of this operation, as that check or a notification would. */
  readonly wakeAt?: Operation;
  /** How a refund differs from one that returns all money and all goods. */
  readonly returned?: Partial<Refund>;
  /** What an operator does about the stuck refund through the API, which stores the action before it signals. */
  readonly storedAction?: 'retry' | 'resolve';
  /** What that resolve records. */
  readonly terms?: ResolveTerms;
  /** The final errors of the first calls of the inventory step, each of which starts it over. */
  readonly startOvers?: readonly ('overflow' | 'late')[];
  /** Cancels the order at the first call of this operation. */
  readonly cancelAt?: Operation;
  /** Plays the operator. */
  readonly operator?: (handle: OrderHandle, heal: () => void) => Promise<void>;
  /** Whether the refund is rejected until `heal` is called. */
  readonly poison?: true;
}

export const COMMAND = { step: 'payment', who: 'ada', why: 'seen in the ledger' } as const;

/** Each way that an order can end. */
const ORDERS = {
  confirmed: DONE,
  'confirmed-after-retries': { payment: 'done-later', inventory: 'done-later' },
  'payment-declined': { ...DONE, payment: 'refused' },
  'payment-declined-after-retries': { ...DONE, payment: 'refused-later' },
  'out-of-stock': SOLD_OUT,
  'out-of-stock-after-retries': { payment: 'done-later', inventory: 'refused-later' },
  'payment-unavailable': { ...DONE, payment: 'unknown-happened' },
  'inventory-unavailable': { ...DONE, inventory: 'unknown-not-happened' },
  'cancelled-at-payment': { ...DONE, payment: 'done-later', cancelAt: 'charge' },
  'cancelled-at-inventory': { ...DONE, inventory: 'done-later', cancelAt: 'reserve' },
  'cancelled-at-undo': { ...DONE, inventory: 'refused-later', cancelAt: 'refund' },
  'undone-after-failures': {
    ...SOLD_OUT,
    undoFails: ({ nth }: Call) => (nth <= 5 ? 'pass' : undefined),
  },
  'undone-after-attention': {
    ...SOLD_OUT,
    undoFails: ({ nth }: Call) => (nth <= 40 ? 'pass' : undefined),
  },
  'undone-by-operator-retry': {
    ...SOLD_OUT,
    poison: true,
    operator: async (handle, heal) => {
      await untilStuck(handle);
      heal();
      await handle.signal('retryUndo', COMMAND);
    },
  },
  'resolved-by-operator': {
    ...SOLD_OUT,
    poison: true,
    operator: async (handle) => {
      await untilStuck(handle);
      await handle.signal('resolveUndo', COMMAND);
    },
  },
} satisfies Record<string, Recording>;

const atFirst = (calls: number, does: 'pending' | 'down' | 'never') => (call: Call) =>
  ['charge', 'partial refund'].includes(call.operation) && call.nth <= calls ? does : undefined;

const REFUND = { ...DONE, workflow: 'refundOrder' } as const;

/** Orders that wait or capture, and refunds. */
const PAYMENTS = {
  'confirmed-after-a-wait': { ...DONE, instead: atFirst(2, 'pending') },
  'cancelled-in-a-wait': { ...DONE, instead: atFirst(Infinity, 'pending'), cancelAt: 'charge' },
  'payment-expired': { ...DONE, instead: atFirst(Infinity, 'pending') },
  captured: { ...DONE, isManual: true },
  'capture-declined': { ...DONE, isManual: true, capture: 'refused' },
  'refund-after-a-wait': { ...REFUND, instead: atFirst(2, 'pending') },
  'refund-after-attention': { ...REFUND, instead: atFirst(25, 'down') },
  'refund-failed': { ...REFUND, refund: 'refused' },
  'refund-resolved-by-operator': {
    ...REFUND,
    instead: atFirst(1, 'never'),
    operator: async (handle) => {
      await until(
        async () => (await handle.query<SagaProgress>('sagaProgress')).status === 'needs_attention',
      );
      await handle.signal('resolveUndo', { ...COMMAND, step: 'refund' });
    },
  },
} satisfies Record<string, Recording>;

const CHECKED = { ...DONE, isSwept: true } as const;

const CHECKED_WAITS = {
  'swept-confirmed-at-the-first-poll': { ...CHECKED, instead: atFirst(1, 'pending') },
  'swept-confirmed-after-a-wake': { ...CHECKED, instead: atFirst(2, 'pending'), wakeAt: 'charge' },
  'swept-confirmed-at-the-deadline': { ...CHECKED, instead: atFirst(2, 'pending') },
  'swept-confirmed-after-an-outage': {
    ...CHECKED,
    instead: (call) => atFirst(1, 'pending')(call) ?? atFirst(30, 'down')(call),
  },
  'swept-declined': { ...CHECKED, payment: 'refused', instead: atFirst(2, 'pending') },
  'swept-expired': { ...PAYMENTS['payment-expired'], ...CHECKED },
  'swept-cancelled': { ...PAYMENTS['cancelled-in-a-wait'], ...CHECKED },
  'swept-local': { ...CHECKED, instead: atFirst(2, 'pending'), stepExecution: 'local' },
  'swept-refund': { ...PAYMENTS['refund-after-a-wait'], ...CHECKED },
} satisfies Record<string, Recording>;

const ONE_UNIT = [{ sku: 'DEFAULT', quantity: 1 }];

const RETURNS = {
  'return-of-some-units': { ...REFUND, returned: { amountMinor: 300, items: ONE_UNIT } },
  'return-without-money': { ...REFUND, returned: { amountMinor: 0, items: ONE_UNIT } },
  'refund-without-goods': { ...REFUND, returned: { restock: false } },
} satisfies Record<string, Recording>;

const stuckStepOf = (handle: OrderHandle, query: string, step: string) =>
  until(async () => {
    const { steps } = await handle.query<SagaProgress>(query);
    return steps.some(
      (one) => one.name === step && [one.state, one.compensationState].includes('stuck'),
    );
  });

/** Operator actions that overlap with each other, or with a call that is still being retried. */
const OPERATORS = {
  'resolved-while-retrying': {
    ...SOLD_OUT,
    undoFails: () => 'pass',
    operator: async (handle) => {
      await untilStuck(handle);
      await handle.signal('retryUndo', COMMAND);
      await handle.signal('resolveUndo', COMMAND);
    },
  },
  'resolved-after-a-rejected-retry': {
    ...SOLD_OUT,
    poison: true,
    operator: async (handle) => {
      await untilStuck(handle);
      await handle.signal('retryUndo', COMMAND);
      await until(
        async () =>
          (await eventsOf(handle)).filter((event) => event.activityTaskFailedEventAttributes)
            .length === 3,
      );
      await handle.signal('resolveUndo', COMMAND);
    },
  },
  'both-compensations-stuck': {
    ...DONE,
    inventory: 'unknown-happened',
    undoFails: ({ operation, nth }: Call) =>
      operation === 'refund' || nth === 1 ? 'never' : undefined,
    operator: async (handle) => {
      await stuckStepOf(handle, 'orderProgress', 'payment');
      await handle.signal('retryUndo', { ...COMMAND, step: 'inventory' });
      await handle.signal('resolveUndo', COMMAND);
    },
  },
  'refund-retried-and-restock-resolved': {
    ...REFUND,
    instead: atFirst(1, 'never'),
    undoFails: () => 'never',
    operator: async (handle) => {
      await stuckStepOf(handle, 'sagaProgress', 'refund');
      await handle.signal('retryUndo', { ...COMMAND, step: 'refund' });
      await stuckStepOf(handle, 'sagaProgress', 'restock');
      await handle.signal('resolveUndo', { ...COMMAND, step: 'restock' });
    },
  },
} satisfies Record<string, Recording>;

const WEBHOOK = { ...DONE, workflow: 'deliverWebhook' } as const;

const WEBHOOKS = {
  'webhook-delivered': { ...WEBHOOK, receiver: ['succeeded'] },
  'webhook-delivered-after-retries': { ...WEBHOOK, receiver: ['down', 'down', 'succeeded'] },
  'webhook-obsolete': { ...WEBHOOK, receiver: ['down', 'obsolete'] },
  'webhook-given-up': { ...WEBHOOK, receiver: ['down'] },
  'webhook-cancelled': {
    ...WEBHOOK,
    receiver: ['down'],
    operator: (handle) => handle.cancel().then(() => undefined),
  },
} satisfies Record<string, Recording>;

const LOCAL = Object.fromEntries(
  (
    [
      'confirmed',
      'confirmed-after-retries',
      'out-of-stock',
      'cancelled-at-payment',
      'confirmed-after-a-wait',
    ] as const
  ).map((name) => [
    `local-${name}`,
    { ...{ ...ORDERS, ...PAYMENTS }[name], stepExecution: 'local' as const },
  ]),
);

const REPAIR = { ...DONE, workflow: 'repairOrder' } as const;

const PRIORITIZED = Object.fromEntries(
  (
    [
      'confirmed',
      'out-of-stock',
      'payment-unavailable',
      'inventory-unavailable',
      'undone-after-attention',
      'cancelled-in-a-wait',
      'captured',
      'refund-after-attention',
    ] as const
  ).map((name) => [
    `prioritized-${name}`,
    { ...{ ...ORDERS, ...PAYMENTS }[name], isPrioritized: true as const },
  ]),
);

const SHOP = {
  ...CHECKED,
  isPrioritized: true,
  shopSteps: { checks: ['fraud'], customSteps: ['review', 'points'] },
} as const;

const inReview = (calls: number) => (call: Call) =>
  call.operation === 'custom' && call.nth <= calls ? 'pending' : undefined;

const CANCELLED_IN_REVIEW = { ...SHOP, instead: inReview(Infinity), cancelAt: 'custom' } as const;

const stuckReview = (signal: 'retryUndo' | 'resolveUndo'): Recording => ({
  ...CANCELLED_IN_REVIEW,
  // The compensation of `points` comes first.
  undoFails: ({ operation, nth }) =>
    operation === 'compensate custom' && nth === 2 ? 'never' : undefined,
  operator: async (handle) => {
    await stuckStepOf(handle, 'orderProgress', 'custom#review');
    await handle.signal(signal, { ...COMMAND, step: 'custom#review' });
  },
});

/** Orders with `ORDER_CHECKS` and `ORDER_STEPS`. */
const SHOP_STEPS = {
  'shop-confirmed': SHOP,
  'shop-local': { ...SHOP, stepExecution: 'local', isManual: true, instead: inReview(2) },
  'shop-rejected-by-the-check': { ...SHOP, check: 'refused' },
  'shop-rejected-by-a-step': { ...SHOP, custom: 'refused' },
  'shop-step-unavailable': { ...SHOP, custom: 'unknown-happened' },
  'shop-confirmed-after-a-review': { ...SHOP, instead: inReview(3), wakeAt: 'custom' },
  'shop-rejected-after-a-review': { ...SHOP, instead: inReview(2), custom: 'refused' },
  'shop-cancelled-in-a-review': CANCELLED_IN_REVIEW,
  'shop-compensated-after-an-outage': {
    ...CANCELLED_IN_REVIEW,
    undoFails: ({ operation, nth }) =>
      operation === 'compensate custom' && nth <= 40 ? 'pass' : undefined,
  },
  'shop-stuck-and-retried': stuckReview('retryUndo'),
  'shop-stuck-and-resolved': stuckReview('resolveUndo'),
  'shop-repair': { ...SHOP, workflow: 'repairOrder' },
} satisfies Record<string, Recording>;

const HEAD_STARTS = Object.fromEntries(
  (
    [
      'shop-local',
      'shop-step-unavailable',
      'shop-compensated-after-an-outage',
      'shop-stuck-and-resolved',
      'shop-repair',
    ] as const
  ).map((name) => [`level-5-${name}`, { ...SHOP_STEPS[name], isLevel5: true as const }]),
);

const LEVEL_5 = { isPrioritized: true, isLevel5: true, isSwept: true } as const;

const LEVEL_5_ORDERS = Object.fromEntries(
  Object.entries<Recording>({
    confirmed: DONE,
    'out-of-stock': SOLD_OUT,
    'inventory-unavailable': ORDERS['inventory-unavailable'],
    'payment-expired': PAYMENTS['payment-expired'],
    'both-compensations-stuck': OPERATORS['both-compensations-stuck'],
    'rejected-in-an-overflow-queue': { ...SOLD_OUT, startOvers: ['overflow'] },
    'cancelled-in-an-overflow-queue': { ...DONE, startOvers: ['overflow'], cancelAt: 'reserve' },
    'refunded-after-a-head-start': {
      ...DONE,
      inventory: 'refused-later',
      undoFails: ({ operation, nth }) => (operation === 'release' && nth <= 9 ? 'pass' : undefined),
    },
    // After a partial capture, the payment service fails each call.
    'partial-capture': {
      ...DONE,
      isManual: true,
      capture: 'unknown-not-happened',
      undoFails: ({ operation }) => (operation === 'refund' ? 'pass' : undefined),
      storedAction: 'resolve',
      terms: { view: null, isStale: true },
    },
  }).map(([name, recording]) => [`level-5-${name}`, { ...recording, ...LEVEL_5 }]),
);

/** Each way that a workflow can end, by the name of its history. */
export const RECORDINGS: Readonly<Record<string, Recording>> = {
  ...ORDERS,
  ...LOCAL,
  ...PAYMENTS,
  ...CHECKED_WAITS,
  ...RETURNS,
  ...OPERATORS,
  ...WEBHOOKS,
  ...PRIORITIZED,
  ...SHOP_STEPS,
  ...HEAD_STARTS,
  ...LEVEL_5_ORDERS,
  'level-5-started-over': {
    ...DONE,
    isPrioritized: true,
    isLevel5: true,
    startOvers: ['overflow', 'late', 'overflow'],
  },
  'stored-retry': { ...SOLD_OUT, poison: true, storedAction: 'retry' },
  'stored-resolve': { ...SOLD_OUT, poison: true, storedAction: 'resolve' },
  'stored-resolve-paid-outside': {
    ...SOLD_OUT,
    isPrioritized: true,
    poison: true,
    storedAction: 'resolve',
    terms: { view: null, paidOutside: true },
  },
  repair: REPAIR,
  'repair-of-confirmed': { ...REPAIR, decided: 'keep' },
  'repair-of-compensating': { ...REPAIR, decided: 'out-of-stock' },
  'repair-cancelled': { ...REPAIR, cancelAt: 'release' },
  'repair-after-attention': { ...ORDERS['undone-after-attention'], ...REPAIR },
  'repair-retried-by-operator': { ...ORDERS['undone-by-operator-retry'], ...REPAIR },
  'repair-resolved-by-operator': { ...ORDERS['resolved-by-operator'], ...REPAIR },
  reconcile: { ...DONE, workflow: 'reconcileOrders' },
  purge: { ...DONE, workflow: 'purgeClaims' },
};
