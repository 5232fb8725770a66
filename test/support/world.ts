import { ApplicationFailure } from '@temporalio/common';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import { FAILURES } from '../../src/domain/failures.ts';
import type { Order } from '../../src/domain/order.ts';
import { responseOf } from '../../src/orders/responses.ts';
import { CONFIRMED, pending, pendingSteps } from '../../src/saga/common/index.ts';
import type { SagaStart, StepRecord } from '../../src/saga/common/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { withAddedActivities } from './added-steps.ts';
import { orderStore } from './orders.ts';
import { createDatabase } from './postgres.ts';

/** What a service does with a step: at the first call, at the second one, or without ever responding. */
export const BEHAVIOURS = [
  'done',
  'refused',
  'done-later',
  'refused-later',
  'unknown-happened',
  'unknown-not-happened',
] as const;
export type Behaviour = (typeof BEHAVIOURS)[number];

export type Operation =
  | 'check'
  | 'custom'
  | 'compensate custom'
  | 'charge'
  | 'reserve'
  | 'capture'
  | 'release'
  | 'refund'
  | 'partial refund'
  | 'decide'
  | 'attention'
  | 'save';

export interface Call {
  readonly operation: Operation;
  /** Empty for a write to the store. */
  readonly key: string;
  /** Counts the calls of this operation, from 1. */
  readonly nth: number;
}

export interface Scenario {
  /** What an earlier run decided: `keep`, or the reason to compensate. */
  readonly decided?: string;
  /** The steps that it stored. */
  readonly storedSteps?: readonly StepRecord[];
  readonly payment: Behaviour;
  readonly inventory: Behaviour;
  readonly check?: Behaviour;
  readonly custom?: Behaviour;
  readonly capture?: Behaviour;
  /** Of the refund of a confirmed order. */
  readonly refund?: Behaviour;
  /** What a forward call gets in place of its behaviour. `never` is a rejection that the saga does not declare. */
  readonly instead?: (call: Call) => 'pending' | 'down' | 'never' | undefined;
  /** Runs before each call takes effect. */
  readonly onCall?: (call: Call) => Promise<void>;
  /** `pass` is a failure that may pass, and `never` a rejection. */
  readonly undoFails?: (call: Call) => 'pass' | 'never' | undefined;
}

export interface OrderWorld {
  readonly scenario: Scenario;
  readonly calls: Call[];
  /** By forward key. The first one wins, as in the services' ledgers. */
  readonly effects: Map<string, 'done' | 'refused' | 'voided' | 'undone'>;
}

/** The store activities. */
const WRITES: Readonly<Record<string, Operation>> = {
  commitSaga: 'save',
  finishSaga: 'save',
  abortSaga: 'decide',
  recordStuckCompensation: 'attention',
};

const FORWARD = {
  check: ['check', FAILURES.orderRejected],
  custom: ['custom', FAILURES.orderRejected],
  payment: ['charge', FAILURES.paymentDeclined],
  inventory: ['reserve', FAILURES.outOfStock],
  capture: ['capture', FAILURES.paymentDeclined],
  refund: ['partial refund', FAILURES.refundFailed],
} as const;

export type World = Awaited<ReturnType<typeof createWorld>>;

/** A real orders database, and two services in memory with the ledgers' rules. Each order has its own scenario. */
export async function createWorld() {
  const database = await createDatabase('orders');
  const store = orderStore(database.pool);
  const orders = new Map<string, OrderWorld>();

  async function record(orderId: string, operation: Operation, key: string) {
    const world = orders.get(orderId)!;
    const nth = world.calls.filter((one) => one.operation === operation).length + 1;
    const call = { operation, key, nth };
    world.calls.push(call);
    await world.scenario.onCall?.(call);
    return { world, call };
  }

  async function forward(orderId: string, key: string, step: keyof typeof FORWARD) {
    const [operation, rejection] = FORWARD[step];
    const { world, call } = await record(orderId, operation, key);
    const instead = world.scenario.instead?.(call);
    if (instead === 'pending') return pending({ paymentId: 'pi_1' });
    if (instead === 'down') throw ApplicationFailure.retryable('down', FAILURES.stepUnknown);
    if (instead === 'never') throw ApplicationFailure.nonRetryable('never', FAILURES.stepRejected);
    const behaviour = world.scenario[step] ?? 'done';
    const isLost = behaviour.endsWith('-later') && call.nth === 1;
    const does = isLost ? 'unknown-not-happened' : behaviour.replace('-later', '');
    const earlier = world.effects.get(key);
    if (earlier === 'voided' || earlier === 'undone') {
      throw ApplicationFailure.nonRetryable('blocked', FAILURES.stepVoided);
    }
    if (does === 'refused') {
      if (earlier === undefined) world.effects.set(key, 'refused');
      throw ApplicationFailure.nonRetryable('no', rejection);
    }
    if (does !== 'unknown-not-happened' && earlier === undefined) world.effects.set(key, 'done');
    if (does !== 'done') throw ApplicationFailure.retryable('no response', FAILURES.stepUnknown);
    return {};
  }

  async function compensate(orderId: string, operation: Operation, key: string, stepKey: string) {
    const { world, call } = await record(orderId, operation, key);
    const fails = world.scenario.undoFails?.(call);
    if (fails === 'pass') throw ApplicationFailure.retryable('down', FAILURES.stepUnknown);
    if (fails === 'never') throw ApplicationFailure.nonRetryable('never', FAILURES.undoRefused);
    const earlier = world.effects.get(stepKey);
    const outcome = earlier === 'done' || earlier === 'undone' ? 'undone' : 'voided';
    world.effects.set(stepKey, outcome);
    return { outcome };
  }

  const activities = withAddedActivities({
    runCheck: ({ orderId, key }) => forward(orderId, key, 'check'),
    runCustomStep: ({ orderId, key }) => forward(orderId, key, 'custom'),
    compensateCustomStep: ({ orderId, key, stepKey }) =>
      compensate(orderId, 'compensate custom', key, stepKey),
    chargePayment: ({ orderId, key }) => forward(orderId, key, 'payment'),
    reserveInventory: ({ orderId, key }) => forward(orderId, key, 'inventory'),
    capturePayment: ({ orderId, key }) => forward(orderId, key, 'capture'),
    refundAmount: ({ orderId, key }) => forward(orderId, key, 'refund'),
    refundPayment: ({ orderId, key, chargeKey }) => compensate(orderId, 'refund', key, chargeKey),
    releaseInventory: ({ orderId, key, reservationKey }) =>
      compensate(orderId, 'release', key, reservationKey),
  });

  const orderIds = new Map<string, string>();
  const interceptor: ActivityInterceptorsFactory = ({ info }) => ({
    inbound: {
      execute: async (input, next) => {
        const operation = WRITES[info.activityType];
        if (operation === undefined) return next(input);
        // The write of an operator's action has only the saga's id.
        const { id = '', start } = input.args[0] as {
          id?: string;
          start?: Partial<SagaStart<Order>>;
        };
        const orderId = start?.input?.orderId ?? orderIds.get(id)!;
        orderIds.set(id, orderId);
        await record(orderId, operation, '');
        return next(input);
      },
    },
  });

  return {
    pool: database.pool,
    store,
    activities,
    interceptor,
    drop: () => database.drop(),

    /** Stores the row and the scenario of an order that is about to start. */
    async prepare(start: SagaStart<Order>, scenario: Scenario): Promise<OrderWorld> {
      const { id, workflowId, record } = start;
      const world: OrderWorld = { scenario, calls: [], effects: new Map() };
      orders.set(id, world);
      await store.restore(start, record);
      const steps = scenario.storedSteps ?? pendingSteps(orderSaga, id, ['payment', 'inventory']);
      if (scenario.decided === 'keep') {
        const response = responseOf(CONFIRMED, id, workflowId, start.input);
        await store.saveOutcome(start, {
          outcome: CONFIRMED,
          steps,
          record,
          response,
          ttlSeconds: 60,
        });
      } else if (scenario.decided !== undefined) {
        await store.decideToCompensate(start, steps, scenario.decided, 'an earlier run');
      }
      return world;
    },

    /** `confirmed` or the cancel reason, once the order has ended and its response is stored. */
    async stored(orderId: string): Promise<string | undefined> {
      const row = await store.read('demo', orderId);
      return row?.hasResponse ? (row.reason ?? row.status) : undefined;
    },
  };
}

/** The operations in the order of their first call. */
export const operationsOf = ({ calls }: OrderWorld): string =>
  [...new Set(calls.map(({ operation }) => operation))].join(' ');

export const countOf = ({ calls }: OrderWorld, operation: Operation): number =>
  calls.filter((call) => call.operation === operation).length;

/** How many charges and reservations are in effect. */
export const effectsHeld = ({ effects }: OrderWorld): number =>
  [...effects.values()].filter((effect) => effect === 'done').length;
