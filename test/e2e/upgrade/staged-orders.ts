import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import type { ServiceFault } from '../../support/downstream.ts';
import { inputOf } from '../../../src/saga/client/temporal/history.ts';
import { settlePayment } from '../../support/approval.ts';
import { ended } from '../../support/money.ts';
import { resend, place } from '../../support/placed.ts';
import type { Placed } from '../../support/placed.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { bytesOf } from '../../support/wire.ts';
import type { WireResponse } from '../../support/wire.ts';
import type { Release } from './released-build.ts';
import { REJECTED_REFUND, scenariosOf } from './scenarios.ts';
import type { Scenario } from './scenarios.ts';
import { assertSettles, retryUnsuccessfully } from './stuck-calls.ts';
import type { Audit, Call } from './stuck-calls.ts';
import { hasReached, ledgersOf, serviceOf } from './system.ts';
import type { System } from './system.ts';

export interface StagedOrder extends Placed {
  /** The released build's final response; undefined for an open order. */
  readonly response: WireResponse | undefined;
  /** What operators did before the upgrade. */
  readonly audit: Audit;
  /** The format that it began in. */
  readonly format: number;
}

export type StagedOrders = ReadonlyMap<Scenario, StagedOrder>;

export const compensationOf = (orderId: string): Call => ({
  path: `/orders/${orderId}`,
  step: 'payment',
});

/**
 * Brings one order into the state of each scenario. It stays there for as long as the services keep their faults.
 *
 * @param holdApi the address of an API with PAYMENT_CAPTURE=manual.
 */
export async function stageOrders(
  system: System,
  release: Release,
  holdApi?: string,
): Promise<StagedOrders> {
  const staged = new Map<Scenario, StagedOrder>();
  const pinned: ServiceFault[] = [];
  const holds: Pick<System, 'post'> = {
    post: (body, options) => system.post(body, { ...options, api: holdApi! }),
  };
  for (const scenario of scenariosOf(release)) {
    const { body, faults = [], interruption, status, earlierRetries, customerAction } = scenario;
    // The id is not known yet, so the faults apply to any order at first.
    await setFaults(system, [...pinned, ...faults]);
    const order = await place(scenario.isAuthorization ? holds : system, body);
    const { orderId, sagaId } = order;
    pinned.push(...faults.map((fault) => ({ ...fault, orderId })));
    // A refund may begin long after its order is staged. The first match wins, so a later order's fault cannot hit it.
    if (status === 'compensating')
      pinned.push({ operation: 'refund', fault: 'delay-after', delayMs: 0, orderId });
    await setFaults(system, pinned);
    for (const [index, fault] of faults.entries()) {
      await until(() => hasReached(system, orderId, fault));
      if (index === 0 && interruption)
        await system.temporal.workflow.getHandle(sagaId)[interruption]();
    }
    await until(async () => (await system.get(`/orders/${orderId}`)).json['status'] === status);
    if (customerAction !== undefined) await untilPending(system, orderId);
    const rejection = { ...REJECTED_REFUND, orderId };
    const audit = earlierRetries
      ? await retryUnsuccessfully(system, compensationOf(orderId), rejection, earlierRetries)
      : [];
    const isOpen = faults.length > 0 || customerAction !== undefined;
    const response = isOpen ? undefined : await resend(system, order, 'wait=60');
    staged.set(scenario, { ...order, response, audit, format: release.format });
  }
  return staged;
}

export const untilPending = (system: Pick<System, 'get'>, orderId: string): Promise<void> =>
  until(async () => (await system.get(`/orders/${orderId}`)).json['nextAction'] !== null);

/** Waits until the reconciler has been through an open order. A round has ended once the next one begins. */
export async function untilChecked({ ordersPool }: RunningStack, orderId: string): Promise<void> {
  const unchecked = 'select from orders where order_id = $1 and checked_at is null';
  for (let round = 1; round <= 2; round += 1) {
    await ordersPool.query('update orders set checked_at = null where order_id = $1', [orderId]);
    await until(async () => (await ordersPool.query(unchecked, [orderId])).rowCount === 0);
  }
}

/** Does what the customer of a pending payment does. The next read of the order wakes its workflow. */
export async function actAsCustomer(
  system: Pick<System, 'get' | 'send'>,
  orderId: string,
  action: NonNullable<Scenario['customerAction']>,
): Promise<void> {
  const path = `/orders/${orderId}`;
  await untilPending(system, orderId);
  if (action === 'cancel') assert.equal((await system.send(`${path}/cancel`)).status, 202);
  else assert.ok((await settlePayment(await system.get(path), action)) < 400);
}

/** Checks the outcome, the ledgers, the workflow and the replay of a staged order. */
export async function assertEndsCorrectly(
  system: System,
  { body, status, operatorAction, customerAction, interruption, isAuthorization, end }: Scenario,
  order: StagedOrder,
): Promise<void> {
  const { orderId, sagaId, key } = order;
  const path = `/orders/${orderId}`;
  if (customerAction !== undefined) await actAsCustomer(system, orderId, customerAction);
  if (operatorAction !== undefined) {
    assert.equal((await system.get(path)).json['status'], 'needs_attention');
    await assertSettles(system, compensationOf(orderId), operatorAction, order.audit);
  }

  // Before the key is sent again: a repeated request would restart an order that the upgrade had lost.
  await ended(system, orderId);
  // A run of version 1 that has decided to compensate makes way for a repair.
  const isRepaired =
    interruption === 'terminate' ||
    (order.format === 1 && ['compensating', 'needs_attention'].includes(status));
  // Throws if the workflow did not complete, and only a repair saved the order.
  await system.temporal.workflow.result(isRepaired ? `repair-${orderId}` : sagaId);

  const first = order.response ?? (await system.post(body, { key }));
  const replay = await system.post(body, { key });
  const reused = await system.post({ ...body, amount: 1 }, { key });
  assert.equal(replay.json['orderId'], orderId);
  assert.deepEqual(bytesOf(replay), bytesOf(first));
  assert.equal(replay.headers.get('idempotent-replayed'), 'true');
  assert.equal(reused.json['type'], '/problems/idempotency-key-reused');
  const { reason, userId, amount } = (await system.get(path)).json;
  const ledgers = await ledgersOf(system, orderId);
  assert.deepEqual({ httpStatus: replay.status, reason, ledgers }, end);
  assert.deepEqual({ ...body, userId, amount }, body);
  // An order keeps the texts of the format that it began in, also with a hold.
  if (reason === 'out-of-stock') {
    const saysRefunded = String(replay.json['detail']).includes('was refunded');
    assert.equal(saysRefunded, !isAuthorization || order.format < 3, replay.text);
  }
}

async function setFaults(system: System, faults: readonly ServiceFault[]): Promise<void> {
  for (const service of [system.payment, system.inventory]) {
    await service.faults(faults.filter((fault) => serviceOf(system, fault) === service));
  }
}

/** The `inputVersion` of the workflow that a response names. */
export async function inputVersionOf(
  { temporal }: { temporal: Client },
  { json }: { json: Readonly<Record<string, unknown>> },
): Promise<number> {
  return ((await inputOf(temporal, String(json['sagaId']), '')) as { inputVersion: number })
    .inputVersion;
}
