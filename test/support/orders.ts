import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { Client } from '@temporalio/client';
import type pg from 'pg';
import type { Order } from '../../src/domain/order.ts';
import { bindOrders } from '../../src/orders/bind-orders.ts';
import type { Orders } from '../../src/orders/bind-orders.ts';
import { bindRefunds } from '../../src/orders/bind-refunds.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { PAYMENT_CAPABILITIES } from '../../src/platform/config/payment-config.ts';
import { workflowOptions } from '../../src/saga/client/temporal/workflow-options.ts';
import { planFor } from '../../src/saga/common/index.ts';
import type { Limits, SagaStart } from '../../src/saga/common/index.ts';
import { sagaStore } from '../../src/saga/postgres/index.ts';
import type { SagaStore, StoreListener } from '../../src/saga/postgres/index.ts';
import { ORDERS_TABLE } from '../../src/orders/store/order-rows.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';

export const LIMITS: Limits = {
  stepTimeoutMs: 10_000,
  stepDeadlineMs: 300_000,
  attentionAfterSeconds: 900,
  recordTtlSeconds: 86_400,
};

export const SILENT = createLogger('test', 'silent', { write: () => undefined });

export const PLAN = ['payment', 'inventory'];

let apiStart: SagaStart<Order> | undefined;

/** An order with a new ID. */
export function anOrder(change: Partial<Order> = {}): Order {
  return {
    orderId: `ORD-${randomUUID().replaceAll('-', '')}`,
    tenant: 'demo',
    amountMinor: 1_000,
    currency: 'JPY',
    items: [{ sku: 'DEFAULT', quantity: 1 }],
    paymentMethod: 'pm_ok',
    ...change,
  };
}

/** The workflow input of a new order, with the API's flags. It also serves as the order's saga in calls to the store. */
export const anInput: typeof anOlderInput = (...args) => ({
  ...(apiStart ?? assert.fail('Call anInput in a test or a hook, or after loadApiStart.')),
  ...anOlderInput(...args),
});

/** The same without any flag, as an older order or a library user's saga has it. */
export function anOlderInput(
  order: Order = anOrder(),
  limits: Partial<Limits> = {},
): SagaStart<Order> {
  const { tenant, orderId: id } = order;
  return {
    inputVersion: 2,
    tenant,
    id,
    workflowId: workflowIdOf(order),
    input: order,
    plan: planFor(orderSaga, order),
    record: {
      tenant,
      scope: 'POST:/orders',
      keyDigest: hex(`key of ${id}`),
      requestHash: hex(`request of ${id}`),
    },
    limits: { ...LIMITS, ...limits },
    isFirstStart: true,
    isCancelled: false,
  };
}

export const memoOf = ({ record, id }: SagaStart<Order>) => ({ ...record, resourceId: id });

export const workflowIdOf = (order: Order): string => `order-${hex(order.orderId).slice(0, 32)}`;

export const orderStore = (pool: pg.Pool, listener?: StoreListener<Order>): SagaStore<Order> =>
  sagaStore(pool, orderSaga, ORDERS_TABLE, listener);

/** The order saga as the product binds it, without logs. */
export const boundOrders = (pool: pg.Pool, client: Client, taskQueue: string): Orders =>
  bindOrders({ ...parseConfig({}), taskQueue }, SILENT, pool, client);

export const boundRefunds = (pool: pg.Pool, client: Client, taskQueue: string) =>
  bindRefunds({ ...parseConfig({}), taskQueue }, SILENT, pool, client);

const hex = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Asks the API's own code for an order's workflow input, with every payment capability. */
export async function loadApiStart(): Promise<void> {
  const config = parseConfig({ PAYMENT_CAPABILITIES: PAYMENT_CAPABILITIES.join() });
  const { options } = bindOrders(config, SILENT, {} as pg.Pool, new Client());
  const saga = anOlderInput();
  const { args } = await workflowOptions(orderSaga, options, saga, saga.record, {});
  apiStart = args[0] as SagaStart<Order>;
}

/** The held resolves of a process, for a test of orders that have none. */
export const NO_HOLDS = { ofOrder: () => Promise.resolve([]), review: () => Promise.resolve(true) };
