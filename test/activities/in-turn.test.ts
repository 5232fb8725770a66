import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { inTurn, timeLeftMs } from '../../src/activities/in-turn.js';
import type { PlannedCall } from '../../src/activities/in-turn.js';
import { REPORT_MARGIN_MS } from '../../src/domain/limits.js';

/** Nothing here takes as long by itself. */
const LIMIT_MS = 60_000;

describe('inTurn', () => {
  let called: unknown[];
  /** How much later it is than the clock would say. */
  let aheadMs: number;
  const next = (...activities: readonly string[]): PlannedCall[] =>
    activities.map((activity) => ({ activity, input: `for ${activity}` }));

  const activities = {
    first: (input: unknown) => {
      called.push(input);
      return Promise.resolve({ attempts: 1 });
    },
    second: (input: unknown) => {
      called.push(input);
      return Promise.resolve({ decision: 'keep' });
    },
    slow: (input: unknown) => {
      called.push(input);
      aheadMs += LIMIT_MS * 0.6;
      return Promise.resolve({ leftMs: timeLeftMs() });
    },
    failing: () =>
      Promise.reject(
        ApplicationFailure.create({ type: 'No', message: 'no', details: [{ retryAfterMs: 7 }] }),
      ),
    broken: () => Promise.reject(new RangeError('ours')),
  };
  const act = inTurn(activities, {
    second: (input: string, { decision }: { decision: string }) => `own ${decision}` === input,
  });

  beforeEach(() => {
    called = [];
    aheadMs = 0;
    mock.method(performance, 'now', () => aheadMs);
  });
  afterEach(() => mock.restoreAll());

  function run(
    name: keyof typeof act,
    calls?: readonly PlannedCall[],
    own = 'own',
  ): Promise<unknown> {
    const environment = new MockActivityEnvironment(
      { startToCloseTimeoutMs: LIMIT_MS + REPORT_MARGIN_MS },
      { logger: new DefaultLogger('ERROR', () => undefined) },
    );
    const activity = act[name] as (...args: unknown[]) => Promise<unknown>;
    return environment.run(activity, own, ...(calls === undefined ? [] : [calls]));
  }

  it('leaves an activity as it is that is given no further calls', async () => {
    assert.deepEqual(await run('first'), { attempts: 1 });
    assert.deepEqual(called, ['own']);
  });

  it('makes the calls in their order, and says how each ended', async () => {
    assert.deepEqual(await run('first', next('second', 'first')), {
      attempts: 1,
      goesOn: true,
      further: [
        { activity: 'second', value: { decision: 'keep' } },
        { activity: 'first', value: { attempts: 1 } },
      ],
    });
    assert.deepEqual(called, ['own', 'for second', 'for first']);
  });

  it('makes none when its own call fails', async () => {
    await assert.rejects(() => run('failing', next('second')), { type: 'No' });
    assert.deepEqual(called, []);
  });

  it('makes none when its own call came out otherwise than planned', async () => {
    assert.deepEqual(await run('second', next('first'), 'own undo'), { decision: 'keep' });
    assert.deepEqual(called, ['own undo']);

    await run('second', next('first'), 'own keep');
    assert.deepEqual(called, ['own undo', 'own keep', 'for first']);
  });

  for (const [activity, failure] of [
    ['failing', { type: 'No', message: 'no', details: [{ retryAfterMs: 7 }] }],
    ['broken', { type: 'RangeError', message: 'ours', details: [] }],
  ] as const) {
    it(`stops at the first failure and keeps what it says: ${activity}`, async () => {
      assert.deepEqual(await run('first', next(activity, 'second')), {
        attempts: 1,
        goesOn: true,
        further: [{ activity, failure }],
      });
      assert.deepEqual(called, ['own']);
    });
  }

  it('has one time limit for all, and begins no call in the second half of it', async () => {
    const { further } = (await run('first', next('slow', 'second'))) as {
      further: { value: { leftMs: number } }[];
    };

    assert.deepEqual(called, ['own', 'for slow']);
    assert.ok(further[0]!.value.leftMs <= LIMIT_MS * 0.4 + 1);
  });
});
