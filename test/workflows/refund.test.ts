import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Refunds } from '../../src/orders/bind-refunds.ts';
import { digestOf } from '../../src/saga/internal/index.ts';
import { DONE, endOf, eventsOf, startOrderRuns } from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';
import { anInput, boundRefunds } from '../support/orders.ts';
import { resetToStart } from '../support/reset.ts';
import { until } from '../support/until.ts';
import { countOf, operationsOf } from '../support/world.ts';
import type { Call, Scenario } from '../support/world.ts';

const ADA = { step: 'refund', who: 'ada', why: 'refunded by hand' };

describe('the workflow of a refund', () => {
  let runs: OrderRuns;
  let refunds: Refunds;

  before(async () => {
    runs = await startOrderRuns();
    refunds = boundRefunds(runs.world.pool, runs.client, runs.taskQueue);
  });
  after(() => runs.stop());

  async function start(scenario: Partial<Scenario>, restock = false) {
    const order = anInput();
    const seen = await runs.world.prepare(order, { ...DONE, decided: 'keep', ...scenario });
    const key = randomUUID();
    const request = { tenant: 'demo', scope: 'test', key, workflowId: `refund-${key}` };
    const result = await refunds.start(
      { ...request, keyDigest: digestOf(key), requestHash: digestOf(key) },
      (refundId) => ({ refundId, orderId: order.id, amountMinor: 300, currency: 'JPY', restock }),
    );
    const ref = { tenant: 'demo', id: 'resourceId' in result ? result.resourceId : '' };
    const row = async () => (await refunds.options.store.read(ref.tenant, ref.id))!;
    const untilStatus = (status: string) => until(async () => (await row()).status === status);
    return { seen, ref, row, untilStatus, handle: runs.handleOf(request.workflowId) };
  }

  it('refunds, then restocks', async () => {
    const { handle, seen, ref } = await start({ refund: 'done-later' }, true);

    assert.equal(await endOf(handle), 'confirmed');
    assert.deepEqual(
      seen.calls.map(({ key }) => key).filter(Boolean),
      ['refund', 'refund', 'restock'].map((step) => `${ref.id}:${step}`),
    );
  });

  it('ends at the provider’s rejection, and restocks nothing', async () => {
    const { handle, seen, row } = await start({ refund: 'refused-later' }, true);

    assert.deepEqual(
      [await endOf(handle), operationsOf(seen)],
      ['refund-failed', 'partial refund save'],
    );
    assert.deepEqual(
      (await row()).steps?.map(({ state }) => state),
      ['refused', 'pending'],
    );
  });

  for (const [does, calls] of [
    ['down', 25],
    ['pending', 4],
  ] as const) {
    it(`finishes without an operator after ${calls} calls that were ${does}`, async () => {
      const { handle, seen } = await start({
        instead: ({ nth }) => (nth <= calls ? does : undefined),
      });

      assert.deepEqual(
        [await endOf(handle), countOf(seen, 'partial refund')],
        ['confirmed', calls + 1],
      );
      // The retries take longer than the 900 s after which an operator is needed.
      assert.equal(countOf(seen, 'attention'), does === 'down' ? 1 : 0);
    });
  }

  it('calls again when an operator retries it, and ignores a cancel', async () => {
    const instead = ({ nth }: Call) => (nth === 1 ? 'never' : undefined);
    const { handle, ref, row, untilStatus } = await start({ instead });
    await untilStatus('needs_attention');
    assert.deepEqual(
      [(await row()).decision, (await row()).steps?.[0]?.lastError],
      [null, 'never'],
    );

    await handle.cancel();
    await assert.rejects(refunds.cancel(ref.tenant, ref.id), /forward-only/);
    assert.equal(await refunds.signalOperator(ref, 'retry', ADA), true);

    assert.equal(await endOf(handle), 'confirmed');
    const { state, interventions } = (await row()).steps![0]!;
    assert.deepEqual([state, interventions?.map(({ action }) => action)], ['done', ['retry']]);
  });

  it('makes no call after an operator has resolved it, also after a reset', async () => {
    const { handle, seen, ref, row, untilStatus } = await start({ instead: () => 'never' });
    await untilStatus('needs_attention');

    await refunds.signalOperator(ref, 'resolve', ADA);
    assert.equal(await endOf(handle), 'confirmed');
    await resetToStart(runs.client, handle.workflowId);

    assert.equal(await endOf(handle), 'confirmed');
    assert.deepEqual(
      [(await row()).steps?.[0]?.state, countOf(seen, 'partial refund')],
      ['resolved', 1],
    );
  });

  it('shows that a stuck call is pending once the service has accepted it', async () => {
    let isPending = true;
    const instead = ({ nth }: Call) => (nth === 1 ? 'never' : isPending ? 'pending' : undefined);
    const { handle, ref, row, untilStatus } = await start({ instead });
    await untilStatus('needs_attention');

    await refunds.signalOperator(ref, 'retry', ADA);

    await until(async () => (await row()).steps![0]!.lastError !== 'never');
    assert.match((await row()).steps![0]!.lastError!, /still pending/);
    isPending = false;
    assert.equal(await endOf(handle), 'confirmed');
  });

  it('wakes a run that may still wait for the step that an operator has acted on', async () => {
    const { handle, ref, untilStatus } = await start({ instead: () => 'never' });
    await untilStatus('needs_attention');

    await refunds.signalOperator(ref, 'retry', ADA);

    const signals = async () =>
      (await eventsOf(handle)).flatMap(
        (event) => event.workflowExecutionSignaledEventAttributes?.signalName ?? [],
      );
    // A signal that arrives during a workflow task enters the history only after that task.
    await until(async () => (await signals()).length >= 2);
    assert.deepEqual(await signals(), ['retryUndo', 'wake']);
  });

  it('stays rejected after a reset', async () => {
    const { handle, seen } = await start({ refund: 'refused' });
    await endOf(handle);

    await resetToStart(runs.client, handle.workflowId);

    assert.deepEqual([await endOf(handle), countOf(seen, 'partial refund')], ['refund-failed', 1]);
  });

  it('is repaired with the same key after a terminate', async () => {
    const instead = ({ nth }: Call) => (nth === 1 ? 'never' : undefined);
    const { handle, seen, ref, row, untilStatus } = await start({ instead });
    await untilStatus('needs_attention');

    await handle.terminate();
    assert.equal(await refunds.recover(await row()), 'repairing');

    await untilStatus('confirmed');
    assert.deepEqual(
      seen.calls.map(({ key }) => key).filter(Boolean),
      Array<string>(2).fill(`${ref.id}:refund`),
    );
  });
});
