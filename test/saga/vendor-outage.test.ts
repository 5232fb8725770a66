import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { activityInfo } from '@temporalio/activity';
import { NativeConnection, Worker } from '@temporalio/worker';
import { remoteStep } from '../../src/saga/participant/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { soldOut, startTourRig } from '../support/tour-rig.ts';
import type { TourRig } from '../support/tour-rig.ts';
import type { TourActivities } from '../support/tour-workflows.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { until } from '../support/until.ts';

describe('a vendor’s outage', () => {
  let rig: TourRig;
  let connection: NativeConnection;
  before(async () => {
    rig = await startTourRig();
    connection = await NativeConnection.connect(await sharedTemporal());
  });
  after(() => Promise.all([rig.stop(), connection.close()]));

  async function start(own: Partial<Record<keyof TourActivities, object>>, guests: string[] = []) {
    const taskQueue = randomUUID();
    const tours = rig.bind({
      taskQueue,
      limits: { ...rig.tours.options.limits, attentionAfterSeconds: 2 },
    });
    const works = () => Promise.resolve({ ref: '' });
    const activities = { book: works, cancel: works, check: works, mail: works, ...own };
    const plugins = [sagaPlugin({ sagas: [tours], schedules: false })];
    const worker = await Worker.create({
      connection,
      taskQueue,
      activities,
      plugins,
      workflowBundle: await tripBundle(),
    });
    const request = { tenant: 'me', key: taskQueue, route: '/', body: {}, waitSeconds: 0 };
    const { id = '' } = await tours.submit(request, (id) => ({ id, guests }));
    return { worker, tours, id, view: async () => (await tours.read('me', id))! };
  }

  it('holds up earlier compensations for one item and one more call, and then finishes all items', async () => {
    /** The calls that the saga waits for. A stuck one has no deadline. */
    const awaited: string[] = [];
    const done = new Set<string>();
    const cancel = ({ stepKey }: { stepKey: string }) => {
      const [, name = ''] = stepKey.split(':');
      if (activityInfo().scheduleToCloseTimeoutMs > 0) awaited.push(name);
      if (name.startsWith('ticket') && !done.has('flight')) throw new Error('down');
      done.add(name);
    };
    const book = ({ key }: { key: string }) => (key.endsWith('#e') ? soldOut() : { ref: '' });
    const { worker, view } = await start({ book, cancel }, ['a', 'b', 'c', 'd', 'e']);

    await worker.runUntil(until(async () => (await view()).status === 'cancelled'));

    assert.deepEqual(
      awaited.filter((name) => name !== 'ticket#d'),
      ['ticket#c', 'hotel', 'flight'],
    );
    assert.equal(done.size, 6);
  });

  it('ends with an operator’s retry of a remote step after the commit', async () => {
    let calls = 0;
    const { run: mail } = remoteStep(rig.pool, {
      run: () => ((calls += 1) === 1 ? soldOut() : Promise.resolve('sent')),
      compensate: () => Promise.resolve(),
    });
    const { worker, tours, id, view } = await start({ mail });
    const untilMail = (status: string) =>
      until(async () => (await view()).afterCommit?.status === status);

    await worker.runUntil(async () => {
      await untilMail('needs_attention');
      await tours.signalOperator({ tenant: 'me', id }, 'retry', { who: 'ada', why: 'topped up' });
      await untilMail('confirmed');
    });

    assert.equal(calls, 2);
  });
});
