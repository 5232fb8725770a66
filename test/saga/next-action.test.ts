import assert from 'node:assert/strict';
import { nextAction, statusesToRelease } from '../../src/saga/client/recovery/next-action.ts';
import type { Action } from '../../src/saga/client/recovery/next-action.ts';
import type { RunningRun } from '../../src/saga/client/temporal/runs.ts';
import { earlierRunOf, MAX_STUCK_BACKOFF_MS, WORKFLOW_NOTE } from '../../src/saga/common/index.ts';
import type { OpenSaga } from '../../src/saga/postgres/store.ts';

const NOW = new Date('2030-01-01T00:00:00Z');
const LONG_AGO = new Date(NOW.getTime() - MAX_STUCK_BACKOFF_MS).toISOString();

const aRow = (changes: object = {}): OpenSaga =>
  ({
    id: 'ORD-1',
    workflowId: 'own',
    status: 'processing',
    decision: null,
    cancelRequestedAt: null,
    record: {},
    ...changes,
  }) as OpenSaga;

const aRun = (changes: object): RunningRun =>
  ({
    kind: 'running',
    memo: { resourceId: 'ORD-1' },
    runId: 'first',
    firstRunId: 'first',
    taskAttempt: 0,
    ...changes,
  }) as RunningRun;

const CANCELLED = { cancelRequestedAt: NOW };
const UNDO = { decision: 'undo' };
const NOTED = { ...UNDO, stepNotes: { [WORKFLOW_NOTE]: { state: 'stuck' } } };

const IDLE = {};
const IN_TASK = { taskAttempt: 1 };
const IN_CALL = { activities: [{ hasDeadline: true }] };
const BACKING_OFF = { activities: [{ hasDeadline: false, isBackingOff: true }] };
const LOST = { ...IN_CALL, hasLostActivity: true };
const RESET = { runId: 'second' };
const UNKNOWN = { kind: 'unknown' };
const CLOSED = { kind: 'closed-without-result' };
const CONFIRMED = { kind: 'completed', result: { status: 'confirmed' } };
const COMPENSATED = { kind: 'completed', result: { status: 'cancelled' } };
const OF_OTHER_SAGA = { memo: { resourceId: 'ORD-2' } };

const CURRENT = { isOutdated: false };
const OUTDATED = { isOutdated: true };
const outdatedWith = (row: object) => ({ ...OUTDATED, currentRow: aRow(row) });

function inWords(action: Action): string {
  if (action.do === 'report') return action.state;
  if (action.do === 'terminate') return `terminate, ${inWords(action.next)}`;
  if (action.do === 'check task') return `check task for ${action.maxAttempts}`;
  if (action.do === 'turn to repair') return action.inputFrom ? 'repair as started' : 'repair';
  return 'isCancelled' in action && action.isCancelled ? `${action.do} cancelled` : action.do;
}

describe('the next action of recovery', () => {
  describe('for a saga’s own run', () => {
    // prettier-ignore
    for (const [what, row, run, facts, expected] of [
      ['no run and no record', { record: undefined }, UNKNOWN, {}, 'orphaned'],
      ['no run', {}, UNKNOWN, {}, 'look for repair'],
      ['no run and no repair', {}, UNKNOWN, { hasRepair: false }, 'start'],
      ['no run, and a cancel', CANCELLED, UNKNOWN, { hasRepair: false }, 'start cancelled'],
      ['no run, but a repair', {}, UNKNOWN, { hasRepair: true }, 'repair'],
      ['no run, after an abort', UNDO, UNKNOWN, { hasRepair: false }, 'repair'],
      ['another saga’s run', {}, OF_OTHER_SAGA, {}, 'delete row'],
      ['a terminated run', {}, CLOSED, {}, 'repair as started'],
      ['a completed run', {}, CONFIRMED, {}, 'save result'],
      ['a saved commit', {}, CONFIRMED, { savedDecision: 'keep' }, 'saved'],
      ['a saved compensation', {}, COMPENSATED, { savedDecision: 'undo' }, 'saved'],
      ['an overruled commit', {}, CONFIRMED, { savedDecision: 'undo' }, 'repair'],
      ['an open run', {}, LOST, {}, 'check version'],
      ['a run that goes forward', {}, { taskAttempt: 99 }, CURRENT, 'running'],
      ['a lost activity', {}, LOST, CURRENT, 'terminate, repair as started'],
      ['a cancel', CANCELLED, IN_TASK, CURRENT, 'check task for 3'],
      ['an abort', UNDO, IN_TASK, CURRENT, 'check task for 3'],
      ['a task that has long failed', NOTED, IN_TASK, CURRENT, 'check task for 1'],
      ['a cancel of a healthy run', CANCELLED, IN_TASK, { ...CURRENT, isStuck: false }, 'cancel'],
      ['a healthy abort', UNDO, IN_TASK, { ...CURRENT, isStuck: false }, 'running'],
      ['a stuck abort', UNDO, IN_TASK, { ...CURRENT, isStuck: true }, 'terminate, repair as started'],
      ['an idle outdated run', {}, IDLE, OUTDATED, 'look for stuck call'],
      ['one with a stuck call', UNDO, IDLE, { ...OUTDATED, hasStuckCall: true }, 'running'],
      ['one without a stuck call', {}, IDLE, { ...OUTDATED, hasStuckCall: false }, 'read row again'],
      ['one with a lost activity', {}, LOST, OUTDATED, 'read row again'],
      ['one that is undecided', {}, IN_TASK, outdatedWith({}), 'replace'],
      ['one with a stored cancel', {}, IN_TASK, outdatedWith(CANCELLED), 'replace cancelled'],
      ['one with its own cancel', {}, { ...IN_TASK, isCancelRequested: true }, outdatedWith({}), 'replace cancelled'],
      ['one that has aborted', {}, IN_TASK, outdatedWith(UNDO), 'terminate, repair'],
      ['one that has ended', {}, IN_TASK, outdatedWith({ ...UNDO, status: 'cancelled' }), 'terminate, ended'],
    ] as const) {
      it(`${what}: ${expected}`, () => {
        const action = nextAction({ goal: 'resume', row: aRow(row), run: aRun(run), ...facts });
        assert.equal(inWords(action), expected);
      });
    }
  });

  describe('for a repair', () => {
    // prettier-ignore
    for (const [what, run, facts, expected] of [
      ['none', UNKNOWN, {}, 'start repair'],
      ['a terminated one', CLOSED, {}, 'start repair'],
      ['a completed one', COMPENSATED, {}, 'save result'],
      ['a saved one', CONFIRMED, { savedDecision: 'undo' }, 'saved'],
      ['an open one', IN_TASK, {}, 'check version'],
      ['a current one', IN_TASK, CURRENT, 'check task for 10'],
      ['a healthy one', IN_TASK, { ...CURRENT, isStuck: false }, 'running'],
      ['a stuck one', IN_TASK, { ...CURRENT, isStuck: true }, 'terminate, start repair'],
      ['a lost activity', LOST, CURRENT, 'terminate, start repair'],
      ['an outdated one in a task', IN_TASK, OUTDATED, 'terminate, start repair'],
      ['an idle outdated one', IDLE, OUTDATED, 'look for stuck call'],
      ['one with a stuck call', IDLE, { ...OUTDATED, hasStuckCall: true }, 'running'],
      ['one without a stuck call', IDLE, { ...OUTDATED, hasStuckCall: false }, 'terminate, start repair'],
    ] as const) {
      it(`${what}: ${expected}`, () => {
        const row = aRow(UNDO);
        const known = { goal: 'repair', row, record: row.record!, run: aRun(run) } as const;
        assert.equal(inWords(nextAction({ ...known, ...facts })), expected);
      });
    }
  });

  describe('for a run that stays open', () => {
    const stuckRow = (step: object) => ({ status: 'needs_attention', steps: [step] });
    const settled = { compensationState: 'done', compensationEndedAt: LONG_AGO };
    const SETTLED = { steps: [settled] };
    const WAS_STUCK = stuckRow(settled);
    const JUST_SETTLED = stuckRow({ ...settled, compensationEndedAt: NOW.toISOString() });
    const RETRIED = stuckRow({ compensationState: 'stuck', interventions: [{ action: 'retry' }] });
    const RESOLVED = stuckRow({
      compensationState: 'stuck',
      interventions: [{ action: 'resolve' }],
    });
    const WAITING = { steps: [{ state: 'running', waitingSince: LONG_AGO }] };
    const HAS_WAITED = { steps: [{ state: 'done', waitingSince: LONG_AGO, endedAt: LONG_AGO }] };
    const SAME_STATUS = { searchAttributes: { Status: 'processing' } };
    const CHECKED = { hasWaitChecks: true };
    const FORWARD_ONLY = { definition: { isForwardOnly: true } };
    const [NOTE, FACTS] = ['write note', 'store history facts'];

    // prettier-ignore
    for (const [what, row, run, facts, expected] of [
      ['an outdated run', WAS_STUCK, IDLE, OUTDATED, ['send actions']],
      ['a run in a call', {}, IN_CALL, {}, [NOTE]],
      ['an idle run', SETTLED, IDLE, {}, [NOTE, FACTS]],
      ['a wait that both show', WAITING, SAME_STATUS, CHECKED, [NOTE]],
      ['a wait with another status', WAITING, IDLE, CHECKED, [NOTE, FACTS]],
      ['a wait that has ended', HAS_WAITED, IDLE, CHECKED, [NOTE, FACTS, 'release']],
      ['the same with polls', HAS_WAITED, IDLE, {}, [NOTE, FACTS]],
      ['a settled call after a reset', WAS_STUCK, RESET, {}, [NOTE, FACTS, 'release']],
      ['a settled call in a repair', SETTLED, IDLE, { workflowId: 'repair' }, [NOTE, FACTS, 'release']],
      ['a retried call', RETRIED, IDLE, {}, [NOTE, FACTS, 'send actions']],
      ['a missed resolve', RESOLVED, IDLE, {}, [NOTE, FACTS, 'repeat resolves']],
      ['a resolve during a task', RESOLVED, IN_TASK, {}, [NOTE, FACTS, 'send actions']],
      ['a lost result', WAS_STUCK, IDLE, {}, [NOTE, FACTS, 'release']],
      ['a lost result of a step', HAS_WAITED, IDLE, FORWARD_ONLY, [NOTE, FACTS, 'release']],
      ['a backoff after a new result', JUST_SETTLED, BACKING_OFF, {}, [NOTE, FACTS, 'release']],
      ['a backoff after an old result', WAS_STUCK, BACKING_OFF, {}, [NOTE, FACTS]],
    ] as const) {
      it(`${what}: ${expected.join(', ')}`, () => {
        const actions = nextAction({
          goal: 'sync',
          row: aRow(row),
          workflowId: 'own',
          run: aRun(run),
          isOutdated: false,
          definition: { searchAttributes: { id: 'Id', status: 'Status' } },
          hasWaitChecks: false,
          nowMs: NOW.getTime(),
          ...facts,
        });
        assert.deepEqual(actions, expected);
      });
    }
  });

  describe('for a run that may wait in vain', () => {
    for (const [what, run, facts, expected] of [
      ['a closed run', CLOSED, {}, 'leave'],
      ['another saga’s run', { ...LOST, ...OF_OTHER_SAGA }, {}, 'leave'],
      ['a lost activity', LOST, {}, 'terminate'],
      ['an open run', IDLE, {}, 'check version'],
      ['an outdated run', IN_TASK, OUTDATED, 'terminate'],
      ['a run in a call', IN_CALL, CURRENT, 'leave'],
      ['a backoff', BACKING_OFF, CURRENT, 'signal'],
      ['a backoff after the end', BACKING_OFF, { ...CURRENT, hasEnded: true }, 'leave'],
      ['an idle run after the end', IDLE, { ...CURRENT, hasEnded: true }, 'signal'],
    ] as const) {
      it(`${what}: ${expected}`, () => {
        const known = { goal: 'release', id: 'ORD-1', hasEnded: false, run: aRun(run) } as const;
        assert.equal(nextAction({ ...known, ...facts }).do, expected);
      });
    }

    it('is asked about a confirmed saga only if its run can be left waiting', () => {
      const both = ['confirmed', 'cancelled'];
      assert.deepEqual(statusesToRelease({}, {}), ['cancelled']);
      assert.deepEqual(statusesToRelease({ isForwardOnly: true }, {}), both);
      assert.deepEqual(statusesToRelease({}, { sweep: {} }), both);
      assert.deepEqual(statusesToRelease({}, { sagaOfOutdatedInput: Object }), both);
    });
  });
});

describe('an earlier run', () => {
  for (const [what, isFirstStart, workflowId, runId, expected] of [
    ['the first start', true, 'own', 'first', 'none'],
    ['a start from the row', false, 'own', 'first', 'possible'],
    ['a reset of the first start', true, 'own', 'second', 'known'],
    ['a repair', false, 'repair', 'first', 'known'],
  ] as const) {
    it(`is ${expected} for ${what}`, () => {
      const run = { workflowId, runId, firstRunId: 'first' };
      assert.equal(earlierRunOf({ workflowId: 'own', isFirstStart }, run), expected);
    });
  }
});
