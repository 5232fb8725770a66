import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ApplicationFailure } from '@temporalio/common';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import { createTestKit, failurePoints, SagaCheckError } from '../../src/saga/testing/index.ts';
import type { TestKit, TestKitOptions } from '../../src/saga/testing/index.ts';
import { expectBug } from '../support/bugs.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { createTimeSkippingEnvironment } from '../support/time-skipping-server.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { tripSaga } from '../support/trip-workflows.ts';
import type { Trip, TripActivities } from '../support/trip-workflows.ts';

type Mistake =
  'ignores its key' | 'no tombstone' | 'applies twice' | 'returns too little' | 'rejects';

/** Two services with a shared stock each. Only the hotel makes the mistake. */
function services(mistake?: Mistake) {
  const stock: Record<string, number> = { flight: 300, hotel: 300 };
  const keys = new Map<string, 'booked' | 'returned' | 'voided'>();
  const has = (what: string, one: Mistake) => what === 'hotel' && mistake === one;
  const activities: TripActivities = {
    book: ({ key, what }) => {
      const state = keys.get(key);
      if (state === undefined || (state === 'booked' && has(what, 'ignores its key'))) {
        keys.set(key, 'booked');
        stock[what]! -= 3;
      }
      return Promise.resolve({ ticket: key });
    },
    unbook: ({ stepKey, what }) => {
      if (has(what, 'rejects')) return Promise.reject(ApplicationFailure.nonRetryable('never'));
      const state = keys.get(stepKey);
      if (state === 'booked' || (state === 'returned' && has(what, 'applies twice'))) {
        keys.set(stepKey, 'returned');
        stock[what]! += has(what, 'returns too little') ? 1 : 3;
      } else if (state === undefined && !has(what, 'no tombstone')) keys.set(stepKey, 'voided');
      return Promise.resolve();
    },
  };
  return { activities, effects: { flight: () => stock['flight']!, hotel: () => stock['hotel']! } };
}

/** Services that keep bookings, which are measured per trip. */
function bookings(cancelsEveryHotel: boolean) {
  const live = new Set<string>();
  const activities: TripActivities = {
    book: ({ key }) => {
      live.add(key);
      return Promise.resolve({ ticket: key });
    },
    unbook: ({ stepKey, what }) => {
      const suffix = cancelsEveryHotel && what === 'hotel' ? ':hotel' : stepKey;
      for (const key of live) if (key.endsWith(suffix)) live.delete(key);
      return Promise.resolve();
    },
  };
  const count =
    (step: string) =>
    ({ id }: Trip) =>
      Number(live.has(`${id}:${step}`));
  return { activities, effects: { flight: count('flight'), hotel: count('hotel') } };
}

const pointNamed = (name: string) => failurePoints(tripSaga).find((one) => one.name === name)!;

describe('the test kit', () => {
  let environment: TestWorkflowEnvironment;
  let kit: TestKit | undefined;

  async function open(
    mistake?: Mistake,
    more: Partial<TestKitOptions<Trip, 'flight' | 'hotel'>> = {},
  ) {
    const workflowBundle = await tripBundle();
    const input = (id: string): Trip => ({ id });
    const options = { saga: tripSaga, environment, workflowBundle, input, ...services(mistake) };
    return (kit = await createTestKit({ ...options, ...more }));
  }

  afterEach(async () => {
    await kit?.close();
    kit = undefined;
  });

  describe('on the time-skipping server', () => {
    before(async function () {
      this.timeout(180_000); // downloads on a fresh machine
      environment = await createTimeSkippingEnvironment();
    });
    after(() => environment.teardown());

    it('finds nothing in a correct saga that waits for a month', async () => {
      const input = (id: string) => ({ id, pauseMs: 30 * 86_400_000 });

      assert.deepEqual(await (await open(undefined, { input })).findAll(), []);
    });

    it('finds nothing in a correct saga with local steps, and the same mistake in a wrong one', async () => {
      assert.deepEqual(await (await open(undefined, { stepExecution: 'local' })).findAll(), []);
      await kit?.close();
      const { check } = await open('ignores its key', { stepExecution: 'local' });

      await assert.rejects(check(pointNamed('lost response at step hotel')), /ignores its key/);
    });

    it('shows a bug in the workflow with its line', async () => {
      expectBug(/Invalid duration/);
      const input = (id: string) => ({ id, pauseMs: 'soon' as never });
      const { check } = await open(undefined, { input });

      await assert.rejects(
        check(pointNamed('no failure')),
        /Invalid duration.* at .*trip-workflows\.ts:\d+/,
      );
    });

    it('shows a bug in an activity with its line', async () => {
      expectBug(/a planted bug/);
      const book = mock.fn(() => Promise.reject(new TypeError('a planted bug')));
      const { check } = await open(undefined, { activities: { ...services().activities, book } });

      await assert.rejects(
        check(pointNamed('no failure')),
        /threw "a planted bug", at .*test-kit\.test\.ts:\d+/,
      );
      assert.equal(book.mock.callCount(), 3);
    });

    const PLANTED = [
      [
        'ignores its key',
        'doubled',
        /the step ignores its key/,
        ['lost response at step hotel', 'reset at step hotel'],
      ],
      ['no tombstone', 'leaked', /left no tombstone/, ['late arrival at step hotel']],
      [
        'applies twice',
        'over-compensated',
        /compensated twice/,
        [
          'reset at compensation flight',
          'terminate at compensation flight',
          'lost response at compensation hotel',
          'reset at compensation hotel',
          'terminate at compensation hotel',
        ],
      ],
    ] as const;

    for (const [mistake, kind, message, points] of PLANTED) {
      it(`names the step and the cause of a planted mistake: ${mistake}`, async () => {
        const findings = await (await open(mistake)).findAll();

        assert.deepEqual(
          findings.map((one) => [one.point, one.step, one.kind]),
          points.map((point) => [point, 'hotel', kind]),
        );
        for (const finding of findings) assert.match(finding.message, message);
      });
    }
  });

  describe('on a running server', () => {
    before(async () => {
      environment = await TestWorkflowEnvironment.createFromExistingServer(await sharedTemporal());
    });
    after(() => environment.teardown());

    it('throws an error with the calls that led to a finding', async () => {
      const checking = (await open('no tombstone')).check(pointNamed('late arrival at step hotel'));

      await assert.rejects(checking, (error) => {
        assert.ok(error instanceof SagaCheckError);
        assert.match(error.message, /Calls: book \(delayed\) → unbook → book \(arrived late\)\.$/);
        return true;
      });
    });

    it('does not blame a late call that had no effect', async () => {
      await assert.rejects(
        (await open('returns too little')).check(pointNamed('late duplicate at step hotel')),
        /did not reverse all of it/,
      );
    });

    it("reports each time that a compensation cancels other customers' bookings", async () => {
      const { check } = await open(undefined, bookings(true));

      for (const name of ['cancel at the commit', 'cancel at step hotel']) {
        await assert.rejects(check(pointNamed(name)), {
          message: /^[^\n]*step "hotel" changed the effect of another, confirmed saga[^\n]*$/,
        });
      }
    });

    it('accepts a test that deletes the data of earlier sagas', async () => {
      const { activities, effects } = bookings(false);
      let newest: string;
      const { check } = await open(undefined, {
        activities,
        input: (id) => ({ id: (newest = id) }),
        effects: {
          flight: (trip) => (trip.id === newest ? effects.flight(trip) : 0),
          hotel: (trip) => (trip.id === newest ? effects.hotel(trip) : assert.fail('no row')),
        },
      });

      await check(pointNamed('cancel at the commit'));
    });

    it("runs the user's interceptors", async () => {
      const seen = new Set<string>();
      const note: ActivityInterceptorsFactory = ({ info }) => {
        seen.add(info.activityType);
        return {};
      };
      const { check } = await open(undefined, { interceptors: { activity: [note] } });

      await check(pointNamed('cancel at the commit'));

      assert.deepEqual([seen.has('book'), seen.has('unbook')], [true, true]);
    });

    it('reports a stuck compensation', async () => {
      await assert.rejects(
        (await open('rejects')).check(pointNamed('cancel at the commit')),
        /compensation of step "hotel" is stuck.*unbook \(threw "never"\)/,
      );
    });

    it('reports a repair workflow that is not exported', async () => {
      expectBug(/forgotten/);
      const { check } = await open(undefined, { saga: { ...tripSaga, repair: 'forgotten' } });

      await assert.rejects(check(pointNamed('terminate at step flight')), /forgotten.*export/s);
    });

    it('rejects a measure that does not see its step', async () => {
      const { check } = await open(undefined, { effects: { flight: () => 0, hotel: () => 0 } });

      await assert.rejects(check(pointNamed('no failure')), /effects\.flight must measure/);
    });
  });
});
