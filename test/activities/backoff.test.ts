import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import * as fc from 'fast-check';
import { unknownOutcome } from '../../src/activities/call-failures.ts';
import type { TimedResponse } from '../../src/activities/call-failures.ts';
import { maxBackoffMs } from '../../src/saga/common/index.ts';
import type { StepContext } from '../../src/saga/common/index.ts';
import { runAttempt } from '../../src/saga/worker/attempt.ts';

const SILENT = { logger: new DefaultLogger('ERROR', () => undefined) };
const CALL = { path: '/charges', key: 'ORD-1:pay' };

/** A failed attempt. Times are in seconds. */
interface Failed {
  readonly attempt: number;
  /** The time from the activity's scheduling to that of this attempt. */
  readonly spent: number;
  /** How long the call took. */
  readonly elapsed?: number;
  /** 0 is that of a stuck call. */
  readonly deadline?: number;
  readonly status?: number;
  readonly retryAfter?: number;
  readonly isLocal?: boolean;
  readonly hasWaited?: boolean;
}

/** In seconds. Undefined leaves the delay to Temporal's retry policy. */
interface Delays {
  readonly delay: number | undefined;
  /** What `Retry-After` alone would give. */
  readonly requested: number | undefined;
}

function delaysOf(failed: Failed): Promise<Delays> {
  const { attempt, spent, deadline = 300, status = 503, retryAfter = 1 } = failed;
  const { isLocal = false, elapsed = 0, hasWaited = false } = failed;
  const info = {
    attempt,
    isLocal,
    startToCloseTimeoutMs: 11_500,
    scheduleToCloseTimeoutMs: deadline * 1_000,
    scheduledTimestampMs: 0,
    currentAttemptScheduledTimestampMs: spent * 1_000,
  };
  const context = { direction: 'forward', timeoutMs: 10_000 } as StepContext;
  const response = {
    status,
    retryAfterMs: retryAfter * 1_000,
    elapsedMs: elapsed * 1_000,
  } as TimedResponse;
  const inSeconds = (ms: unknown) => (typeof ms === 'number' ? ms / 1_000 : undefined);
  const fail = () =>
    runAttempt(context, (begin) => {
      const step = { ...begin(), hasWaited };
      const failure = unknownOutcome(CALL, response, step);
      assert.ok(failure instanceof ApplicationFailure);
      return Promise.resolve({
        delay: inSeconds(failure.nextRetryDelay),
        requested: inSeconds(step.retryDelayMs(response.retryAfterMs)),
      });
    });
  return new MockActivityEnvironment(info, SILENT).run(fail);
}

/** Retries as Temporal does, until the fault or the deadline ends. */
async function retryThrough(fault: number, deadline: number) {
  for (let attempt = 1, spent = 0; ; attempt += 1) {
    if (spent >= fault) return { failedCalls: attempt - 1, succeedsAt: spent };
    const { delay = NaN } = await delaysOf({ attempt, spent, deadline });
    if (!(spent + delay <= deadline)) return { failedCalls: attempt, failsAt: spent };
    spent += delay;
  }
}

describe('the delay after a response with Retry-After', () => {
  // The attempt's stopwatch stands still, so that the time left is exact.
  beforeEach(() => void mock.method(performance, 'now', () => 0));
  afterEach(() => mock.restoreAll());

  const LASTING = { attempt: 20, spent: 40 };

  for (const [what, failed, expected] of [
    ['is as requested at first', { attempt: 1, spent: 0 }, 1],
    ['is as requested in a blip', { attempt: 5, spent: 4 }, 1],
    ['grows by a quarter after that', { attempt: 6, spent: 5 }, 1.25],
    ['is a quarter of the time for which the call has failed', LASTING, 10],
    ['grows for a rejected token too', { ...LASTING, status: 401 }, 10],
    ['grows for an unexpected 202 too', { ...LASTING, status: 202 }, 10],
    ['is never less than requested', { ...LASTING, retryAfter: 15 }, 15],
    ['does not multiply a request that has grown', { attempt: 9, spent: 10, retryAfter: 7 }, 7],
    ['is at most a tenth of the deadline', { attempt: 22, spent: 200 }, 30],
    ['is at most a minute', { attempt: 5_000, spent: 400, deadline: 900 }, 60],
    ['is at most half of the time left', { attempt: 25, spent: 290 }, 5],
    ['leaves time after a slow call', { attempt: 25, spent: 280, elapsed: 9 }, 5.5],
    ['is as requested in the last seconds', { attempt: 28, spent: 299 }, 1],
    ['is as requested for the first call after a backlog', { attempt: 1, spent: 200 }, 1],
    ['is as requested for the next call after a backlog', { attempt: 2, spent: 200 }, 1],
    ['counts only the retries after a backlog', { attempt: 6, spent: 200 }, 1.25],
    ['is as requested for a local step', { attempt: 1, spent: 0, deadline: 0, isLocal: true }, 1],
    ['is as requested for a 429', { ...LASTING, status: 429 }, 1],
    ['is as requested for a step that has waited', { ...LASTING, hasWaited: true }, 1],
    ['is as requested for a stuck call', { attempt: 7, spent: 600, deadline: 0 }, 1],
    ['is Temporal’s later in a stuck call', { attempt: 8, spent: 600, deadline: 0 }, undefined],
    ['is Temporal’s if the header is unusable', { ...LASTING, retryAfter: NaN }, undefined],
    ['is Temporal’s if the header says 0', { ...LASTING, retryAfter: 0 }, undefined],
  ] as const) {
    it(what, async () => {
      assert.equal((await delaysOf(failed)).delay, expected);
    });
  }

  for (const [fault, expected] of [
    [3, { failedCalls: 3, succeedsAt: 3 }],
    [60, { failedCalls: 17, succeedsAt: 70 }],
    [110, { failedCalls: 21, succeedsAt: 113 }],
    [Infinity, { failedCalls: 25, failsAt: 119 }],
  ] as const) {
    it(`leads to ${expected.failedCalls} failed calls in a fault of ${fault} s, with a deadline of 120 s`, async () => {
      const result = Object.entries(await retryThrough(fault, 120));

      assert.deepEqual(
        Object.fromEntries(result.map(([name, value]) => [name, Math.round(value)])),
        expected,
      );
    });
  }

  it('resumes within a quarter of any fault that ends before the deadline', async () => {
    for (let fault = 1; fault < 299; fault += 9) {
      const { succeedsAt = Infinity } = await retryThrough(fault, 300);

      assert.ok(succeedsAt <= fault * 1.25, `${fault} s: ${succeedsAt} s`);
    }
  });

  it('differs from the requested one only within the rule’s three limits', () =>
    fc.assert(
      fc.property(
        fc.record({
          attempt: fc.integer({ min: 1, max: 40 }),
          spent: fc.nat(900),
          deadline: fc.constantFrom(0, 5, 120, 300, 900),
          status: fc.constantFrom(202, 401, 429, 500, 503),
          retryAfter: fc.constantFrom(NaN, 0, 0.1, 1, 1, 7, 3_600),
          hasWaited: fc.boolean(),
        }),
        async (failed) => {
          const { delay, requested } = await delaysOf(failed);
          if (delay === requested) return;
          const { attempt, spent, deadline, status, hasWaited } = failed;

          assert.ok(attempt > 5 && status !== 429 && !hasWaited);
          assert.ok(delay! > requested!);
          assert.ok(
            delay! <=
              Math.min(spent / 4, (deadline - spent) / 2, maxBackoffMs(deadline * 1_000) / 1_000),
          );
        },
      ),
      { numRuns: 2_000 },
    ));
});
