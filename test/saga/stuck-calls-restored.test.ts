import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import { loseWorkflow } from '../support/background.ts';
import { resetToStart } from '../support/reset.ts';
import { actionsOn, reject, rejectFlight, startTripRig } from '../support/trip-rig.ts';
import type { TripRig } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';

describe('a stuck call of a library saga, after a restore of Postgres,', () => {
  let rig: TripRig;

  before(async () => {
    rig = await startTripRig();
  });
  after(() => rig.stop());

  /** Visibility lags, so one round may not see the workflow. */
  const reconcileUntil = (id: string, status: string) =>
    until(async () => {
      await rig.reconcile();
      return (await rig.trips.read('me', id))?.status === status;
    });

  it('is stuck again, with its actions and its error', async () => {
    const trip = await rig.stuck();
    await trip.act('retry');
    await until(() => trip.calls.length === 2);
    await trip.loseRows();

    await reconcileUntil(trip.id, 'needs_attention');

    const { compensationState, compensationLastError, interventions } = await trip.step();
    assert.deepEqual(
      [compensationState, compensationLastError, interventions?.length],
      ['stuck', 'rejected', 1],
    );
  });

  it('is stuck again if its row is from before the abort', async () => {
    const trip = await rig.stuck();
    await rig.pool.query(
      `update saga_instances set status = 'processing', decision = null, reason = null, steps = null where id = $1`,
      [trip.id],
    );

    await trip.recover();

    const { status, reason } = await trip.view();
    assert.deepEqual([status, reason], ['needs_attention', 'hotel-full']);
  });

  it('keeps a reason that no rejection explains', async () => {
    const trip = await rig.stuck(rejectFlight, { isHotelBroken: true });
    await trip.loseRows();

    await reconcileUntil(trip.id, 'needs_attention');

    assert.equal((await trip.view()).reason, 'hotel-unavailable');
  });

  it('has an unknown outcome if Temporal has no history to compare the row with', async () => {
    const trip = await rig.stuck();
    await loseWorkflow(rig.client, trip.workflowId);

    await trip.act('resolve');

    assert.equal((await trip.step()).outcomeUnknown, true);
    await trip.repair.result();
  });

  it('cannot be resolved if it has succeeded since the backup', async () => {
    const trip = await rig.stuck((nth) => (nth === 1 ? reject() : Promise.resolve()));
    const restore = await trip.backUp();
    await trip.act('retry');
    await trip.handle.result();
    await restore();

    assert.equal(await trip.act('resolve'), false);
    assert.equal((await trip.step()).compensationState, 'done');
  });

  it('is not made by a reset run if the repair had the resolve', async () => {
    let isFixed = false;
    const trip = await rig.stuck((nth, what) =>
      isFixed ? Promise.resolve() : rejectFlight(nth, what),
    );
    const restore = await trip.backUp();
    await trip.handle.terminate();
    await trip.recover();
    await until(() => trip.calls.length === 3);
    await trip.act('resolve');
    await trip.repair.result();
    await restore();
    isFixed = true;

    await resetToStart(rig.client, trip.workflowId);
    await trip.handle.result();

    assert.deepEqual(trip.calls.filter((what) => what === 'flight').length, 2);
    assert.equal((await trip.step()).compensationState, 'resolved');
  });

  it('is not made by a repair that was told of the resolve only when it aborted', async () => {
    const trip = await rig.stuckAndHolding(1, 'hotel');
    const restore = await trip.backUp();
    await trip.handle.terminate();
    await trip.act('resolve', 'by phone', rig.withoutTemporal());
    await trip.recover();
    await trip.untilHeld();
    await restore();

    trip.end(Promise.resolve());

    await until(async () => trip.calls.length > 2 || (await trip.view()).status === 'cancelled');
    assert.deepEqual(trip.calls, ['flight', 'hotel']);
    assert.equal((await trip.step()).compensationState, 'resolved');
  });

  it('keeps the resolve of a terminated saga whose repair no worker has run yet', async () => {
    const trip = await rig.stuck();
    const restore = await trip.backUp();
    await trip.handle.terminate();
    await trip.act('resolve', 'by phone', rig.bind({ taskQueue: 'without-workers' }));
    await until(async () => {
      const { events } = await trip.repair.fetchHistory();
      return events!.some((event) => event.workflowExecutionSignaledEventAttributes);
    });
    await trip.repair.terminate();
    await restore();

    await trip.recover();
    await trip.repair.result();

    assert.deepEqual(trip.calls, ['flight', 'hotel']);
    assert.equal((await trip.step()).compensationState, 'resolved');
  });

  it('keeps the resolve of a repair that started during an earlier read of the histories', async () => {
    const trip = await rig.stuck();
    const restore = await trip.backUp();
    const row = (await rig.trips.options.store.read('me', trip.id))!;
    const client = new Client({ connection: rig.client.connection });
    const reader = rig.bind({ client });
    const unattended = rig.bind({ taskQueue: 'without-workers' });
    await trip.handle.terminate();
    await unattended.recover(row);
    const first = await trip.repair.describe();
    await trip.repair.terminate();
    await unattended.recover(row);
    const query = `WorkflowId = '${first.workflowId}'`;
    await until(async () => (await client.workflow.count(query)).count === 2);
    // The reader describes the first repair, and then finds the second one in visibility.
    const getHandle = client.workflow.getHandle.bind(client.workflow);
    client.workflow.getHandle = (workflowId: string, runId?: string) => ({
      ...getHandle(workflowId, runId),
      ...(workflowId === first.workflowId && { describe: () => Promise.resolve(first) }),
    });
    await reader.storeHistoryFacts(row);
    client.workflow.getHandle = getHandle;
    await trip.act('resolve', 'by phone', unattended);
    await trip.repair.terminate();
    await restore();

    await reader.storeHistoryFacts(row);

    assert.deepEqual(actionsOn(await trip.step()), ['resolve']);
    await trip.recover();
    await trip.repair.result();
  });

  it('keeps an action of an earlier run, if a reset run finds every call settled', async () => {
    const trip = await rig.stuckAndHolding(2, 'flight');
    await resetToStart(rig.client, trip.workflowId);
    await trip.untilHeld();
    const restore = await trip.backUp();
    await trip.act('retry');
    await trip.handle.terminate();
    await restore();
    trip.end(Promise.resolve());
    await until(async () => (await trip.step()).compensationState === 'done');

    await resetToStart(rig.client, trip.workflowId, { dropsSignals: true });
    await trip.handle.result();

    assert.deepEqual(actionsOn(await trip.step()), ['retry']);
  });

  it('keeps an action that reached a reset run before its own call was stuck', async () => {
    const trip = await rig.stuckAndHolding(2, 'flight');
    await resetToStart(rig.client, trip.workflowId);
    await trip.untilHeld();
    const restore = await trip.backUp();
    await trip.act('retry');
    await restore();

    trip.end(Promise.resolve());
    await trip.handle.result();

    assert.deepEqual(actionsOn(await trip.step()), ['retry']);
  });

  it('is found through its repair, if its own workflow was deleted', async () => {
    const trip = await rig.stuck();
    await loseWorkflow(rig.client, trip.workflowId);
    await trip.recover();
    await trip.act('resolve');
    await trip.repair.result();
    await trip.loseRows();

    await reconcileUntil(trip.id, 'cancelled');

    const states = (await trip.view()).steps.map((step) => step.compensationState);
    assert.deepEqual(states, ['resolved', 'done']);
  });

  it('counts a resolve that its terminated workflow never handled, but no signal from before it was stuck', async () => {
    const command = { step: 'flight', who: 'ada', why: 'by phone' };
    const trip = await rig.start(async (nth, what) => {
      if (nth === 1 && what === 'flight')
        await trip.handle.signal('resolveUndo', { ...command, who: 'early' });
      if (nth !== 2) return rejectFlight(nth, what);
      await trip.handle.signal('resolveUndo', command);
      await trip.handle.terminate();
      return reject();
    });
    await trip.untilStatus('needs_attention');
    await trip.act('retry');
    await until(async () => (await trip.recover()) === 'repairing');

    await trip.repair.result();

    const { compensationState, interventions } = await trip.step();
    assert.deepEqual(
      [compensationState, interventions?.map(({ who, action }) => `${who} ${action}`)],
      ['resolved', ['ada retry', 'ada resolve']],
    );
    assert.equal(trip.calls.filter((what) => what === 'flight').length, 2);
  });
});
