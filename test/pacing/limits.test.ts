import assert from 'node:assert/strict';
import { createRandom } from '../support/random.ts';
import { tokenBucket } from '../support/token-bucket.ts';
import { countingRejections, fixedWindow } from './limit-shapes.ts';
import { arrivals, simulate, sleep } from './simulation.ts';
import type { EndedStep, Step } from './simulation.ts';

// All times are on a fake clock, so each figure is the same in every run.
const atMost = (value: number, bound: number) => assert.ok(value <= bound, `${value} > ${bound}`);
const isHealthy = (key: string) => key.startsWith('healthy');
const cancelled = (steps: readonly EndedStep[]) => steps.filter(({ isDone }) => !isDone).length;
const slowestHealthyMs = (steps: readonly EndedStep[]) =>
  Math.max(...steps.filter(({ key }) => isHealthy(key)).map(({ elapsedMs }) => elapsedMs));

/** What the simulation's network takes for a step that never waits. */
const AT_ONCE_MS = 80;

function concurrency(slots: number, callMs: number) {
  let running = 0;
  return async () => {
    if (running === slots) return false;
    running += 1;
    await sleep(callMs);
    running -= 1;
    return true;
  };
}

for (const isPayment of [true, false]) {
  describe(`the pace of ${isPayment ? 'payments' : 'a check or a step'}`, () => {
    for (const workers of [1, 2]) {
      it(`keeps a token bucket busy, with ${workers === 1 ? 'one worker' : 'two workers'}`, async () => {
        const { steps, seconds, rejections, retriedSteps } = await simulate({
          isPayment,
          workers,
          service: () => tokenBucket(4),
          steps: arrivals('order', 240, 20),
        });

        assert.equal(cancelled(steps), 0);
        atMost(seconds / 60, 1.1);
        atMost(rejections / 240, workers === 1 ? 1.5 : 2);
        atMost(retriedSteps, 2);
      });
    }

    it('uses most of a fixed window of 100 calls per 10 seconds', async () => {
      const { steps } = await simulate({
        isPayment,
        workers: 2,
        service: () => fixedWindow(100, 10_000),
        steps: arrivals('order', 1_200, 100),
      });

      const inTenWindows = steps.filter(({ atMs, elapsedMs }) => atMs + elapsedMs < 100_000);
      assert.equal(cancelled(steps), 0);
      assert.ok(inTenWindows.length >= 850, String(inTenWindows.length));
    });

    for (const [limit, perSecond, seconds, deadlineMs] of [
      [2, 5, 40, 10_000],
      [5, 8, 180, 60_000],
    ] as const) {
      it(`serves a sale at a limit of ${limit} that also counts rejected calls`, async () => {
        const { steps } = await simulate({
          isPayment,
          deadlineMs,
          service: () => countingRejections(limit, 1_000),
          steps: arrivals('order', perSecond * seconds, perSecond),
        });

        const inSale = steps.filter(({ atMs, elapsedMs }) => atMs + elapsedMs < seconds * 1_000);
        assert.equal(cancelled(steps), 0);
        assert.ok(inSale.length >= 0.4 * limit * seconds, String(inSale.length));
      });
    }

    it('keeps a service busy that takes three calls at a time', async () => {
      const { steps, seconds } = await simulate({
        isPayment,
        service: () => concurrency(3, 2_000),
        steps: arrivals('order', 60, 20),
      });

      assert.equal(cancelled(steps), 0);
      atMost(seconds / 40, 1.3);
    });

    it('keeps up while 30 % of all calls get 429', async () => {
      const random = createRandom('1', 'share');
      const { steps } = await simulate({
        isPayment,
        service: () => () => !random.chance(0.3),
        steps: arrivals('order', 300, 5),
      });

      assert.equal(cancelled(steps), 0);
      atMost(steps.filter(({ elapsedMs }) => elapsedMs > 15_000).length / 300, 0.05);
    });

    it('delays no order for five that always get 429, and ends those', async () => {
      const { steps } = await simulate({
        isPayment,
        deadlineMs: 20_000,
        service: () => isHealthy,
        steps: [...arrivals('limited', 5, 20), ...arrivals('healthy', 300, 2)],
      });

      assert.equal(cancelled(steps), 5);
      atMost(slowestHealthyMs(steps), AT_ONCE_MS);
      atMost(Math.max(...steps.map(({ elapsedMs }) => elapsedMs)), 100_000);
    });

    it('cancels no unlucky order in a sale of 15 deadlines', async () => {
      const { steps } = await simulate({
        isPayment,
        deadlineMs: 20_000,
        service: () => tokenBucket(2),
        steps: arrivals('order', 600, 5),
      });

      assert.equal(cancelled(steps), 0);
    });

    it('gets compensations through while orders arrive faster than the limit', async () => {
      const compensations = arrivals('healthy', 20, 0.3, 10_000).map((one) => ({
        ...one,
        isCompensation: true,
      }));
      const { steps } = await simulate({
        isPayment,
        service: () => tokenBucket(2),
        steps: [...arrivals('order', 500, 5), ...compensations],
      });

      atMost(slowestHealthyMs(steps), 15_000);
    });

    it('seldom calls a service that serves nothing, and ends its orders', async () => {
      const { steps, seconds, rejections } = await simulate({
        isPayment,
        service: () => () => false,
        steps: arrivals('order', 100, 20),
      });

      assert.equal(cancelled(steps), 100);
      atMost(rejections / seconds, 1);
    });
  });
}

describe('a service that recovers behind a window that counts rejected calls', () => {
  it('is not kept over its limit by the calls that skip their turn', async () => {
    const { steps } = await simulate({
      deadlineMs: 30_000,
      service() {
        const mayCall = countingRejections(15, 10_000);
        return () => performance.now() > 100_000 && mayCall();
      },
      steps: arrivals('order', 300, 1),
    });

    atMost(cancelled(steps), 30);
    assert.ok(steps.every(({ calls }) => calls > 0));
  });
});

describe('a limit on one customer', () => {
  it('delays no other while a fifth of all calls get 429', async () => {
    const random = createRandom('1', 'share');
    const limitedOnce = new Set(
      arrivals('healthy', 40, 1).flatMap(({ key }) => (random.chance(0.2) ? key : [])),
    );
    const unlucky = new Set(limitedOnce);
    const { steps } = await simulate({
      service: () => (key) =>
        isHealthy(key) ? !limitedOnce.delete(key) : performance.now() > 200_000,
      steps: [
        ...arrivals('limited', 200, 1).map((one) => ({ ...one, body: { userId: 'ada' } })),
        ...arrivals('healthy', 40, 0.2).map((one) => ({ ...one, body: { userId: one.key } })),
      ],
    });

    atMost(slowestHealthyMs(steps.filter(({ key }) => !unlucky.has(key))), AT_ONCE_MS);
  });
});

describe('a limit on one tenant', () => {
  it('delays no other tenant while it also limits compensations', async () => {
    const ofBigTenant = (steps: readonly Step[], isCompensation: boolean) =>
      steps.map((one) => ({ ...one, tenant: 'big', isCompensation }));
    const { steps } = await simulate({
      service: () => (key) => isHealthy(key) || performance.now() > 60_000,
      steps: [
        ...ofBigTenant(arrivals('limited', 20, 4), false),
        ...ofBigTenant(arrivals('compensation', 50, 1, 5_000), true),
        ...arrivals('healthy', 20, 0.3),
      ],
    });

    atMost(slowestHealthyMs(steps), AT_ONCE_MS);
  });
});

describe('a limit on something that the worker cannot see', () => {
  it('delays no other order for a burst of 40 that always get 429', async () => {
    const { steps } = await simulate({
      service: () => isHealthy,
      steps: [...arrivals('limited', 40, 20), ...arrivals('healthy', 100, 1)],
    });

    atMost(slowestHealthyMs(steps), AT_ONCE_MS);
  });
});
