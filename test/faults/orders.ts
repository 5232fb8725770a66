import assert from 'node:assert/strict';
import { held } from '../support/money.ts';
import { until } from '../support/until.ts';
import type { Rig } from './rig.ts';

export const ORDER = { userId: 'u1', amount: 1_000 };
export const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
export const WAIT = { prefer: 'wait=60' };
export const ASYNC = { prefer: 'respond-async' };

export const NOTHING = { money: 0, reservations: 0 };
export const ALL = { money: 1_000, reservations: 1 };

export interface OrderIds {
  readonly orderId: string;
  readonly workflowId: string;
}

/** Waits until a key has an order. Reads the database, because the API may be cut off. */
export async function untilOrderExists(rig: Rig, key: string): Promise<OrderIds> {
  let found: OrderIds | undefined;
  await until(async () => {
    const { rows } = await rig.ordersPool.query<{ resource_id: string; workflow_id: string }>(
      'select resource_id, workflow_id from claims where idempotency_key = $1',
      [key],
    );
    const [row] = rows;
    if (row !== undefined) found = { orderId: row.resource_id, workflowId: row.workflow_id };
    return found !== undefined;
  });
  return found!;
}

/** Whether Temporal knows the workflow of an order. */
export function isStarted(rig: Rig, workflowId: string): Promise<boolean> {
  return rig.temporal.workflow
    .getHandle(workflowId)
    .describe()
    .then(
      () => true,
      () => false,
    );
}

/** The attempt number of the order's pending activity. */
export async function attemptsOf(rig: Rig, workflowId: string): Promise<number> {
  const { raw } = await rig.temporal.workflow.getHandle(workflowId).describe();
  return raw.pendingActivities?.[0]?.attempt ?? 0;
}

/** Checks that the ledgers have exactly one charge and one reservation for the order. */
export async function assertBoughtOnce(rig: Rig, orderId: string): Promise<void> {
  assert.deepEqual(await rig.payment.kinds(orderId), ['charge']);
  assert.deepEqual(await rig.inventory.kinds(orderId), ['reserve']);
}

/** Checks that a confirmed order holds its money and stock, and that any other holds nothing. */
export async function assertHolds(rig: Rig, orderId: string, status: string): Promise<void> {
  assert.deepEqual(await held(rig, orderId), status === 'confirmed' ? ALL : NOTHING);
}
