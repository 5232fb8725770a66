import assert from 'node:assert/strict';
import { ActivityFailure, ApplicationFailure, TimeoutFailure } from '@temporalio/common';
import { DEADLINE_ERROR } from '../../src/saga/common/index.ts';
import { messageOf } from '../../src/saga/workflow/progress.ts';

describe('the error in a step’s record', () => {
  const timedOut = (cause?: Error) => {
    const timeout = Object.assign(
      new TimeoutFailure('Not enough time', undefined, 'SCHEDULE_TO_CLOSE'),
      { cause },
    );
    return new ActivityFailure('failed', 'charge', 'key', 'TIMEOUT', 'worker', timeout);
  };

  it('is the last attempt’s, or says that Temporal has reported only the deadline', () => {
    assert.equal(messageOf(timedOut(ApplicationFailure.retryable('returned 503'))), 'returned 503');
    assert.equal(messageOf(timedOut()), DEADLINE_ERROR);
  });
});
