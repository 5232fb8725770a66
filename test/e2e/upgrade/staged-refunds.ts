import assert from 'node:assert/strict';
import type { ServiceFault } from '../../support/downstream.ts';
import { ORDER } from '../../faults/orders.ts';
import { ended } from '../../support/money.ts';
import { place } from '../../support/placed.ts';
import { until } from '../../support/until.ts';
import { bytesOf } from '../../support/wire.ts';
import type { WireResponse } from '../../support/wire.ts';
import type { Release } from './released-build.ts';
import { REJECTED_REFUND } from './scenarios.ts';
import { assertSettles, readCall, retryUnsuccessfully } from './stuck-calls.ts';
import type { Action, Audit, Call } from './stuck-calls.ts';
import { addFaults, hasReached, ledgersOf, serviceOf } from './system.ts';
import type { System } from './system.ts';

/** A refund that the released build creates. Each must succeed after the upgrade. */
export interface RefundScenario {
  readonly name: string;
  readonly body: { readonly amount: number; readonly restock?: true };
  /** Keeps the refund open. */
  readonly fault?: ServiceFault;
  /** Set if the fault leaves a step stuck. */
  readonly stuck?: {
    readonly step: Call['step'];
    readonly earlierRetries: number;
    readonly action: Action;
  };
  /** Its order's ledger entries at the end. */
  readonly ledgers: readonly string[];
}

interface StagedRefund {
  readonly orderId: string;
  readonly path: string;
  /** The released build's final response; undefined for an open refund. */
  readonly response: WireResponse | undefined;
  readonly audit: Audit;
}

export type StagedRefunds = ReadonlyMap<RefundScenario, StagedRefund>;

const PART = { amount: 300 };
const ALL = { amount: ORDER.amount, restock: true } as const;
const PAID = ['charge', 'refund', 'reserve'];

const SCENARIOS: readonly RefundScenario[] = [
  { name: 'paid', body: PART, ledgers: PAID },
  {
    name: 'mid-call, with the money paid',
    body: PART,
    fault: { operation: 'refund', fault: 'drop-after' },
    ledgers: PAID,
  },
  {
    name: 'stuck and is then retried',
    body: PART,
    fault: REJECTED_REFUND,
    stuck: { step: 'refund', earlierRetries: 0, action: 'retry' },
    ledgers: PAID,
  },
  {
    name: 'stuck after two retries, and is then resolved and restocked',
    body: ALL,
    fault: REJECTED_REFUND,
    stuck: { step: 'refund', earlierRetries: 2, action: 'resolve' },
    ledgers: ['charge', 'reserve', 'release'],
  },
  {
    name: 'stuck at its restock after a retry, and is then retried',
    body: ALL,
    fault: { ...REJECTED_REFUND, operation: 'release' },
    stuck: { step: 'restock', earlierRetries: 1, action: 'retry' },
    ledgers: [...PAID, 'release'],
  },
];

export const refundScenariosOf = ({ format }: Release): readonly RefundScenario[] =>
  format >= 2 ? SCENARIOS : [];

/** Sends the one refund request of an order, or repeats it. */
export const requestRefund = (
  system: Pick<System, 'send'>,
  orderId: string,
  body: object,
  prefer: string,
): Promise<WireResponse> =>
  system.send(`/orders/${orderId}/refunds`, { body, headers: { 'idempotency-key': 'k', prefer } });

export async function confirmedOrder(system: System): Promise<string> {
  const { orderId } = await place(system, ORDER);
  assert.equal(await ended(system, orderId), 'confirmed');
  return orderId;
}

/** Brings one refund, each of its own order, into the state of each scenario. */
export async function stageRefunds(system: System, release: Release): Promise<StagedRefunds> {
  const staged = new Map<RefundScenario, StagedRefund>();
  for (const scenario of refundScenariosOf(release)) {
    const { body, stuck } = scenario;
    const orderId = await confirmedOrder(system);
    const fault = scenario.fault && { ...scenario.fault, orderId };
    if (fault) await addFaults(serviceOf(system, fault), [fault]);
    const first = await requestRefund(system, orderId, body, fault ? 'respond-async' : 'wait=60');
    const path = first.headers.get('location')!;
    if (fault) await until(() => hasReached(system, orderId, fault));
    const audit =
      fault && stuck
        ? await retryUnsuccessfully(system, { path, step: stuck.step }, fault, stuck.earlierRetries)
        : [];
    staged.set(scenario, { orderId, path, audit, response: fault ? undefined : first });
  }
  return staged;
}

/** Checks the outcome, the audit entries, the ledgers and the replay of a staged refund. */
export async function assertRefundSucceeds(
  system: System,
  { body, stuck, ledgers }: RefundScenario,
  { orderId, path, response, audit }: StagedRefund,
): Promise<void> {
  if (stuck) await assertSettles(system, { path, step: stuck.step }, stuck.action, audit);

  await until(async () => (await system.get(path)).json['status'] === 'succeeded');

  const replay = await requestRefund(system, orderId, body, 'wait=60');
  assert.deepEqual([replay.status, replay.headers.get('location')], [201, path]);
  assert.equal(replay.headers.get('idempotent-replayed'), 'true');
  if (response !== undefined) assert.deepEqual(bytesOf(replay), bytesOf(response));
  assert.deepEqual(await ledgersOf(system, orderId), ledgers);
  assert.equal((await system.get(`/orders/${orderId}`)).json['amountRefunded'], body.amount);
  if (stuck) {
    const ending = await readCall(system, { path, step: stuck.step });
    assert.deepEqual(ending.audit.slice(0, -1), audit);
  }
}
