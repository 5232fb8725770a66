import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import type { ServiceFault } from '../../hammer/downstream.js';
import { inputOf } from '../../src/saga/client/history.js';
import { ended } from '../support/money.js';
import { ask, place } from '../support/placed.js';
import type { Placed } from '../support/placed.js';
import type { RunningStack } from '../support/stack.js';
import { until } from '../support/until.js';
import { bytesOf } from '../support/wire.js';
import type { WireAnswer } from '../support/wire.js';
import { SCENARIOS } from './scenarios.js';
import type { Scenario } from './scenarios.js';

type System = Pick<RunningStack, 'post' | 'get' | 'send' | 'payment' | 'inventory' | 'temporal'>;

export interface StagedOrder extends Placed {
  /** The released build's final response; undefined for an open order. */
  readonly response: WireAnswer | undefined;
}

/** Brings one order into the state of each scenario. It stays there for as long as the services keep their faults. */
export async function stageOrders(system: System): Promise<ReadonlyMap<Scenario, StagedOrder>> {
  const staged = new Map<Scenario, StagedOrder>();
  const pinned: ServiceFault[] = [];
  for (const scenario of SCENARIOS) {
    const { body, faults = [], interruption, status } = scenario;
    // The id is not known yet, so the faults apply to any order at first.
    await setFaults(system, [...pinned, ...faults]);
    const order = await place(system, body);
    const { orderId, sagaId } = order;
    pinned.push(...faults.map((fault) => ({ ...fault, orderId })));
    await setFaults(system, pinned);
    for (const [index, fault] of faults.entries()) {
      await until(() => hasReached(system, orderId, fault));
      if (index === 0 && interruption)
        await system.temporal.workflow.getHandle(sagaId)[interruption]();
    }
    await until(async () => (await system.get(`/orders/${orderId}`)).json['status'] === status);
    const response = faults.length === 0 ? await ask(system, order, 'wait=60') : undefined;
    staged.set(scenario, { ...order, response });
  }
  return staged;
}

/** Checks the outcome, the ledgers, the workflow and the replay of a staged order. */
export async function assertEndsCorrectly(
  system: System,
  { body, operatorAction, interruption, end }: Scenario,
  order: StagedOrder,
): Promise<void> {
  const { orderId, sagaId, key } = order;
  const path = `/orders/${orderId}`;
  if (operatorAction !== undefined) {
    assert.equal((await system.get(path)).json['status'], 'needs_attention');
    const request = { token: 'ops-token', body: { step: 'payment', why: 'after the upgrade' } };
    assert.equal((await system.send(`${path}/undo/${operatorAction}`, request)).status, 202);
  }

  // Before the key is sent again: a repeated request would restart an order that the upgrade had lost.
  await ended(system, orderId);
  // Throws if the workflow did not complete, and only a repair saved the order.
  await system.temporal.workflow.result(
    interruption === 'terminate' ? `repair-${orderId}` : sagaId,
  );

  const first = order.response ?? (await system.post(body, { key }));
  const replay = await system.post(body, { key });
  const reused = await system.post({ ...body, amount: 1 }, { key });
  assert.equal(replay.json['orderId'], orderId);
  assert.deepEqual(bytesOf(replay), bytesOf(first));
  assert.equal(replay.headers.get('idempotent-replayed'), 'true');
  assert.equal(reused.json['type'], '/problems/idempotency-key-reused');
  const { reason, userId, amount } = (await system.get(path)).json;
  const ledgers = [
    ...(await system.payment.kinds(orderId)),
    ...(await system.inventory.kinds(orderId)),
  ];
  assert.deepEqual({ httpStatus: replay.status, reason, ledgers }, end);
  assert.deepEqual({ ...body, userId, amount }, body);
}

/** Whether the service has seen the call that a fault applies to, and applied its effect if the fault lets it. */
async function hasReached(system: System, orderId: string, fault: ServiceFault): Promise<boolean> {
  const calls = await system[serviceOf(fault)].calls(orderId);
  return calls.some(
    ({ operation, effect }) =>
      operation === fault.operation && effect === (fault.fault === 'drop-after'),
  );
}

async function setFaults(system: System, faults: readonly ServiceFault[]): Promise<void> {
  for (const service of ['payment', 'inventory'] as const) {
    await system[service].faults(faults.filter((fault) => serviceOf(fault) === service));
  }
}

const serviceOf = ({ operation }: ServiceFault) =>
  operation === 'charge' || operation === 'refund' ? 'payment' : 'inventory';

/** The `inputVersion` of the workflow that a response names. */
export async function inputVersionOf(
  { temporal }: { temporal: Client },
  { json }: { json: Readonly<Record<string, unknown>> },
): Promise<number> {
  return ((await inputOf(temporal, String(json['sagaId']), '')) as { inputVersion: number })
    .inputVersion;
}
