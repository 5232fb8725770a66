import assert from 'node:assert/strict';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { SAGA_FAILURES } from '../../src/saga/common/index.ts';
import type { StepContext } from '../../src/saga/common/index.ts';
import { noteOfError } from '../../src/saga/worker/attempt-notes.ts';

const OVERFLOW = ApplicationFailure.create({
  type: SAGA_FAILURES.stepLimited,
  message: '/charges returned 429',
  nonRetryable: true,
  category: 'BENIGN',
});

describe('a move to an overflow queue', () => {
  for (const [title, attempt, earlierAttempts, expected] of [
    ['costs no note on the first attempt', 1, 0, undefined],
    ['replaces the error of an earlier attempt', 2, 0, OVERFLOW.message],
    ['replaces the error of an earlier activity', 1, 1, OVERFLOW.message],
  ] as const) {
    it(title, async () => {
      const context = { direction: 'forward', earlierAttempts } as StepContext;

      const lastError: unknown = await new MockActivityEnvironment({ attempt }).run(() =>
        Promise.resolve(noteOfError(context, OVERFLOW)?.lastError),
      );

      assert.equal(lastError, expected);
    });
  }
});
