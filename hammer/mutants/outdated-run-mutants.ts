import type { TestMutant, Tests } from './mutant.ts';

const RULE = 'src/saga/client/recovery/next-action.ts';
const RUNS = 'src/saga/client/temporal/runs.ts';

const outdated = (grep: string): Tests => ({
  files: ['test/workflows/outdated-runs.test.ts'],
  grep,
});

/** Mistakes in moving an order off a run of workflow version 1. */
export const OUTDATED_RUN_MUTANTS: readonly TestMutant[] = [
  {
    name: 'an outdated run restarted after its decision',
    mistake: 'a new run sees all that the old one has seen',
    tests: outdated('once it has decided to compensate'),
    edits: [
      { file: RULE, find: 'if (row.decision !== null)', replace: 'if (isFinal(row.status))' },
    ],
  },
  {
    name: 'an outdated run that loses its cancel',
    mistake: 'every cancel is in the row',
    tests: outdated('keeps a cancel that only'),
    edits: [{ file: RULE, find: ' || run.isCancelRequested === true', replace: '' }],
  },
  {
    name: 'an outdated run replaced twice',
    mistake: 'only one process recovers an order',
    tests: outdated('is replaced once'),
    edits: [
      {
        file: RUNS,
        find: "if ((await describeRun(client, workflowId, runId)).kind !== 'running') return false;",
        replace: '',
      },
    ],
  },
  {
    name: 'an outdated run replaced after its successor has completed',
    mistake: 'the run is still open when the start arrives',
    tests: outdated('buys once, if the second start arrives'),
    edits: [{ file: RUNS, find: "'ALLOW_DUPLICATE_FAILED_ONLY'", replace: "'ALLOW_DUPLICATE'" }],
  },
  {
    name: 'an outdated run of a confirmed order left open',
    mistake: 'the workflow of a confirmed order ends by itself',
    tests: outdated('is terminated if its order is confirmed'),
    edits: [{ file: RULE, find: ', sagaOfOutdatedInput].some', replace: '].some' }],
  },
];
