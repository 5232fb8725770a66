/** What only the first format has: runs of workflow version 1, which recovery replaces. */
import assert from 'node:assert/strict';
import type { OrderDocument } from '../../../src/orders/documents.ts';
import { ORDER, SOLD_OUT } from '../../faults/orders.ts';
import { ended } from '../../support/money.ts';
import { orderStore } from '../../support/orders.ts';
import { place, resend } from '../../support/placed.ts';
import type { Placed } from '../../support/placed.ts';
import { resetToStart } from '../../support/reset.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { LOST_RESERVATION_RESPONSE, REJECTED_REFUND } from './scenarios.ts';
import { compensationOf, untilChecked } from './staged-orders.ts';
import { retryUnsuccessfully, untilStuck } from './stuck-calls.ts';
import { hasReached, ledgersOf } from './system.ts';

export type FirstRuns = Readonly<
  Record<
    'signalled' | 'unsignalled' | 'restored' | 'confirmed' | 'resolvedRelease' | 'twoStuck',
    Placed
  >
>;

/** The confirmed order holds one, and so does the one whose release was resolved. */
export const FIRST_RUNS_UNITS = 2;

const REJECTED_RELEASE = { ...REJECTED_REFUND, operation: 'release' } as const;

const BY_HAND = { who: 'ada', why: 'by hand' };

/** Call it before any fault is set. It leaves none. */
export async function stageFirstRuns(stack: RunningStack): Promise<FirstRuns> {
  const stuck = async (): Promise<Placed> => {
    const order = await place(stack, SOLD_OUT);
    await untilStuck(stack, compensationOf(order.orderId));
    return order;
  };
  await stack.payment.faults([REJECTED_REFUND]);
  const [signalled, unsignalled, restored] = await Promise.all([stuck(), stuck(), stuck()]);
  await stack.payment.faults([]);
  const confirmed = await place(stack, ORDER);
  await ended(stack, confirmed.orderId);
  const resolvedRelease = await stageResolvedRelease(stack);
  const twoStuck = await stageTwoStuck(stack);
  return { signalled, unsignalled, restored, confirmed, resolvedRelease, twoStuck };
}

/** Both services have rejected their compensation, and the payment service has also rejected a retry. */
async function stageTwoStuck(stack: RunningStack): Promise<Placed> {
  await stack.inventory.faults([LOST_RESERVATION_RESPONSE, REJECTED_RELEASE]);
  await stack.payment.faults([REJECTED_REFUND]);
  const order = await place(stack, ORDER);
  const { orderId, sagaId } = order;
  await until(() => hasReached(stack, orderId, LOST_RESERVATION_RESPONSE));
  await stack.temporal.workflow.getHandle(sagaId).cancel();
  await retryUnsuccessfully(stack, compensationOf(orderId), { ...REJECTED_REFUND, orderId }, 1);
  await until(async () => {
    const { pendingActivities, pendingWorkflowTask } = (
      await stack.temporal.workflow.getHandle(sagaId).describe()
    ).raw;
    return !pendingActivities?.length && !pendingWorkflowTask;
  });
  await Promise.all([stack.inventory.faults([]), stack.payment.faults([])]);
  return order;
}

/** Its refund is a local activity, so the history does not say that it has succeeded. */
async function stageResolvedRelease(stack: RunningStack): Promise<Placed> {
  await stack.inventory.faults([LOST_RESERVATION_RESPONSE, REJECTED_RELEASE]);
  const order = await place(stack, ORDER);
  const { orderId, sagaId } = order;
  await until(() => hasReached(stack, orderId, LOST_RESERVATION_RESPONSE));
  await stack.temporal.workflow.getHandle(sagaId).cancel();
  const request = { token: 'ops-token', body: { step: 'inventory', ...BY_HAND } };
  await until(
    async () => (await stack.send(`/orders/${orderId}/undo/resolve`, request)).status === 202,
  );
  await stack.temporal.workflow.result(sagaId);
  await stack.inventory.faults([]);
  return order;
}

/** Call it while no worker runs. */
export const resolveInTemporal = ({ temporal }: RunningStack, { signalled }: FirstRuns) =>
  temporal.workflow
    .getHandle(signalled.sagaId)
    .signal('resolveUndo', { step: 'payment', ...BY_HAND });

/** Declares the tests. @param current gives the stack and the orders after the upgrade. */
export function itMigratesFirstRuns(current: () => [RunningStack, FirstRuns]): void {
  it('keeps a resolve that only Temporal has, and sends no refund', async () => {
    const [stack, { signalled }] = current();

    await untilEnded(stack, signalled);

    assert.deepEqual(await summaryOf(stack, signalled), {
      reason: 'resolved-by-operator',
      compensations: ['resolved', 'done'],
      actions: ['resolve'],
    });
    assert.deepEqual(await stack.payment.kinds(signalled.orderId), ['charge']);
  });

  it('delivers a retry that was stored while Temporal was down', async () => {
    const [stack, { unsignalled }] = current();
    const ref = { tenant: 'demo', id: unsignalled.orderId };
    const retry = { action: 'retry', step: 'payment', ...BY_HAND } as const;
    assert.ok(await orderStore(stack.ordersPool).stuckCalls.addAction(ref, retry, true));

    await untilEnded(stack, unsignalled);

    assert.deepEqual((await summaryOf(stack, unsignalled)).actions, ['retry']);
    assert.deepEqual(await stack.payment.kinds(ref.id), ['charge', 'refund']);
  });

  it('makes no call for a stuck order whose row is from before its decision', async () => {
    const [stack, { restored }] = current();
    const { orderId, sagaId } = restored;
    await stack.ordersPool.query(
      `update orders set status = 'processing', decision = null, reason = null, steps = null where order_id = $1`,
      [orderId],
    );

    await untilStuck(stack, compensationOf(orderId));
    await untilChecked(stack, orderId);

    assert.deepEqual(await stack.payment.calls(orderId), []);
    assert.equal(
      (await stack.temporal.workflow.getHandle(sagaId).describe()).status.name,
      'RUNNING',
    );
    const body = { step: 'payment', ...BY_HAND };
    await stack.send(`/orders/${orderId}/undo/retry`, { token: 'ops-token', body });
    await ended(stack, orderId);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
  });

  it('repeats only the one of two rejected calls that an operator retries', async () => {
    const [stack, { twoStuck }] = current();
    const { orderId } = twoStuck;
    const retry = (step: string) =>
      stack.send(`/orders/${orderId}/undo/retry`, {
        token: 'ops-token',
        body: { step, ...BY_HAND },
      });
    const repair = stack.temporal.workflow.getHandle(`repair-${orderId}`);

    await retry('inventory');

    await until(async () => {
      const { events } = await repair.fetchHistory().catch(() => ({ events: [] }));
      return events!.some(
        ({ activityTaskScheduledEventAttributes: one }) =>
          one?.activityType?.name === 'recordStuckCompensation',
      );
    });
    assert.deepEqual(await ledgersOf(stack, orderId), ['charge', 'reserve', 'release']);
    await retry('payment');
    await ended(stack, orderId);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
  });

  it('rebuilds a lost row from a closed history, which shows only that the refund was due', async () => {
    const [stack, { resolvedRelease }] = current();
    await stack.ordersPool.query(
      `with record as (delete from claims where resource_id = $1) delete from orders where order_id = $1`,
      [resolvedRelease.orderId],
    );

    assert.equal((await resend(stack, resolvedRelease, 'wait=60')).status, 422);

    assert.deepEqual(await summaryOf(stack, resolvedRelease), {
      reason: 'resolved-by-operator',
      compensations: ['done', 'resolved'],
      actions: ['resolve'],
    });
  });

  it('terminates the run that a reset brings back, and keeps its order confirmed', async () => {
    const [stack, { confirmed }] = current();
    const { orderId, sagaId } = confirmed;
    const handle = stack.temporal.workflow.getHandle(sagaId);

    await resetToStart(stack.temporal, sagaId);

    await until(async () => (await handle.describe()).status.name === 'TERMINATED');
    assert.equal((await resend(stack, confirmed, 'wait=60')).status, 201);
    assert.deepEqual(await ledgersOf(stack, orderId), ['charge', 'reserve']);
    assert.deepEqual(await stack.payment.calls(orderId), []);
  });
}

/** The reconciler checks a stuck order only once a minute by itself. */
const untilEnded = (stack: RunningStack, { orderId }: Placed): Promise<void> =>
  until(async () => {
    await stack.ordersPool.query('update orders set checked_at = null where order_id = $1', [
      orderId,
    ]);
    return (await stack.get(`/orders/${orderId}`)).json['status'] === 'cancelled';
  });

async function summaryOf(stack: RunningStack, { orderId }: Placed) {
  const { reason, steps } = (await stack.get(`/orders/${orderId}`)).json as OrderDocument;
  return {
    reason,
    compensations: steps.map(({ compensationState }) => compensationState),
    actions: steps.flatMap(({ interventions = [] }) => interventions.map(({ action }) => action)),
  };
}
