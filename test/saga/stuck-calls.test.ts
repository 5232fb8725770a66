import assert from 'node:assert/strict';
import { reconcileOnce } from '../../src/saga/client/index.ts';
import { isIdle, lookUp } from '../../src/saga/client/temporal/runs.ts';
import type { SagaProgress } from '../../src/saga/common/index.ts';
import { resetTo, resetToStart } from '../support/reset.ts';
import { actionsOn, fail, reject, rejectFlight, startTripRig } from '../support/trip-rig.ts';
import type { TripRig } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';

describe('a stuck call of a library saga', () => {
  let rig: TripRig;

  before(async () => {
    rig = await startTripRig();
  });
  after(() => rig.stop());

  /** A stuck trip whose retried call is held. */
  async function inFlight() {
    const trip = await rig.stuckAndHolding(2, 'flight');
    await trip.act('retry');
    await trip.untilHeld();
    return trip;
  }

  describe('that an operator resolves', () => {
    it('is known to have had no effect if every attempt was rejected', async () => {
      const trip = await rig.stuck();

      assert.equal(await trip.act('resolve'), true);

      const { compensationState, outcomeUnknown } = await trip.step();
      assert.deepEqual([compensationState, outcomeUnknown], ['resolved', undefined]);
      await trip.untilStatus('cancelled');
    });

    it('has an unknown outcome if an attempt had no response, and shows the last error', async () => {
      const trip = await rig.stuck((nth) =>
        nth < 2 ? fail('returned 503') : reject('returned 422'),
      );
      assert.equal((await trip.step()).compensationLastError, 'returned 422');

      await trip.act('resolve');

      assert.equal((await trip.step()).outcomeUnknown, true);
    });

    it('is stored while Temporal is down, and delivered by the reconciler', async () => {
      const trip = await rig.stuck();

      assert.equal(await trip.act('resolve', 'by phone', rig.withoutTemporal()), true);

      const { compensationState, outcomeUnknown } = await trip.step();
      assert.deepEqual([compensationState, outcomeUnknown], ['resolved', true]);
      await trip.recover();
      await trip.handle.result();
      assert.deepEqual(
        [(await trip.view()).reason, trip.calls],
        ['resolved-by-operator', ['flight']],
      );
    });

    for (const [how, state, reason] of [
      [() => Promise.resolve(), 'done', 'hotel-full'],
      [reject, 'resolved', 'resolved-by-operator'],
    ] as const) {
      it(`waits for a terminated run's call, and is then ${state}`, async () => {
        const trip = await inFlight();
        await trip.handle.terminate();
        await trip.recover();
        await until(() => trip.calls.filter((what) => what === 'flight').length === 3);

        assert.equal(await trip.act('resolve'), true);
        assert.equal((await trip.step()).compensationState, 'stuck');
        trip.end(how());

        await trip.repair.result();
        const { compensationState, compensationLastError } = await trip.step();
        assert.deepEqual([compensationState, (await trip.view()).reason], [state, reason]);
        assert.equal(compensationLastError, state === 'done' ? undefined : 'rejected');
      });
    }

    it('has an unknown outcome once a lease expires, and yields to a late success', async () => {
      const trip = await inFlight();
      await trip.act('resolve');
      await rig.pool.query(
        `update saga_calls set leases = (select jsonb_object_agg(key, '[1, 2]'::jsonb) from jsonb_each(leases))
         where saga_id = $1`,
        [trip.id],
      );

      await trip.recover();
      const expired = await trip.step();
      trip.end(Promise.resolve());
      await trip.handle.result();

      assert.deepEqual([expired.compensationState, expired.outcomeUnknown], ['resolved', true]);
      assert.match(expired.compensationLastError!, /outcome is unknown/);
      const late = await trip.step();
      assert.deepEqual([late.compensationState, late.outcomeUnknown], ['done', undefined]);
    });

    it('takes only a repeat of that resolve afterwards', async () => {
      const trip = await inFlight();

      const accepted = [
        await trip.act('resolve'),
        await trip.act('resolve'),
        await trip.act('resolve', 'by letter'),
        await trip.act('retry'),
      ];
      trip.end(reject());
      await trip.handle.result();

      assert.deepEqual(accepted, [true, true, false, false]);
      assert.deepEqual(actionsOn(await trip.step()), ['retry', 'resolve']);
    });
  });

  it('is settled for a second run that waits, when the first run ends the saga', async () => {
    let isFixed = false;
    const trip = await rig.stuck((nth, what) =>
      isFixed ? Promise.resolve() : rejectFlight(nth, what),
    );
    await trip.handle.terminate();
    await trip.recover();
    await resetToStart(rig.client, trip.workflowId);
    for (const run of [trip.handle, trip.repair]) {
      await until(
        async () => (await run.query<SagaProgress>('sagaProgress')).status === 'needs_attention',
      );
      await until(async () => (await run.describe()).raw.pendingActivities?.length === 0);
    }
    isFixed = true;

    await trip.repair.signal('retryUndo', { step: 'flight', who: 'ada', why: 'fixed' });

    const outcome = { answerVersion: 1, status: 'cancelled', reason: 'hotel-full' };
    assert.deepEqual(await trip.handle.result(), outcome);
  });

  describe('that a reset takes a run back to', () => {
    /** The run must wait for nothing but an operator before the action, so that the reset can return to that state. */
    async function actWhenIdle(
      trip: Awaited<ReturnType<TripRig['stuck']>>,
      act: () => Promise<unknown>,
    ) {
      await until(async () => {
        const run = await lookUp(rig.client, trip.workflowId);
        return run.kind === 'running' && isIdle(run);
      });
      const { historyLength } = await trip.handle.describe();
      await act();
      const lastIdle = (points: readonly number[]) =>
        points.findLast((one) => one <= historyLength);
      return () => resetTo(rig.client, trip.workflowId, lastIdle, { dropsSignals: true });
    }

    const isOpen = ({ workflowId }: { workflowId: string }) =>
      `WorkflowId = '${workflowId}' and ExecutionStatus = 'Running'`;

    it('does not keep the workflow of an ended saga open', async () => {
      const trip = await rig.stuck();
      const reset = await actWhenIdle(trip, () => trip.act('resolve'));
      const outcome: unknown = await trip.handle.result();
      await reset();

      // A saga that has just ended is listed as open only because visibility lags, so it costs no lookup.
      await until(async () => (await rig.client.workflow.count(isOpen(trip))).count === 1);
      const round = await reconcileOnce([rig.trips], { untouchedSeconds: 3_600 });
      assert.equal(round['released'], undefined);
      await until(async () => (await rig.reconcile())['released'] === 1);

      assert.deepEqual([await trip.handle.result(), trip.calls], [outcome, ['flight']]);
      assert.deepEqual(actionsOn(await trip.step()), ['resolve']);
    });

    it('does not hold up the saga if a retry has settled it', async () => {
      const trip = await rig.stuck((nth) => (nth === 1 ? reject() : Promise.resolve()), {
        isHotelBroken: true,
      });
      await until(async () => (await trip.step()).compensationState === 'stuck');
      const reset = await actWhenIdle(trip, () => trip.act('retry'));
      await until(async () => (await trip.step()).compensationState === 'done');
      await reset();
      await trip.handle.signal('retryUndo', { step: 'hotel', who: 'ada', why: 'fixed' });

      await until(async () => (await trip.recover()) === 'ended');

      assert.deepEqual(trip.calls, ['hotel', 'flight', 'flight', 'hotel']);
    });
  });

  it('keeps its details and its state through a repair', async () => {
    const trip = await rig.stuck();
    const before = await trip.view();

    await trip.handle.terminate();
    await trip.recover();
    await until(() => trip.calls.filter((what) => what === 'flight').length === 2);

    const gist = ({ steps }: typeof before) => steps.map(({ state, details }) => [state, details]);
    assert.deepEqual(gist(await trip.view()), gist(before));
    assert.deepEqual(before.steps[1]?.details, { town: 'Bern' });
    assert.equal((await trip.step()).compensationState, 'stuck');
  });

  it('stores a large input and large details no more often for each retry, and keeps every action', async () => {
    const trip = await rig.stuck(rejectFlight, { note: 'x'.repeat(200_000) });

    for (let nth = 2; nth <= 26; nth += 1) {
      await trip.act('retry');
      await until(() => trip.calls.length === nth);
    }
    await trip.handle.terminate();
    await trip.recover();
    await trip.act('resolve');
    await trip.repair.result();

    const { events } = await trip.handle.fetchHistory();
    const large = events!.filter((event) => JSON.stringify(event).length > 200_000);
    // The start, the rejection, the abort's result, and the first write's input and result.
    assert.ok(large.length <= 5, `${large.length} large events`);
    assert.equal((await trip.step()).interventions?.length, 26);
  });

  it('is the only one if its compensationInput throws, and makes no call', async () => {
    const trip = await rig.start(() => Promise.resolve(), {
      pauseMs: 86_400_000,
      isRoomLost: true,
    });
    await until(async () => (await trip.step()).state === 'done');

    await trip.handle.cancel();

    await until(async () => (await trip.step()).compensationState === 'done');
    const { compensationState, compensationLastError } = await trip.step('hotel');
    assert.deepEqual([compensationState, trip.calls], ['stuck', ['flight']]);
    assert.match(compensationLastError!, /compensationInput of the step "hotel" threw: no room/);
  });

  it('is listed and recovered beside a saga whose row cannot be decoded', async () => {
    const [broken, other] = [await rig.stuck(), await rig.stuck()];
    await other.handle.terminate();
    await rig.pool.query(`update saga_instances set input = '{' where id = $1`, [broken.id]);
    await rig.pool.query('update saga_instances set checked_at = null');

    const { failed, repairing } = await rig.reconcile();
    const listed = (await rig.trips.needingAttention()).map(({ id }) => id);

    assert.deepEqual([failed, repairing], [1, 1]);
    assert.ok(listed.includes(broken.id) && listed.includes(other.id));
  });
});
