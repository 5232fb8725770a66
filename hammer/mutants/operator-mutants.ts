import type { TestMutant, Tests } from './mutant.ts';

const LEASES: Tests = { files: ['test/saga/call-leases.test.ts'] };
const CANCELS: Tests = { files: ['test/saga/cancelled-attempt.test.ts'] };
const library = (grep: string): Tests => ({
  files: ['test/saga/stuck-calls.test.ts', 'test/saga/stuck-calls-restored.test.ts'],
  grep,
});
const model = (grep: string): Tests => ({
  files: ['test/e2e/interrupted/stuck-sagas.model.test.ts'],
  grep,
});

const ATTEMPT = 'src/saga/worker/attempt.ts';
const LEASED_CALL = 'src/saga/worker/leased-call.ts';
const CALLS = 'src/saga/postgres/calls.ts';
const DERIVED = 'src/saga/postgres/derived-state.ts';
const ACTIONS = 'src/saga/postgres/stuck-calls.ts';
const RECOVERY = 'src/saga/client/recovery/next-action.ts';

/** One mistake for each guard that keeps an operator and a service from both paying. */
export const OPERATOR_MUTANTS: readonly TestMutant[] = [
  {
    name: 'a resolve aborts a refund in flight',
    mistake: 'a forward-only step can be aborted like any forward call',
    tests: CANCELS,
    edits: [{ file: ATTEMPT, find: ' || isForwardOnly === true', replace: '' }],
  },
  {
    name: 'a terminate aborts a compensation in flight',
    mistake: 'nobody needs the result of a run that has ended',
    tests: CANCELS,
    edits: [
      { file: ATTEMPT, find: ' || context.cancellationDetails?.notFound === true', replace: '' },
    ],
  },
  {
    name: 'a lease after a resolve',
    mistake: 'every run hears of a resolve before its next call',
    tests: LEASES,
    edits: [{ file: CALLS, find: 'not c.is_blocked and ', replace: '' }],
  },
  {
    name: 'a lease that does not hold up a resolve',
    mistake: 'no other run has a call in flight',
    tests: LEASES,
    edits: [{ file: DERIVED, find: ' && !call.isInFlight', replace: '' }],
  },
  {
    name: 'a lease shorter than its call',
    mistake: 'every call ends within two seconds',
    tests: LEASES,
    edits: [
      {
        file: LEASED_CALL,
        find: '(timeoutMs + LEASE_MARGIN_MS)',
        replace: 'Math.min(timeoutMs, LEASE_MARGIN_MS)',
      },
    ],
  },
  {
    name: 'a lease that forgets a lost response',
    mistake: 'a call that failed had no effect',
    tests: LEASES,
    edits: [
      { file: DERIVED, find: 'call.isInDoubt || call.isAbandoned', replace: 'call.isAbandoned' },
    ],
  },
  {
    name: 'a resolve beats a success',
    mistake: 'the operator has the last word',
    tests: LEASES,
    edits: [
      {
        file: DERIVED,
        find: 'call.result ?? {}',
        replace: 'call.isBlocked ? {} : (call.result ?? {})',
      },
    ],
  },
  {
    name: 'a resolve that trusts an unverified row',
    mistake: 'a row is up to date even if Temporal cannot confirm it',
    tests: LEASES,
    edits: [
      {
        file: ACTIONS,
        find: " === 'resolve' && !isVerified",
        replace: " === 'retry' && !isVerified",
      },
    ],
  },
  {
    name: 'a lease that forgets a lost worker',
    mistake: 'a worker that died made no call',
    tests: LEASES,
    edits: [
      { file: DERIVED, find: 'call.isInDoubt || call.isAbandoned', replace: 'call.isInDoubt' },
    ],
  },
  {
    name: 'a second resolve of one step',
    mistake: 'two operators never resolve the same step',
    tests: library('takes only a repeat of that resolve afterwards'),
    edits: [
      {
        file: ACTIONS,
        find: 'resolve === undefined || isRepeat(request, resolve)',
        replace: 'true',
      },
    ],
  },
  {
    name: 'a resolve that skips the histories',
    mistake: 'a row that says stuck is not from a backup',
    tests: library('cannot be resolved if it has succeeded since the backup'),
    edits: [
      {
        file: 'src/saga/client/operator.ts',
        find: 'await succeedsInTime(storeHistoryFacts(row))',
        replace: 'true',
      },
    ],
  },
  {
    name: 'a later run that skips the histories',
    mistake: 'Postgres has every resolve, also after a restore',
    tests: library('is not made by a reset run if the repair had the resolve'),
    edits: [
      {
        file: LEASED_CALL,
        find: "needsAllRuns || earlierRun === 'possible'",
        replace: '!context.isFirstStart',
      },
    ],
  },
  {
    name: 'a first run that skips its own history',
    mistake: 'a workflow handles a signal before its next attempt starts',
    tests: model('a resolve that no worker has handled'),
    edits: [
      { file: LEASED_CALL, find: ' || activityInfo().scheduleToCloseTimeoutMs === 0', replace: '' },
    ],
  },
  {
    name: 'a resolve that only an abort has seen',
    mistake: 'every action reaches a history as a signal',
    tests: library('was told of the resolve only when it aborted'),
    edits: [
      {
        file: 'src/saga/client/recovery/run-facts.ts',
        find: 'actionsIn(dealtWith)',
        replace: 'actionsIn(dealtWith.slice(0, 0))',
      },
    ],
  },
  {
    name: 'a reconciler that skips the histories',
    mistake: 'a running workflow keeps its row up to date',
    tests: library('is stuck again if its row is from before the abort'),
    edits: [
      {
        file: RECOVERY,
        find: 'if (!isBusy && ',
        replace: 'if (isBusy && ',
      },
    ],
  },
  {
    name: 'a result that only Postgres has',
    mistake: 'a workflow hears of every result of its own calls',
    tests: { files: ['test/saga/lost-results.test.ts'] },
    edits: [
      {
        file: RECOVERY,
        find: 'if (mayLackResult && ',
        replace: 'if (mayLackResult && followsRun && ',
      },
    ],
  },
  {
    name: 'an early signal counts as a resolve',
    mistake: 'a workflow accepts every signal in its history',
    tests: library('but no signal from before it was stuck'),
    edits: [
      {
        file: 'src/saga/client/recovery/run-facts.ts',
        find: ' || (!isAccepted && !isStoredAction(payload))',
        replace: '',
      },
    ],
  },
  {
    name: 'a repeated resolve takes the next step',
    mistake: 'a request without a step always means the stuck one',
    tests: model('does not write off the restock when a resolve is repeated'),
    edits: [{ file: ACTIONS, find: 'request.step ?? earlier?.name', replace: 'request.step' }],
  },
  {
    name: 'a restart beside a repair',
    mistake: 'a saga without its workflow has never started',
    tests: model('does not restart a deleted refund beside its repair'),
    edits: [{ file: RECOVERY, find: " === 'undo' || known.hasRepair)", replace: " === 'undo')" }],
  },
];
