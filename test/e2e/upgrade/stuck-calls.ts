/** An operator's retry and resolve, in the form that every release accepts. */
import assert from 'node:assert/strict';
import type { ServiceFault } from '../../support/downstream.ts';
import type { StepDocument } from '../../../src/orders/documents.ts';
import { until } from '../../support/until.ts';
import { serviceOf } from './system.ts';
import type { System } from './system.ts';

export type Action = 'retry' | 'resolve';
export type Audit = NonNullable<StepDocument['interventions']>;

/** An order's payment compensation, or a step of a refund. */
export interface Call {
  /** The path of the order or the refund. */
  readonly path: string;
  readonly step: 'payment' | 'refund' | 'restock';
}

const LAST_WHY = 'after the upgrade';

export async function readCall(system: System, { path, step }: Call) {
  const steps = (await system.get(path)).json['steps'] as readonly StepDocument[];
  const found = steps.find(({ name }) => name === step)!;
  const state = step === 'payment' ? found.compensationState : found.state;
  return { state, audit: found.interventions ?? [], outcomeUnknown: found.outcomeUnknown };
}

export const untilStuck = (system: System, call: Call): Promise<void> =>
  until(async () => (await readCall(system, call)).state === 'stuck');

/** @returns whether the action has only held the call. */
async function act(system: System, { path, step }: Call, action: Action, fields: object) {
  const isOrder = step === 'payment';
  const request = { token: 'ops-token', body: { who: 'ada', ...fields, ...(isOrder && { step }) } };
  const { status, text, json } = await system.send(
    `${path}${isOrder ? '/undo' : ''}/${action}`,
    request,
  );
  assert.equal(status, 202, text);
  return String(json['warning']).startsWith('The call is held');
}

/** Retries a call that a fault keeps stuck. @returns its audit entries. */
export async function retryUnsuccessfully(
  system: System,
  call: Call,
  fault: ServiceFault & { readonly orderId: string },
  retries: number,
): Promise<Audit> {
  for (let count = 1; count <= retries; count += 1) {
    await untilStuck(system, call);
    await act(system, call, 'retry', { why: `attempt ${count}` });
    await until(async () => {
      const calls = await serviceOf(system, fault).calls(fault.orderId);
      const rejected = calls.filter(({ status }) => status === fault.status);
      return rejected.length > count && (await readCall(system, call)).audit.length === count;
    });
  }
  await untilStuck(system, call);
  return (await readCall(system, call)).audit;
}

/** Acts on a stuck call, and checks that it settles with the earlier audit entries and one more. */
export async function assertSettles(
  system: System,
  call: Call,
  action: Action,
  earlier: Audit = [],
): Promise<void> {
  const before = await readCall(system, call);
  assert.deepEqual([before.state, before.audit], ['stuck', earlier]);

  const isHeld = await act(system, call, action, { why: LAST_WHY });
  const outside = isHeld && { paidOutside: true };
  if (outside) await act(system, call, action, { why: LAST_WHY, ...outside });

  const settled = action === 'retry' ? 'done' : 'resolved';
  await until(async () => (await readCall(system, call)).state === settled);
  const { audit } = await readCall(system, call);
  const last = { action, who: 'ada', operator: 'ops', why: LAST_WHY, at: audit.at(-1)?.at };
  const resolvesMoney = action === 'resolve' && call.step !== 'restock';
  const unread = resolvesMoney && system.showsPaymentUnread && { paymentUnread: true };
  const left = outside &&
    call.step === 'refund' && { amountLeft: (await system.get(call.path)).json['amount'] };
  assert.deepEqual(audit, [...earlier, { ...last, ...unread, ...outside, ...left }]);
}
