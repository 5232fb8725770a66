import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import { deleteWorkflow } from '../../hammer/workflows.js';
import { isIdle, lookUp } from '../../src/saga/client/engine.js';
import { TemporalTimeout } from '../../src/saga/client/index.js';
import type { SagaProgress, StepRecord } from '../../src/saga/common/index.js';
import { resetTo, resetToStart } from '../support/reset.js';
import { fail, reject, startTripRig } from '../support/trip-rig.js';
import type { TripRig, Unbook } from '../support/trip-rig.js';
import { until } from '../support/until.js';

const rejectFlight: Unbook = (_nth, what) => (what === 'flight' ? reject() : Promise.resolve());

const actionsOn = ({ interventions }: StepRecord) => interventions?.map(({ action }) => action);

describe('a stuck call of a library saga', () => {
  let rig: TripRig;

  before(async () => {
    rig = await startTripRig();
  });
  after(() => rig.stop());

  async function stuck(...[unbook = rejectFlight, ...rest]: Partial<Parameters<TripRig['start']>>) {
    const trip = await rig.start(unbook, ...rest);
    await trip.untilStatus('needs_attention');
    return trip;
  }

  type StuckTrip = Awaited<ReturnType<typeof stuck>>;

  /** A stuck trip in which one later call is held until `end` is called. */
  async function stuckAndHolding(heldNth: number, heldWhat: string) {
    let end: (how: Promise<void>) => void = () => undefined;
    const held = new Promise<void>((resolve) => (end = resolve));
    const trip = await stuck((nth, what) =>
      nth === heldNth && what === heldWhat ? held : rejectFlight(nth, what),
    );
    const untilHeld = () =>
      until(() => trip.calls.filter((what) => what === heldWhat).length === heldNth);
    return { ...trip, end, untilHeld };
  }

  /** A stuck trip whose retried call is held. */
  async function inFlight() {
    const trip = await stuckAndHolding(2, 'flight');
    await trip.act('retry');
    await trip.untilHeld();
    return trip;
  }

  /** Visibility lags, so one round may not see the workflow. */
  const reconcileUntil = (id: string, status: string) =>
    until(async () => {
      await rig.reconcile();
      return (await rig.trips.read('me', id))?.status === status;
    });

  const withoutTemporal = (isUpgraded: boolean) => {
    const connection = Object.create(rig.client.connection) as Client['connection'];
    connection.withDeadline = () => Promise.reject(new TemporalTimeout(0));
    return rig.bind({ client: new Client({ connection }), isUpgraded: () => isUpgraded });
  };

  describe('that an operator resolves', () => {
    it('is known to have had no effect if every attempt was rejected', async () => {
      const trip = await stuck();

      assert.equal(await trip.act('resolve'), true);

      const { compensationState, outcomeUnknown } = await trip.step();
      assert.deepEqual([compensationState, outcomeUnknown], ['resolved', undefined]);
      await trip.untilStatus('cancelled');
    });

    it('has an unknown outcome if an attempt had no response, and shows the last error', async () => {
      const trip = await stuck((nth) => (nth < 2 ? fail('returned 503') : reject('returned 422')));
      assert.equal((await trip.step()).compensationLastError, 'returned 422');

      await trip.act('resolve');

      assert.equal((await trip.step()).outcomeUnknown, true);
    });

    it('is stored while Temporal is down, and delivered by the reconciler', async () => {
      const trip = await stuck();

      assert.equal(await trip.act('resolve', 'by phone', withoutTemporal(true)), true);

      const { compensationState, outcomeUnknown } = await trip.step();
      assert.deepEqual([compensationState, outcomeUnknown], ['resolved', true]);
      await trip.recover();
      await trip.handle.result();
      assert.deepEqual(
        [(await trip.view()).reason, trip.calls],
        ['resolved-by-operator', ['flight']],
      );
    });

    it('is final only once the workflow confirms it, while older workers may run', async () => {
      const trip = await stuck();

      await trip.act('resolve', 'by phone', withoutTemporal(false));

      assert.equal((await trip.step()).compensationState, 'stuck');
      await trip.recover();
      await trip.handle.result();
      assert.equal((await trip.step()).compensationState, 'resolved');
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
    const trip = await stuck((nth, what) =>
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
    async function actWhenIdle(trip: StuckTrip, act: () => Promise<unknown>) {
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

    it('does not keep the workflow of an ended saga open', async () => {
      const trip = await stuck();
      const reset = await actWhenIdle(trip, () => trip.act('resolve'));
      const outcome: unknown = await trip.handle.result();
      await reset();

      await until(async () => (await rig.reconcile())['released'] === 1);

      assert.deepEqual([await trip.handle.result(), trip.calls], [outcome, ['flight']]);
      assert.deepEqual(actionsOn(await trip.step()), ['resolve']);
    });

    it('does not hold up the saga if a retry has settled it', async () => {
      const trip = await stuck((nth) => (nth === 1 ? reject() : Promise.resolve()), {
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
    const trip = await stuck();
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
    const trip = await stuck(rejectFlight, { note: 'x'.repeat(200_000) });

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

  describe('after a restore of Postgres', () => {
    it('is stuck again, with its actions and its error', async () => {
      const trip = await stuck();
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
      const trip = await stuck();
      await rig.pool.query(
        `update saga_instances set status = 'processing', decision = null, reason = null, steps = null where id = $1`,
        [trip.id],
      );

      await trip.recover();

      const { status, reason } = await trip.view();
      assert.deepEqual([status, reason], ['needs_attention', 'hotel-full']);
    });

    it('keeps a reason that no rejection explains', async () => {
      const trip = await stuck(rejectFlight, { isHotelBroken: true });
      await trip.loseRows();

      await reconcileUntil(trip.id, 'needs_attention');

      assert.equal((await trip.view()).reason, 'hotel-unavailable');
    });

    it('has an unknown outcome if Temporal has no history to compare the row with', async () => {
      const trip = await stuck();
      await deleteWorkflow(rig.client, trip.workflowId);
      await until(async () => (await lookUp(rig.client, trip.workflowId)).kind === 'unknown');

      await trip.act('resolve');

      assert.equal((await trip.step()).outcomeUnknown, true);
      await trip.repair.result();
    });

    it('cannot be resolved if it has succeeded since the backup', async () => {
      const trip = await stuck((nth) => (nth === 1 ? reject() : Promise.resolve()));
      const restore = await trip.backUp();
      await trip.act('retry');
      await trip.handle.result();
      await restore();

      assert.equal(await trip.act('resolve'), false);
      assert.equal((await trip.step()).compensationState, 'done');
    });

    it('is not made by a reset run if the repair had the resolve', async () => {
      let isFixed = false;
      const trip = await stuck((nth, what) =>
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
      const trip = await stuckAndHolding(1, 'hotel');
      const restore = await trip.backUp();
      await trip.handle.terminate();
      await trip.act('resolve', 'by phone', withoutTemporal(true));
      await trip.recover();
      await trip.untilHeld();
      await restore();

      trip.end(Promise.resolve());

      await until(async () => trip.calls.length > 2 || (await trip.view()).status === 'cancelled');
      assert.deepEqual(trip.calls, ['flight', 'hotel']);
      assert.equal((await trip.step()).compensationState, 'resolved');
    });

    it('keeps the resolve of a terminated saga whose repair no worker has run yet', async () => {
      const trip = await stuck();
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

    it('keeps an action of an earlier run, if a reset run finds every call settled', async () => {
      const trip = await stuckAndHolding(2, 'flight');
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
      const trip = await stuckAndHolding(2, 'flight');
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
      const trip = await stuck();
      await deleteWorkflow(rig.client, trip.workflowId);
      await until(async () => (await lookUp(rig.client, trip.workflowId)).kind === 'unknown');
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

  it('is listed and recovered beside a saga whose row cannot be decoded', async () => {
    const [broken, other] = [await stuck(), await stuck()];
    await other.handle.terminate();
    await rig.pool.query(`update saga_instances set input = '{' where id = $1`, [broken.id]);
    await rig.pool.query('update saga_instances set checked_at = null');

    const { failed, repairing } = await rig.reconcile();
    const listed = (await rig.trips.needingAttention()).map(({ id }) => id);

    assert.deepEqual([failed, repairing], [1, 1]);
    assert.ok(listed.includes(broken.id) && listed.includes(other.id));
  });
});
