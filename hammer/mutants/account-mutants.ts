import type { TestMutant, Tests } from './mutant.ts';

const ACCOUNT = 'src/domain/account';

const domain = (grep: string): Tests => ({ files: ['test/domain/account.test.ts'], grep });
const stories = (grep: string): Tests => ({
  files: ['test/domain/account.property.test.ts'],
  grep,
});
const stack = (grep: string): Tests => ({ files: ['test/e2e/interrupted/account.test.ts'], grep });

/** Mistakes in what an order says that it owes. */
export const ACCOUNT_MUTANTS: readonly TestMutant[] = [
  {
    name: 'a debt paid by any later refund',
    mistake: 'a refund after a failure is its replacement',
    tests: stories('exactly once'),
    edits: [
      {
        file: `${ACCOUNT}/debts/failed-refunds.ts`,
        find: 'predatesAccount(order, knownMs) && !replacedIdOf',
        replace: '!replacedIdOf',
      },
    ],
  },
  {
    name: 'a debt that forgets money paid outside',
    mistake: 'the provider knows of all that has gone back',
    tests: domain('a hold beside money that was paid outside'),
    edits: [
      {
        file: `${ACCOUNT}/allocation/balance.ts`,
        find: 'Math.max(0, left) : Infinity',
        replace: 'left + paidOutside : Infinity',
      },
    ],
  },
  {
    name: 'a debt with a budget of its own',
    mistake: 'staff follow one instruction at a time',
    tests: domain('two retries that do not both fit'),
    edits: [{ file: `${ACCOUNT}/debts/debts.ts`, find: 'budget -= draws;', replace: '' }],
  },
  {
    name: 'a debt paid by a pending refund',
    mistake: 'a pending refund succeeds',
    tests: domain('keeps a hold until the pending refund'),
    edits: [
      { file: `${ACCOUNT}/allocation/held-resolves.ts`, find: '!isPending && (', replace: '(' },
    ],
  },
  {
    name: 'a debt paid outside in any amount',
    mistake: 'an operator knows what is due',
    tests: stack('takes only what is due'),
    edits: [
      {
        file: 'src/api/money/resolve-rules.ts',
        find: '(isTold || amountDue === debt.amount)',
        replace: '(isTold || true)',
      },
    ],
  },
  {
    name: 'a debt replaced twice',
    mistake: 'the remainder caps a replacement',
    tests: stack('is replaced once'),
    edits: [
      {
        file: 'src/api/money/refund-rules.ts',
        find: 'if (notOwed !== undefined) return notOwed;',
        replace: '',
      },
    ],
  },
  {
    name: 'a debt withdrawn during its call',
    mistake: 'a stuck call is not in flight',
    tests: stack('waits for a call in flight'),
    edits: [
      {
        file: 'src/money/operators/holds.ts',
        find: 'if (call.isInFlight) isDone',
        replace: 'if (false) isDone',
      },
      {
        file: 'src/saga/postgres/calls.ts',
        find: ' and not exists (select from jsonb_each(c.leases) where ${IS_LIVE})',
        replace: '',
      },
    ],
  },
  {
    name: 'a debt replaced while it is in question',
    mistake: 'staff read the instruction before they press Replace',
    tests: domain('offers no replacement'),
    edits: [
      {
        file: `${ACCOUNT}/debts/failed-debts.ts`,
        find: 'refund: !isDisputed && about.length === 0',
        replace: 'refund: !isDisputed',
      },
    ],
  },
  {
    name: 'a debt paid before an older hold',
    mistake: 'a dashboard refund counts for the hold of whoever makes it',
    tests: domain('two holds, of which'),
    edits: [
      {
        file: `${ACCOUNT}/debts/refund-debts.ts`,
        find: 'return older ?',
        replace: 'return older && !older ?',
      },
    ],
  },
  {
    name: 'a debt paid twice in one second',
    mistake: 'two refunds never have the same time',
    tests: domain('counts a dashboard refund as in flight'),
    edits: [{ file: `${ACCOUNT}/checks/overpaid.ts`, find: 'sent)) <= 0', replace: 'sent)) < 0' }],
  },
];
