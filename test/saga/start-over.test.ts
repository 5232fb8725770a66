import assert from 'node:assert/strict';
import { defaultFailureConverter, defaultPayloadConverter } from '@temporalio/common';
import type { ProtoFailure } from '@temporalio/common';
import type { SagaStart, StepContext } from '../../src/saga/common/index.ts';
import type { StepCall } from '../../src/saga/workflow/local-step.ts';
import { scheduleStep } from '../../src/saga/workflow/start-over.ts';
import type { Scheduler } from '../../src/saga/workflow/start-over.ts';
import { anInput, anOlderInput } from '../support/orders.ts';

const DEADLINE_MS = 300_000;
const [SCHEDULE_TO_START, SCHEDULE_TO_CLOSE] = [2, 3];

const FIRST: StepCall = {
  activity: 'reserve',
  input: { key: 'ORD-1:inv', sagaStep: { isFirstStart: true } as StepContext },
  options: { summary: 'Reserve', startToCloseTimeout: 10_000, scheduleToCloseTimeout: 20_000 },
};

const thrown = (type: string, nonRetryable = false, detail?: object): ProtoFailure => ({
  applicationFailureInfo: {
    type,
    nonRetryable,
    details: { payloads: detail ? [defaultPayloadConverter.toPayload(detail)] : [] },
  },
});

const timeout = (timeoutType: number, cause: ProtoFailure | null = null): ProtoFailure => ({
  timeoutFailureInfo: { timeoutType },
  cause,
});

const overflow = (change = {}) =>
  thrown('StepLimited', true, {
    taskQueue: 'overflow',
    delayMs: 0,
    stalledMs: 0,
    earlierAttempts: 0,
    ...change,
  });

/** The cause of each ending, as Temporal reports it. backlog.test.ts has these timeouts on a real server. */
const ENDINGS = {
  overflow: overflow(),
  'overflow for 6 s': overflow({ delayMs: 6_000 }),
  stalled: overflow({ stalledMs: 10 * DEADLINE_MS }),
  limited: thrown('StepLimited'),
  'limited until the timeout': timeout(SCHEDULE_TO_CLOSE, thrown('StepLimited')),
  queued: timeout(SCHEDULE_TO_START),
  'cut-off': timeout(SCHEDULE_TO_CLOSE),
  'retry-queued': timeout(SCHEDULE_TO_CLOSE, thrown('StepUnknown')),
  'retry-queued too long': timeout(SCHEDULE_TO_START, thrown('StepUnknown')),
  'retry hangs': timeout(SCHEDULE_TO_CLOSE, thrown('StepUnknown')),
  late: thrown('StepUnknown', true),
  failed: thrown('StepUnknown'),
  rejected: thrown('OutOfStock', true),
  cancelled: { canceledFailureInfo: {} },
} satisfies Record<string, ProtoFailure>;
type Ending = keyof typeof ENDINGS;

function failureOf(ending: Ending): Error {
  const startedEventId = ending.includes('queued') ? 0 : 6;
  const activityFailureInfo = { activityType: { name: 'reserve' }, startedEventId };
  const failure = { activityFailureInfo, cause: ENDINGS[ending] } as unknown as ProtoFailure;
  return defaultFailureConverter.failureToError(failure, defaultPayloadConverter);
}

/** Runs a step whose activities take a deadline each and end in these ways. Any further one succeeds. */
async function run(start: SagaStart, endings: readonly Ending[]) {
  const failures = endings.map(failureOf);
  const calls: StepCall[] = [];
  const moves: string[] = [];
  let nowMs = 0;
  const scheduler: Scheduler = {
    now: () => nowMs,
    pause: (delayMs) => {
      nowMs += delayMs;
      moves.push(`${delayMs} ms`);
      return Promise.resolve();
    },
    schedule: async (call, recover) => {
      const failure = failures[calls.push(call) - 1];
      moves.push(call.options.taskQueue ?? (call.options.priority ? 'ahead' : 'main'));
      nowMs += DEADLINE_MS;
      if (failure === undefined) return { attempts: 1 };
      if (recover === undefined) throw failure;
      return recover(call, failure);
    },
  };
  await scheduleStep(start, FIRST, DEADLINE_MS, scheduler).catch((error: unknown) => {
    assert.equal(error, failures.at(-1));
    moves.push('fails');
  });
  return { calls, moves: moves.slice(1).join(', ') };
}

/** @param rows the endings, and what follows each: a pause, the next activity's queue, or the step's failure. */
function itFollows(start: () => SagaStart, rows: readonly (readonly [Ending[], string])[]): void {
  for (const [endings, expected] of rows) {
    it(`${endings.join(', ')} → ${expected}`, async () => {
      assert.equal((await run(start(), endings)).moves, expected);
    });
  }
}

describe('a step whose activity ends without a result', () => {
  describe('in the main queue:', () => {
    itFollows(anInput, [
      [['overflow'], 'overflow'],
      [['overflow for 6 s'], '6000 ms, overflow'],
      [['stalled', 'queued', 'stalled'], 'overflow, main, fails'],
      [['overflow', 'queued', 'overflow'], 'overflow, main, overflow'],
      [['limited', 'limited until the timeout', 'limited'], 'main, main, fails'],
      [['queued', 'queued', 'queued', 'queued'], 'main, main, main, main'],
      [['cut-off', 'cut-off'], 'ahead, fails'],
      [['retry-queued', 'retry-queued'], 'ahead, fails'],
      [['cut-off', 'queued', 'retry-queued'], 'ahead, ahead, fails'],
      [['late', 'late', 'late'], '500 ms, ahead, 500 ms, ahead, fails'],
      [['retry hangs'], 'fails'],
      [['failed'], 'fails'],
      [['rejected'], 'fails'],
      [['cancelled'], 'fails'],
    ]);
  });

  describe('in an overflow queue:', () => {
    const lateStarts = '500 ms, ahead, 500 ms, ahead';
    itFollows(anInput, [
      [['overflow', 'limited'], 'overflow, main'],
      [['overflow', 'queued'], 'overflow, main'],
      [['overflow', 'cut-off', 'cut-off'], 'overflow, main, ahead'],
      [['overflow', 'retry-queued too long'], 'overflow, 500 ms, ahead'],
      [['late', 'late', 'overflow', 'retry-queued'], `${lateStarts}, overflow, ahead`],
      [['overflow', 'late'], 'overflow, 500 ms, ahead'],
      [['overflow', 'failed'], 'overflow, 500 ms, ahead'],
      [['late', 'late', 'overflow', 'failed'], `${lateStarts}, overflow, fails`],
      [['overflow', 'rejected'], 'overflow, fails'],
      [['overflow', 'cancelled'], 'overflow, fails'],
    ]);
  });

  describe('of an older order or a library user:', () => {
    const aLibraryInput = () => ({ ...anOlderInput(), isPrioritized: true });

    it('has time for a call that begins at the end of its last chance', async () => {
      const { calls } = await run(aLibraryInput(), ['cut-off', 'queued']);

      assert.deepEqual(
        calls.map(({ options }) => [
          options.scheduleToStartTimeout,
          options.scheduleToCloseTimeout,
        ]),
        [
          [undefined, 20_000],
          [DEADLINE_MS, DEADLINE_MS + 10_000],
          [DEADLINE_MS, DEADLINE_MS + 10_000],
        ],
      );
    });

    itFollows(aLibraryInput, [
      [['queued', 'queued'], 'main, main'],
      [['cut-off', 'queued', 'retry-queued'], 'ahead, ahead, fails'],
      [['limited'], 'fails'],
      [['failed'], 'fails'],
    ]);
  });

  describe('of a workflow without flags:', () => {
    itFollows(anOlderInput, [
      [['queued'], 'fails'],
      [['cut-off'], 'fails'],
    ]);
  });

  it('keeps its key, gets a whole deadline, and counts the calls that may have taken effect', async () => {
    const { calls } = await run(anInput(), ['queued', 'cut-off', 'late', 'overflow']);

    assert.deepEqual(
      calls.map(({ input: { key, sagaStep }, options }) => [
        key,
        options.scheduleToCloseTimeout,
        sagaStep.isFirstStart,
        sagaStep.earlierAttempts,
      ]),
      [
        ['ORD-1:inv', 20_000, true, undefined],
        ['ORD-1:inv', DEADLINE_MS, false, 0],
        ['ORD-1:inv', DEADLINE_MS, false, 1],
        ['ORD-1:inv', DEADLINE_MS, false, 2],
        ['ORD-1:inv', DEADLINE_MS + 10_000, false, 2],
      ],
    );
  });
});
