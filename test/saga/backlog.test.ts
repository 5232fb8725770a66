import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { NativeConnection, Worker } from '@temporalio/worker';
import type { WorkerOptions } from '@temporalio/worker';
import { bindSaga, reconcileOnce } from '../../src/saga/client/index.ts';
import type { SagaOptions } from '../../src/saga/client/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { QUIET, startTripRig } from '../support/trip-rig.ts';
import type { TripRig } from '../support/trip-rig.ts';
import { visaSaga } from '../support/trip-workflows.ts';
import type { Trip } from '../support/trip-workflows.ts';
import { until } from '../support/until.ts';

describe('a backlog of sagas', () => {
  let rig: TripRig;
  let connection: NativeConnection;
  before(async () => {
    rig = await startTripRig();
    connection = await NativeConnection.connect(await sharedTemporal());
  });
  after(() => Promise.all([rig.stop(), connection.close()]));

  /** A task queue without a worker. `calls` has each call with its priority. */
  function openQueue(options: Partial<SagaOptions<Trip>> = {}, book?: (what: string) => void) {
    const taskQueue = randomUUID();
    const trips = rig.bind({ taskQueue, ...options });
    const calls: string[] = [];
    const served: string[] = [];
    const record = (what: string) =>
      calls.push(`${what} ${activityInfo().priority?.priorityKey || 'default'}`);
    const activities = {
      book: ({ id, what }: { id: string; what: string }) => {
        record(what);
        served.push(id);
        book?.(what);
        return { ticket: '' };
      },
      unbook: ({ what }: { what: string }) => void record(`cancel ${what}`),
    };

    async function submit(tenant = 'me', pauseMs?: number) {
      const request = { tenant, key: randomUUID(), route: '/', body: {}, waitSeconds: 0 };
      const { id = '' } = await trips.submit(request, (id) => ({
        id,
        ...(pauseMs && { pauseMs }),
      }));
      const view = async () => (await trips.read(tenant, id))!;
      const handle = rig.client.workflow.getHandle((await view()).workflowId);
      const timeouts = async () =>
        (await handle.fetchHistory()).events!.filter(
          (event) => event.activityTaskTimedOutEventAttributes,
        ).length;
      const status = async () => ((await handle.result()) as { status: string }).status;
      return { id, handle, timeouts, status };
    }

    async function work<T>(act: () => Promise<T>, more: Partial<WorkerOptions> = {}) {
      const worker = await Worker.create({
        connection,
        taskQueue,
        activities,
        workflowBundle: await tripBundle(),
        plugins: [sagaPlugin({ sagas: [trips], schedules: false })],
        // Every task replays its history.
        maxCachedWorkflows: 0,
        ...more,
      });
      return worker.runUntil(act);
    }

    /** Takes an activity's task like a worker that then dies. */
    const loseAttempt = () =>
      rig.client.withDeadline(Date.now() + 60_000, () =>
        rig.client.workflowService.pollActivityTaskQueue({
          namespace: 'default',
          taskQueue: { name: taskQueue },
        }),
      );

    return { trips, calls, served, submit, work, loseAttempt };
  }

  const NO_CALLS = { enableNonLocalActivities: false };

  const fullHotel = (what: string) => {
    if (what === 'hotel') throw ApplicationFailure.nonRetryable('full', 'NoRoom');
  };

  describe('priorities', () => {
    it('put later steps and compensations ahead of new sagas', async () => {
      const { submit, work, calls } = openQueue({}, fullHotel);

      await work((await submit()).status);

      assert.deepEqual(calls, ['flight default', 'hotel 2', 'cancel flight 2']);
    });

    for (const [form, prioritize] of [
      ['false', false],
      ['a function that returns false', () => Promise.resolve(false)],
    ] as const) {
      it(`stay as they are if the option is ${form}`, async () => {
        const { submit, work, calls } = openQueue({ prioritize }, fullHotel);
        const trip = await submit();

        await work(trip.status);

        assert.deepEqual(calls, ['flight default', 'hotel default', 'cancel flight default']);
        assert.ok(!(await trip.handle.describe()).priority?.fairnessKey);
      });
    }

    it('put a forward-only saga, such as a refund, ahead of new sagas', async () => {
      const { client, pool } = rig;
      const visas = bindSaga(visaSaga, { client, pool, taskQueue: randomUUID() });
      const request = { tenant: 'me', key: randomUUID(), route: '/', body: {}, waitSeconds: 0 };

      const { id = '' } = await visas.submit(request, (id) => ({ id }));

      const { workflowId } = (await visas.read('me', id))!;
      const { priority } = await client.workflow.getHandle(workflowId).describe();
      assert.equal(priority?.priorityKey, 2);
    });

    it('keep a call ahead through a short outage of its service', async () => {
      const { submit, work, calls } = openQueue({}, (what) => {
        if (what === 'hotel' && activityInfo().attempt <= 3) throw new Error('down');
      });

      await work((await submit()).status);

      assert.equal(calls.at(-1), 'hotel 2');
    });

    it('make a call that keeps failing take turns with new sagas', async () => {
      const limits = { ...rig.trips.options.limits, stepDeadlineMs: 30_000 };
      const { submit, work, calls } = openQueue({ limits }, (what) => {
        const { priority } = activityInfo();
        if (what === 'hotel' && priority?.priorityKey === 2) throw new Error('down');
      });

      assert.equal(await work((await submit()).status), 'confirmed');

      assert.deepEqual(calls.slice(1, 4), ['hotel 2', 'hotel 2', 'hotel 2']);
      assert.equal(calls.at(-1), 'hotel 3');
    });

    it('reject an option that is neither a boolean nor a function', () => {
      assert.throws(() => rig.bind({ prioritize: 'off' as never }), /prioritize must be .* "off"/);
    });
  });

  it('lets another tenant, however long its name, overtake a burst', async () => {
    const { submit, work, served } = openQueue();
    const burst = await Promise.all(Array.from({ length: 30 }, () => submit()));
    const other = await submit('ü'.repeat(50));
    const allEnded = () => Promise.all([...burst, other].map((trip) => trip.status()));

    await work(allEnded, { maxConcurrentWorkflowTaskExecutions: 2, maxCachedWorkflows: 50 });

    const place = [...new Set(served)].indexOf(other.id);
    assert.ok(place < 10, `${place} sagas came first`);
  });

  for (const isLevel5 of [true, false]) {
    describe(`a step’s deadline, ${isLevel5 ? 'with' : 'without'} the flag of orders,`, () => {
      const short = () => ({
        isLevel5,
        limits: { ...rig.trips.options.limits, stepTimeoutMs: 1_500, stepDeadlineMs: 3_000 },
      });

      it('starts over as often as it passes in the task queue', async () => {
        const { submit, work } = openQueue(short());
        const trip = await submit();

        await work(() => until(async () => (await trip.timeouts()) >= 2), NO_CALLS);

        assert.equal(await work(trip.status), 'confirmed');
      });

      it('starts over without priorities too', async () => {
        const { submit, work } = openQueue({ ...short(), prioritize: false });
        const trip = await submit();

        await work(() => until(async () => (await trip.timeouts()) >= 1), NO_CALLS);

        assert.equal(await work(trip.status), 'confirmed');
      });

      for (const [lost, expected] of [
        [1, 'confirmed'],
        // The library's last chance has time for a retry.
        [isLevel5 ? 2 : 3, 'cancelled'],
      ] as const) {
        it(`leaves a saga ${expected} if it cuts ${lost} of a step’s attempts short`, async () => {
          const { submit, work, loseAttempt } = openQueue(short());
          const trip = await submit();

          await work(async () => {
            for (let count = 0; count < lost; count += 1) await loseAttempt();
          }, NO_CALLS);

          assert.equal(await work(trip.status), expected);
        });
      }

      for (const [retry, expected] of [
        ['waits for a worker', 'confirmed'],
        ['hangs', 'cancelled'],
      ] as const) {
        it(`leaves a saga ${expected} if it passes while a retry ${retry}`, async () => {
          const limits = {
            ...rig.trips.options.limits,
            stepTimeoutMs: 4_500,
            stepDeadlineMs: 6_000,
          };
          const { submit, work, loseAttempt } = openQueue({ isLevel5, limits });
          const trip = await submit();

          await work(async () => {
            const { taskToken } = await loseAttempt();
            await rig.client.activity.fail(taskToken, new Error('down'));
            if (retry === 'hangs') await loseAttempt();
            await until(async () => (await trip.timeouts()) >= 1);
          }, NO_CALLS);

          assert.equal(await work(trip.status), expected);
        });
      }

      const afterLateStart = isLevel5 ? 'confirmed' : 'cancelled';
      it(`leaves a saga ${afterLateStart} if a late first attempt fails`, async () => {
        const limits = { ...rig.trips.options.limits, stepDeadlineMs: 20_000 };
        const { submit, work, calls } = openQueue({ isLevel5, limits }, () => {
          if (calls.length > 1) return;
          // As at the end of a deadline, no retry fits.
          const nextRetryDelay = isLevel5 ? 1 : limits.stepDeadlineMs;
          throw ApplicationFailure.create({ type: 'StepUnknown', nextRetryDelay });
        });
        const trip = await submit();
        const scheduled = async () =>
          (await trip.handle.fetchHistory()).events!.filter(
            (event) => event.activityTaskScheduledEventAttributes?.activityType?.name === 'book',
          );
        await work(
          () =>
            until(async () => {
              const [first] = await scheduled();
              return Date.now() / 1_000 - Number(first?.eventTime?.seconds) > 6.5;
            }),
          NO_CALLS,
        );

        assert.equal(await work(trip.status), afterLateStart);
        const ids = (await scheduled()).map(
          (event) => event.activityTaskScheduledEventAttributes!.activityId,
        );
        assert.equal(ids[0] === ids[1], isLevel5);
      });

      it('still ends a saga whose service keeps failing', async () => {
        const { submit, work } = openQueue(short(), () => {
          throw new Error('down');
        });

        assert.equal(await work((await submit()).status), 'cancelled');
      });
    });
  }

  describe('the reconciler', () => {
    it('checks only the sagas of a backlog that need it', async () => {
      const { submit, trips } = openQueue();
      const [terminated] = await Promise.all(Array.from({ length: 30 }, () => submit()));
      await terminated!.handle.terminate();
      const closed = `TaskQueue = '${trips.options.taskQueue}' and ExecutionStatus = 'Terminated'`;
      await until(async () => (await rig.client.workflow.count(closed)).count === 1);
      const checked: string[] = [];
      const recover: typeof trips.recover = (row, ...rest) => {
        checked.push(row.id);
        return trips.recover(row, ...rest);
      };

      const counts = await reconcileOnce([{ ...trips, recover }], QUIET);

      assert.deepEqual(counts, { running: 29, repairing: 1 });
      assert.deepEqual(checked, [terminated!.id]);
    });

    it('looks each run up once if there is no backlog', async () => {
      const { submit, trips, work } = openQueue();
      const handles = (
        await Promise.all(Array.from({ length: 20 }, () => submit('me', 600_000)))
      ).map(({ handle }) => handle);
      const isPaused = async (handle: (typeof handles)[number]) =>
        (await handle.fetchHistory()).events!.some((event) => event.timerStartedEventAttributes);
      await work(() => Promise.all(handles.map((handle) => until(() => isPaused(handle)))));
      const rows = (await trips.options.store.takeUntouched(0, 100)).filter((row) =>
        handles.some(({ workflowId }) => workflowId === row.workflowId),
      );
      assert.equal(rows.length, 20);
      const described = async (isSampled: boolean) => {
        const spy = mock.method(rig.client.workflowService, 'describeWorkflowExecution');
        const store = {
          ...trips.options.store,
          takeUntouched: () => Promise.resolve(isSampled ? rows : []),
        };
        await reconcileOnce([{ ...trips, options: { ...trips.options, store } }], QUIET);
        if (!isSampled) for (const row of rows) await trips.recover(row, true);
        spy.mock.restore();
        return spy.mock.callCount();
      };

      assert.equal(await described(true), await described(false));
    });

    it('goes on with other kinds of saga if one kind fails', async () => {
      const { submit, trips } = openQueue();
      const trip = await submit();
      await trip.handle.terminate();
      const takeUntouched = () => Promise.reject(new Error('no list'));
      const broken = rig.bind({ store: { ...trips.options.store, takeUntouched } });

      await assert.rejects(reconcileOnce([broken, trips], QUIET), /no list/);

      const repair = await rig.client.workflow.getHandle(`repair-${trip.id}`).describe();
      assert.equal(repair.priority?.priorityKey, 2);
    });
  });
});
