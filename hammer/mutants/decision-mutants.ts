import type { TestMutant, Tests } from './mutant.ts';

const CHECK = 'src/money/mirror/commit-check.ts';
const START_OVER = 'src/saga/workflow/start-over.ts';

const COMMIT: Tests = { files: ['test/orders/commit-check.test.ts'] };
const STEPS: Tests = { files: ['test/saga/start-over.test.ts'] };

/** Mistakes in whether an order is committed, and whether a step starts over. */
export const DECISION_MUTANTS: readonly TestMutant[] = [
  {
    name: 'commit: no check',
    mistake: 'a notification always comes before the commit',
    tests: COMMIT,
    edits: [
      {
        file: 'src/money/before-commit.ts',
        find: 'saga !== orderSaga.workflow',
        replace: 'saga === orderSaga.workflow',
      },
    ],
  },
  {
    name: 'commit: a later run counts as quick',
    mistake: 'the run that commits has made the payment',
    tests: COMMIT,
    edits: [{ file: CHECK, find: 'return isFirstRun && times', replace: 'return times' }],
  },
  {
    name: 'commit: a retry counts as the only call',
    mistake: 'a payment is made by its last attempt',
    tests: COMMIT,
    edits: [{ file: CHECK, find: 'attempts === 1 && ', replace: '' }],
  },
  {
    name: 'commit: a failed read is ignored',
    mistake: 'a payment that cannot be read is untouched',
    tests: COMMIT,
    edits: [{ file: CHECK, find: 'if (mayRetry) throw err;', replace: '' }],
  },
  {
    name: 'start-over: none after the queue',
    mistake: 'a deadline passes only if the service fails',
    tests: STEPS,
    edits: [
      {
        file: START_OVER,
        find: "if (kind === 'queued') return runActivity(withNewDeadline(failed, 0));",
        replace: '',
      },
    ],
  },
  {
    name: 'start-over: last chances without end',
    mistake: 'a call never stops its worker',
    tests: STEPS,
    edits: [{ file: START_OVER, find: 'isLastChance = true;', replace: '' }],
  },
  {
    name: 'start-over: late starts without end',
    mistake: 'a backlog ends before an outage does',
    tests: STEPS,
    edits: [{ file: START_OVER, find: 'lateStarts += 1;', replace: '' }],
  },
  {
    name: 'start-over: a limit without end',
    mistake: 'a service that returns 429 serves the call in the end',
    tests: STEPS,
    edits: [
      {
        file: START_OVER,
        find: 'return stalledMs >= deadlineMs * STALLED_DEADLINES.least;',
        replace: 'return false;',
      },
    ],
  },
];
