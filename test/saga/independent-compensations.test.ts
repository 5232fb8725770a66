import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import type { Connection, WorkflowHandle } from '@temporalio/client';
import { repairWorkflowId } from '../../src/saga/common/index.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { timeSkippingConnection } from '../support/time-skipping.ts';
import { gate, soldOut, startTourRig } from '../support/tour-rig.ts';
import type { Script, TourRig } from '../support/tour-rig.ts';
import { independentTourSaga, tourSaga } from '../support/tour-workflows.ts';
import { reject } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';

describe('the order of a saga’s compensations', () => {
  let rig: TourRig;
  let connection: Connection;
  before(async () => {
    rig = await startTourRig();
    connection = await timeSkippingConnection((await sharedTemporal()).address);
  });
  after(() => Promise.all([rig.stop(), connection.close()]));

  /** Skips time, so the limits are the default ones. The tour fails at its last guest's ticket. */
  function cancelledTour(saga: typeof tourSaga, script: Script, guests: string[] = []) {
    const tours = rig.bind({ client: new Client({ connection }) }, saga);
    const body = { guests: [...guests, 'last'] };
    return rig.start({ ...script, 'ticket#last': soldOut }, body, false, tours);
  }

  /** These compensations fail until the flight is cancelled. */
  function downUntilFlight(...steps: string[]): Script {
    let isDown = true;
    const call = () => (isDown ? Promise.reject(new Error('down')) : undefined);
    return {
      ...Object.fromEntries(steps.map((step) => [`comp:${step}`, call])),
      'comp:flight': () => (isDown = false),
    };
  }

  /** Each compensation with the second at which it began, on the workflow's own clock. */
  async function beginnings(handle: WorkflowHandle): Promise<Map<string, number>> {
    await handle.result();
    const begun = new Map<string, number>();
    for (const event of (await handle.fetchHistory()).events!) {
      const [, step] =
        event.activityTaskScheduledEventAttributes?.activityId?.split(':comp:') ?? [];
      if (step !== undefined && !begun.has(step)) begun.set(step, Number(event.eventTime?.seconds));
    }
    return begun;
  }

  async function headStartsMs(handle: WorkflowHandle): Promise<number[]> {
    return (await handle.fetchHistory()).events!.flatMap(({ timerStartedEventAttributes }) => {
      const { seconds, nanos } = timerStartedEventAttributes?.startToFireTimeout ?? {};
      return timerStartedEventAttributes ? [Number(seconds) * 1_000 + Number(nanos) / 1e6] : [];
    });
  }

  const wasStuck = async (handle: WorkflowHandle) =>
    (await handle.fetchHistory()).events!.some(
      (event) =>
        event.activityTaskScheduledEventAttributes?.activityType?.name ===
        'recordStuckCompensation',
    );

  it('is strict by default, so a service that is down holds up the next until it is stuck', async () => {
    const { handle } = await cancelledTour(tourSaga, downUntilFlight('hotel'));

    const begun = await beginnings(handle);

    assert.ok(begun.get('flight')! - begun.get('hotel')! > 800);
    assert.equal(await wasStuck(handle), true);
  });

  it('lets an independent one begin while the one before it still fails', async () => {
    const { handle, view } = await cancelledTour(independentTourSaga, downUntilFlight('hotel'));

    assert.deepEqual([...(await beginnings(handle)).keys()], ['hotel', 'flight']);
    assert.deepEqual(await headStartsMs(handle), [15_000]);
    assert.equal(await wasStuck(handle), false);
    const { status, steps } = await view();
    assert.equal(status, 'cancelled');
    assert.deepEqual(
      steps.slice(0, 2).map((step) => step.compensationState),
      ['done', 'done'],
    );
  });

  it('gives each item a head start of at least a second', async () => {
    const guests = Array.from({ length: 20 }, (_, index) => `g${index}`);
    const tickets = guests.map((guest) => `ticket#${guest}`);
    const { handle } = await cancelledTour(
      independentTourSaga,
      downUntilFlight(...tickets),
      guests,
    );

    const begun = await beginnings(handle);

    assert.deepEqual([...begun.keys()], [...tickets.toReversed(), 'hotel', 'flight']);
    assert.deepEqual(await headStartsMs(handle), Array<number>(21).fill(1_000));
    assert.equal(await wasStuck(handle), false);
  });

  it('leaves a rejected one to an operator, and ends only after the resolve', async () => {
    const tours = rig.bind({}, independentTourSaga);
    const script = { hotel: soldOut, 'comp:hotel': () => reject() };
    const { id, view, untilCalled, response } = await rig.start(script, {}, false, tours);
    await untilCalled('comp:flight');
    await until(async () => (await view()).status === 'needs_attention');

    await tours.signalOperator({ tenant: 'me', id }, 'resolve', { who: 'ada', why: 'by phone' });

    assert.equal((await response()).reason, 'resolved-by-operator');
  });

  it('follows today’s declaration in the repair of a saga that began in strict order', async () => {
    const hotel = gate();
    const script = { hotel: hotel.pass, ...downUntilFlight('hotel') };
    const { id, handle, untilCalled, view } = await rig.start(script);
    await untilCalled('hotel');
    await handle.terminate();
    hotel.open();

    await rig.bind({ client: new Client({ connection }) }, independentTourSaga).cancel('me', id);

    await until(async () => (await view()).status === 'cancelled');
    assert.equal(await wasStuck(rig.client.workflow.getHandle(repairWorkflowId(id))), false);
  });
});
