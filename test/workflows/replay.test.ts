import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { DeterminismViolationError } from '@temporalio/workflow';
import { itReplays } from '../support/stored-replays.ts';
import { workflowBundle } from '../support/workflow-bundle.ts';
import { RECORDINGS } from './histories/recordings.ts';
import { historyFiles, loadHistory } from '../support/history-files.ts';
import { replay } from '../support/replay.ts';

const HISTORIES = new URL('./histories/', import.meta.url);

const files = historyFiles(HISTORIES);

const load = (file: string) => loadHistory(new URL(file, HISTORIES));

describe('replay of stored histories', () => {
  itReplays(HISTORIES, files, workflowBundle);

  it('has one of each way that a workflow can end', () => {
    const missing = Object.keys(RECORDINGS).filter(
      (name) => !files.some((file) => file.endsWith(`/${name}.json`)),
    );

    assert.deepEqual(missing, []);
  });

  it('has no trace of the machine that the histories were made on', async () => {
    for (const file of files) {
      const text = await readFile(new URL(file, HISTORIES), 'utf8');
      assert.doesNotMatch(text, /"stackTrace":"[^"]|"identity":"(?!worker")/, file);
    }
  });

  it('replays an order that was terminated before its first task, which has a local activity', async () => {
    const [started, scheduled] = (await load('e5bd038/local-confirmed.json')).events;
    const terminated = {
      eventId: '3',
      eventTime: scheduled!['eventTime'],
      eventType: 'EVENT_TYPE_WORKFLOW_EXECUTION_TERMINATED',
      workflowExecutionTerminatedEventAttributes: {},
    };

    await replay('untraced', { events: [started, scheduled, terminated] });
  });

  it('fails if the workflow would do something else', async () => {
    const history = await load(files.find((name) => name.endsWith('/out-of-stock.json'))!);
    const refund = history.events.find((event) => event['activityTaskScheduledEventAttributes']);
    refund!['activityTaskScheduledEventAttributes']!['activityType'] = { name: 'somethingElse' };

    for (const bundle of ['untraced', 'traced'] as const) {
      await assert.rejects(() => replay(bundle, history), DeterminismViolationError);
    }
  });
});
