import assert from 'node:assert/strict';
import { ActivityCancellationDetails } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import type { StepContext } from '../../src/saga/common/index.ts';
import { runAttempt } from '../../src/saga/worker/attempt.ts';

const CAUSES = {
  'an operator’s action': { cancelRequested: true },
  'the end of its run': { notFound: true },
};

/** Cancels an activity during its call. @returns whether that aborted the call. */
function isAborted(call: Partial<StepContext>, cause: object): Promise<boolean> {
  const activity = new MockActivityEnvironment({ startToCloseTimeoutMs: 120_000 });
  return activity.run(() =>
    runAttempt({ timeoutMs: 60_000, ...call } as StepContext, (begin) => {
      const { signal } = begin();
      activity.cancel('CANCELLED', new ActivityCancellationDetails(cause));
      return Promise.resolve(signal.aborted);
    }),
  );
}

describe('a call in flight', () => {
  for (const [name, cause] of Object.entries(CAUSES)) {
    it(`is aborted by ${name} if it can be compensated`, async () => {
      assert.equal(await isAborted({ direction: 'forward' }, cause), true);
    });

    it(`is not aborted by ${name} if it is a compensation`, async () => {
      assert.equal(await isAborted({ direction: 'compensation' }, cause), false);
    });

    it(`is not aborted by ${name} if it is a forward-only step`, async () => {
      assert.equal(await isAborted({ direction: 'forward', isForwardOnly: true }, cause), false);
    });
  }
});
