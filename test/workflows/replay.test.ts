import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { DeterminismViolationError } from '@temporalio/workflow';
import { expectBug } from '../support/bugs.js';
import { itReplays } from '../support/stored-replays.js';
import { workflowBundle } from '../support/workflow-bundle.js';
import { RECORDINGS } from './histories/recordings.js';
import { historyFiles, loadHistory } from '../support/history-files.js';
import type { StoredHistory } from '../support/history-files.js';
import { replay } from '../support/replay.js';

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
      assert.doesNotMatch(text, /"stackTrace": "[^"]|"identity": "(?!worker")/, file);
    }
  });

  it('replays an order that saw its first results one task after they entered its history', async () => {
    await replay(
      'untraced',
      withLateResult(await load('after-0.1.0/cancelled-while-the-first-task-was-lost.json')),
    );
  });

  it('replays an order that was terminated before its first task, which has a local activity', async () => {
    const [started, scheduled] = (await load('after-0.1.0/confirmed.json')).events;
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

  it('fails if the workflow would make another call in the activity of its first step', async () => {
    expectBug(/somethingElse/);
    const history = await load('after-0.1.0/confirmed.json');
    const changed = JSON.stringify(history, (name, value: unknown) =>
      name === 'data' && typeof value === 'string'
        ? btoa(atob(value).replace('reserveInventory', 'somethingElse'))
        : value,
    );

    await assert.rejects(
      () => replay('untraced', JSON.parse(changed) as StoredHistory),
      /somethingElse was called, and not reserveInventory/,
    );
  });
});

/** Simulates a query response that carried event 9, a local result. The workflow then sees it only at event 11. */
function withLateResult({ events }: StoredHistory): StoredHistory {
  const move = (part: StoredHistory['events'], to: (id: number) => number) =>
    JSON.parse(JSON.stringify(part), (name, value: unknown) =>
      /eventId$/i.test(name) ? String(to(Number(value))) : value,
    ) as StoredHistory['events'];
  const task = move(events.slice(5, 8), (id) => id + 4);
  const rest = move(events.slice(9), (id) => (id === 8 ? 12 : id + 3));
  return { events: [...events.slice(0, 9), ...task, ...rest] };
}
