import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApplicationFailure } from '@temporalio/common';
import type { PayloadCodec } from '@temporalio/common';
import type { TestWorkflowEnvironment } from '@temporalio/testing';
import { pending } from '../../src/saga/model/index.ts';
import { applyOnce, compensateOnce, remoteStep } from '../../src/saga/participant/index.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { createTestKit, failurePoints } from '../../src/saga/testing/index.ts';
import type { TestKit } from '../../src/saga/testing/index.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { createTimeSkippingEnvironment } from '../support/time-skipping-server.ts';
import { independentTourSaga, payoutSaga, tourSaga } from '../support/tour-workflows.ts';
import type { Tour, TourActivities } from '../support/tour-workflows.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { createVendor } from '../support/vendor.ts';

type Mistake =
  | 'calls in applyOnce'
  | 'keys that the party lacks'
  | 'a blind lookup'
  | 'a rejection with an effect'
  | 'a mail without its key';

const tourOf = (id: string): Tour => ({ id, guests: ['a', 'b'], needsApproval: true });
const pointNamed = (name: string) => failurePoints(tourSaga).find((one) => one.name === name)!;

describe('the test kit, with a third party,', function () {
  this.timeout(300_000);
  let environment: TestWorkflowEnvironment;
  let database: TestDatabase;
  let vendor: ReturnType<typeof createVendor>;
  let kit: TestKit | undefined;

  before(async () => {
    [environment, database] = await Promise.all([
      createTimeSkippingEnvironment(),
      createDatabase('payment'),
    ]);
    await migrate(database.pool);
  });
  beforeEach(() => (kit = undefined));
  afterEach(() => kit?.close());
  after(() => Promise.all([environment.teardown(), database.drop()]));

  async function services(mistake?: Mistake, hasKeys = false) {
    const { pool } = database;
    vendor = createVendor(hasKeys || mistake === 'calls in applyOnce');
    const approved = new Set<string>();
    const mails = new Set<unknown>();
    const remote = remoteStep(pool, {
      run: async ({ what }: { what: string }, { key }) => {
        if (mistake === 'a rejection with an effect' && what.includes('nobody'))
          await vendor.book(key);
        return vendor.book(key, what);
      },
      compensate: vendor.cancel,
      ...(hasKeys || mistake === 'keys that the party lacks'
        ? { keyTtlSeconds: 3_600 }
        : { find: (key) => vendor.find(mistake === 'a blind lookup' ? '' : key) }),
    });
    const inTransactions: Pick<TourActivities, 'book' | 'cancel'> = {
      book: async ({ key }) => {
        const applied = await applyOnce(pool, { key, owner: 'me', request: {} }, () =>
          vendor.book(key),
        );
        if (applied.status !== 'done') throw ApplicationFailure.nonRetryable(applied.status);
        return applied.result;
      },
      cancel: async (call) => {
        await compensateOnce<{ ref: string }>(pool, { ...call, owner: 'me' }, (_tx, one) =>
          vendor.cancel(one),
        );
      },
    };
    const activities: TourActivities = {
      ...(mistake === 'calls in applyOnce'
        ? inTransactions
        : { book: remote.run, cancel: remote.compensate }),
      check: ({ id }) => Promise.resolve(approved.has(id) ? undefined : pending()),
      mail: ({ key }) =>
        Promise.resolve(void mails.add(mistake === 'a mail without its key' ? {} : key)),
    };
    const live =
      (step: string) =>
      ({ id }: Tour) =>
        vendor.live(`${id}:${step}`);
    return {
      environment,
      activities,
      workflowBundle: await tripBundle(),
      input: tourOf,
      events: { approval: ({ id }: Tour) => approved.add(id) },
      effects: {
        flight: live('flight'),
        hotel: live('hotel'),
        ticket: live('ticket'),
        car: live('car'),
        taxi: live('taxi'),
        mail: () => mails.size,
      },
    };
  }

  const open = async (...given: Parameters<typeof services>) =>
    (kit = await createTestKit({ saga: tourSaga, ...(await services(...given)) }));

  it('finds nothing in a correct saga with parallel, per-item, optional and waiting steps', async function () {
    // The kit runs the saga once or twice for each failure point, one after the other.
    this.timeout(failurePoints(tourSaga).length * 15_000);
    assert.deepEqual(await (await open()).findAll(), []);
  });

  it('finds nothing if the party has keys instead of a lookup', async () => {
    const { check } = await open(undefined, true);
    const points = failurePoints(tourSaga).filter(
      ({ step, fault }) => step === 'flight' && /^l/.test(fault ?? ''),
    );

    assert.equal(points.length, 6);
    for (const point of points) await check(point);
  });

  it('finds nothing in a correct forward-only saga, whose check needs no measure', async () => {
    const effects = { voucher: ({ id }: Tour) => vendor.live(`${id}:voucher`) };
    kit = await createTestKit({ saga: payoutSaga, ...(await services()), effects });

    assert.deepEqual(await kit.findAll(), []);
  });

  for (const [mistake, point, message] of [
    ['calls in applyOnce', 'late duplicate at step hotel', /"hotel" leaked.*through remoteStep/],
    [
      'keys that the party lacks',
      'lost response at step ticket',
      /"ticket" doubled.*`keyTtlSeconds`/,
    ],
    ['a blind lookup', 'late arrival at step car', /"car" leaked.*`find`/],
    ['a mail without its key', 'reset at step mail', /"mail" doubled/],
  ] as const) {
    it(`finds ${mistake}`, async () => {
      await assert.rejects((await open(mistake)).check(pointNamed(point)), message);
    });
  }

  describe('and independent compensations,', () => {
    const outagesOf = (saga: typeof tourSaga) =>
      failurePoints(saga, tourOf('')).filter(({ fault }) => fault === 'outage');

    it('has an outage for each compensation that another can overtake', () => {
      assert.deepEqual(
        outagesOf(independentTourSaga).map(({ name }) => name),
        ['hotel', 'ticket', 'car'].map((step) => `outage at compensation ${step}`),
      );
      assert.deepEqual(outagesOf(tourSaga), []);
    });

    it('finds nothing in them if they are independent', async () => {
      const saga = independentTourSaga;
      kit = await createTestKit({ saga, ...(await services()) });

      for (const point of failurePoints(saga, tourOf('')))
        if (point.at === 'compensation') await kit.check(point);
    });

    it('lets an outage last for as long as the other compensations take', async () => {
      const saga = independentTourSaga;
      const { activities, ...rest } = await services();
      const cancel: TourActivities['cancel'] = (...args) =>
        sleep(700).then(() => activities.cancel(...args));
      const limits = { attentionAfterSeconds: 1 };
      kit = await createTestKit({ saga, ...rest, limits, activities: { ...activities, cancel } });

      await kit.check(outagesOf(saga).find(({ step }) => step === 'car')!);
    });

    it('outlasts a workflow task during which a head start ends', async () => {
      const saga = independentTourSaga;
      const { activities, ...rest } = await services();
      let cancels = 0;
      let hasStalled = false;
      const cancel: TourActivities['cancel'] = async (...args) => {
        await activities.cancel(...args);
        cancels += 1;
      };
      // Stalls the task that follows the first compensation, as a busy machine does.
      const stall: PayloadCodec = {
        encode: (payloads) => Promise.resolve(payloads),
        decode: async (payloads) => {
          if (cancels === 0 || hasStalled) return payloads;
          hasStalled = true;
          return sleep(1_500, payloads);
        },
      };
      const slow = { ...rest, dataConverter: { payloadCodecs: [stall] } };
      kit = await createTestKit({ saga, ...slow, activities: { ...activities, cancel } });

      await kit.check(outagesOf(saga).find(({ step }) => step === 'hotel')!);

      assert.ok(hasStalled);
    });

    it('finds a flight that cannot be cancelled before its tickets', async () => {
      const { activities, effects, ...rest } = await services();
      const cancel: TourActivities['cancel'] = async (call, attempt) => {
        const [id = '', step] = call.stepKey.split(':');
        if (step === 'flight' && effects.ticket({ id }) > 0)
          throw ApplicationFailure.nonRetryable('The flight has tickets');
        await activities.cancel(call, attempt);
      };
      const saga = independentTourSaga;
      kit = await createTestKit({ saga, ...rest, effects, activities: { ...activities, cancel } });

      await assert.rejects(
        kit.check(outagesOf(saga).find(({ step }) => step === 'ticket')!),
        /"flight" is stuck.*remove `independentCompensations`.*service down/,
      );
    });
  });

  it('finds a real rejection that leaves an effect', async () => {
    const input = (id: string) => ({ id, guests: ['a', 'nobody'] });
    const { check } = await open('a rejection with an effect');

    await assert.rejects(
      check({ name: 'a refused guest', ends: 'cancelled', input }),
      /"ticket" leaked/,
    );
  });
});
