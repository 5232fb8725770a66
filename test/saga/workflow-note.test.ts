import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import {
  NO_WORKFLOW_ERROR,
  workflowNoteOf,
} from '../../src/saga/client/recovery/stuck-workflow.ts';
import type { RunningRun } from '../../src/saga/client/temporal/runs.ts';

/** The events are from 1970, as by a server whose clock is far behind. */
const event = (name: string, attributes = {}) => ({
  eventTime: { seconds: 0 },
  [`workflowTask${name}EventAttributes`]: attributes,
});
const FAILED = event('Failed', { failure: { message: 'bug' } });
const RESET = event('Failed', { failure: { message: 'reset by ada' }, baseRunId: 'earlier' });
const [TIMED_OUT, COMPLETED] = [event('TimedOut'), event('Completed')];

const clientWith = (events: readonly object[]) =>
  ({
    options: { loadedDataConverter: { payloadCodecs: [] } },
    connection: { withDeadline: (_at: number, call: () => unknown) => call() },
    workflowService: {
      getWorkflowExecutionHistoryReverse: () => Promise.resolve({ history: { events } }),
    },
  }) as unknown as Client;

describe('the note on a workflow', () => {
  for (const [what, taskAttempt, newestFirst, notedSecondsAgo, expected] of [
    ['a failure at first sight', 4, [FAILED], undefined, ['bug', 'running']],
    ['a deploy’s failures', 5, [FAILED], 30, ['bug', 'running']],
    ['lasting failures', 6, [FAILED], 80, ['bug', 'stuck']],
    ['lasting failures between signals', 1, [TIMED_OUT, FAILED], 80, ['bug', 'stuck']],
    ['one failure, whose retry waits in a backlog', 2, [FAILED], 80, ['bug', 'running']],
    ['timeouts', 9, [TIMED_OUT, COMPLETED, FAILED], 80, ['', 'running']],
    ['timeouts after a reset', 9, [TIMED_OUT, RESET], undefined, ['', 'running']],
    ['a new task after the fix', 1, [COMPLETED, FAILED], 80, ['', 'running']],
  ] as const) {
    it(`is ${expected[1]} for ${what}`, async () => {
      const noted = notedSecondsAgo && {
        lastError: 'bug',
        startedAt: new Date(Date.now() - notedSecondsAgo * 1_000).toISOString(),
      };
      const run = { taskAttempt } as RunningRun;

      const note = await workflowNoteOf(clientWith(newestFirst), 'id', run, {
        ...NO_WORKFLOW_ERROR,
        ...noted,
      });

      assert.deepEqual([note.lastError, note.state], expected);
    });
  }
});
