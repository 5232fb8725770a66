import type { TestMutant, Tests } from './mutant.ts';

const pivot = (grep: string): Tests => ({
  files: ['test/saga/pivot.test.ts'],
  grep,
});

const WRITES = 'src/saga/postgres/state-writes.ts';

/** One mistake for each guard that keeps a saga from being compensated beside its pivot's effect. */
export const PIVOT_MUTANTS: readonly TestMutant[] = [
  {
    name: 'an abort that trusts an earlier write of the histories',
    mistake: 'no restore comes between two transactions',
    tests: pivot('a restore of Postgres just before the decision'),
    edits: [
      {
        file: WRITES,
        find: 'if (row && history) row = await writer.write(tx, saga, row, history);',
        replace: '',
      },
    ],
  },
  {
    name: 'an abort that stores its steps beside an open pivot',
    mistake: 'a pending compensation decides nothing',
    tests: pivot('is not repeated by a repair'),
    edits: [
      { file: WRITES, find: 'if (row && pivotIn(steps)) {', replace: 'if (row) {' },
      { file: WRITES, find: '{ steps: forward }', replace: '{ steps: steps ?? forward }' },
    ],
  },
  {
    name: 'a cancel stops the commit after a pivot',
    mistake: 'a stored cancel always comes in time',
    tests: pivot('is stuck after an undeclared failure'),
    edits: [{ file: WRITES, find: ' && !pivotIn(write.steps)', replace: '' }],
  },
  {
    name: 'a worker notes a pivot as done',
    mistake: 'a repair needs only to know that the call has succeeded',
    tests: pivot('gives a repair its result'),
    edits: [{ file: 'src/saga/worker/attempt-notes.ts', find: ' || isPivot', replace: '' }],
  },
  {
    name: 'a rejection beside a call in doubt',
    mistake: 'a compensation follows every rejection',
    tests: {
      files: ['test/saga/pivot-contract.test.ts'],
      grep: 'a forward-only step',
    },
    edits: [
      {
        file: 'src/saga/participant/remote-step.ts',
        find: 'if (isOpen && !(await staysRejected(key, row, attempt))) continue;',
        replace: '',
      },
    ],
  },
];
