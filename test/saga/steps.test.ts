import assert from 'node:assert/strict';
import { ApplicationFailure } from '@temporalio/common';
import { once } from 'node:events';
import { expectBug } from '../support/bugs.ts';
import { replay } from '../support/replay.ts';
import { resetToStart } from '../support/reset.ts';
import { gate, soldOut, startTourRig } from '../support/tour-rig.ts';
import type { TourRig } from '../support/tour-rig.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { reject } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';

const compensations = (calls: readonly string[]) =>
  calls.filter((call) => call.startsWith('comp:')).map((call) => call.slice('comp:'.length));

describe('a saga’s steps', () => {
  let rig: TourRig;
  before(async () => (rig = await startTourRig()));
  after(() => rig.stop());

  it('run in parallel, and all settle before the first compensation', async () => {
    const flight = gate();
    const tour = await rig.start({ flight: flight.pass, hotel: soldOut });
    await tour.untilCalled('flight');
    await until(async () => {
      const { steps } = await tour.handle.query<{ steps: { state: string }[] }>('sagaProgress');
      return steps[1]?.state === 'refused';
    });
    assert.deepEqual(tour.calls.toSorted(), ['flight', 'hotel']);

    flight.open();

    assert.equal((await tour.response()).reason, 'no-hotel');
    assert.deepEqual(compensations(tour.calls), ['hotel', 'flight']);
  });

  it('run in parallel after a local one, and a rejected one still compensates its sibling', async () => {
    const stay = await rig.start({ room: soldOut }, {}, true);

    assert.equal((await stay.response()).reason, 'no-room');
    assert.deepEqual(compensations(stay.calls), ['room', 'visa']);
    await stay.handle.result();
    await replay(await tripBundle(), await stay.handle.fetchHistory());
  });

  it('give the reason of the first declared failure, and compensate a rejection only if asked', async () => {
    const flight = gate();
    const tour = await rig.start({
      flight: () => flight.pass().then(soldOut),
      hotel: () => soldOut().finally(flight.open),
    });

    assert.equal((await tour.response()).reason, 'no-flight');
    assert.deepEqual(compensations(tour.calls), ['hotel']);
  });

  it('have a key and a compensation per item', async () => {
    const tour = await rig.start({ 'ticket#b%23': soldOut }, { guests: ['Zoë', 'b#', 'c'] });

    assert.equal((await tour.response()).reason, 'no-ticket');
    assert.deepEqual(compensations(tour.calls), ['ticket#c', 'ticket#Zo%C3%AB', 'hotel', 'flight']);
  });

  it('are all compensated by a repair, which keeps their details', async () => {
    const tour = await rig.start({}, { guests: ['a'], twist: 'pauses' });
    await until(
      async () => (await tour.view()).steps.filter(({ details }) => details).length === 2,
    );

    await tour.handle.terminate();
    await rig.reconcile();

    assert.equal((await tour.response()).reason, 'cancelled');
    assert.deepEqual(compensations(tour.calls), ['car', 'ticket#a', 'hotel', 'flight']);
    assert.deepEqual((await tour.view()).steps[0]?.details, { ref: 'ref-flight' });
  });

  it('survive an error whose text has half of a surrogate pair', async () => {
    const half = '😀'.slice(0, 1);
    const errors = [new Error(half), ApplicationFailure.create({ cause: new Error(half) })];
    const tour = await rig.start({
      flight: () => errors.length > 0 && Promise.reject(errors.pop()!),
    });

    assert.equal((await tour.response()).status, 201);
  });

  it('end with the saga’s own reason', async () => {
    const tour = await rig.start({}, { twist: 'rejects' });

    assert.equal((await tour.response()).reason, 'over-budget');
    assert.deepEqual(compensations(tour.calls), ['car', 'hotel', 'flight']);
  });

  it('stay sequential in a saga that began before they were made parallel', async () => {
    const tour = await rig.start({}, { twist: 'is sequential' });
    await tour.handle.result();
    const history = await tour.handle.fetchHistory();
    const [payload] = history.events![0]!.workflowExecutionStartedEventAttributes!.input!.payloads!;
    payload!.data = Buffer.from(
      Buffer.from(payload!.data!).toString().replace('is sequential', ''),
    );

    await assert.doesNotReject(replay(await tripBundle(), history));
  });

  describe('that are optional', () => {
    const car = async (tour: Awaited<ReturnType<TourRig['start']>>) => {
      const { state, compensationState } = (await tour.view()).steps.find(
        ({ name }) => name === 'car',
      )!;
      return [state, compensationState];
    };

    it('are left out after a rejection', async () => {
      const tour = await rig.start({ car: soldOut });

      const { status, result } = await tour.response();

      assert.deepEqual([status, result?.car, compensations(tour.calls)], [201, undefined, []]);
      assert.deepEqual(await car(tour), ['refused', 'none']);
    });

    it('are compensated before the commit after their own timeout', async () => {
      const tour = await rig.start({
        car: (signal) => once(signal!, 'abort').then(() => reject()),
      });

      const { status, result } = await tour.response();

      assert.deepEqual([status, result?.car, compensations(tour.calls)], [201, undefined, ['car']]);
      assert.deepEqual(await car(tour), ['unknown', 'done']);
    });

    it('decide nothing by their compensation while the saga waits', async () => {
      const tour = await rig.start({ car: () => reject() }, { needsApproval: true });
      await until(async () => (await rig.tours.waitingRow('me', tour.id)) !== undefined);

      await rig.tours.storeHistoryFacts((await rig.tours.options.store.read('me', tour.id))!);

      assert.equal((await tour.view()).status, 'processing');
      await rig.tours.cancel('me', tour.id);
      await tour.handle.result();
      assert.deepEqual(compensations(tour.calls), ['car', 'hotel', 'flight']);
    });

    it('cancel the saga if their compensation fails', async () => {
      const tour = await rig.start({ car: () => reject(), 'comp:car': () => reject() });

      await until(async () => (await tour.view()).status === 'needs_attention');

      assert.equal((await tour.view()).reason, 'car-unavailable');
      await tour.untilCalled('comp:flight');
    });

    for (const [isRejectedAgain, status] of [
      [true, 201],
      [false, 422],
    ] as const) {
      it(`leave no fallback booked after a reset: ${status}`, async () => {
        let nth = 0;
        const taxi = gate();
        const script = {
          car: () => ((nth += 1) === 1 || isRejectedAgain) && soldOut(),
          taxi: taxi.pass,
        };
        const tour = await rig.start(script, { twist: 'has a fallback' });
        await tour.untilCalled('taxi');

        await resetToStart(rig.client, tour.handle.workflowId);
        taxi.open();

        assert.equal((await tour.response()).status, status);
        assert.equal(tour.calls.includes('comp:taxi'), !isRejectedAgain);
      });
    }

    it('cancel a reset saga in which they had another result', async () => {
      let nth = 0;
      const undo = gate();
      const tour = await rig.start({
        car: () => (nth += 1) === 1 && reject(),
        'comp:car': undo.pass,
      });
      await tour.untilCalled('comp:car');

      await resetToStart(rig.client, tour.handle.workflowId);
      await until(async () => (await tour.view()).status !== 'processing');
      undo.open();

      assert.equal((await tour.response()).status, 422);
    });
  });

  for (const [body, error] of [
    [{ guests: ['Mallory'] }, /`response` of bookTour threw: no such guest/],
    [{ twist: 'commits too much' }, /result of bookTour has \d+ bytes, and the limit is 262144/],
  ] as const) {
    it(`show why they cannot commit, and can still be cancelled: ${error.source}`, async () => {
      expectBug(error);
      const tour = await rig.start({}, body);
      await until(async () => (await rig.reconcile().then(tour.view)).workflowError !== undefined);
      assert.match((await tour.view()).workflowError ?? '', error);

      await rig.tours.cancel('me', tour.id);
      // The reconciler would terminate a workflow whose task fails, after 15 seconds.
      if ('twist' in body) await tour.handle.terminate();

      assert.equal((await tour.response()).status, 422);
      assert.ok(tour.calls.includes('comp:flight'));
    });
  }

  it('show why their workflow is wedged, until it is repaired', async () => {
    expectBug(/after it had caught the failure/);
    const tour = await rig.start({ flight: soldOut }, { twist: 'catches' });
    const listed = async () =>
      (await rig.tours.needingAttention()).find(({ id }) => id === tour.id);

    await until(async () => (await rig.reconcile().then(listed)) !== undefined);

    const { status, workflowError = '' } = (await listed())!;
    assert.equal(status, 'processing');
    assert.match(workflowError, /caught the failure of the step "flight".*`optional: true`/);
    await tour.handle.terminate();
    await rig.reconcile();
    await tour.response();
    assert.deepEqual([await listed(), (await tour.view()).workflowError], [undefined, undefined]);
  });
});
