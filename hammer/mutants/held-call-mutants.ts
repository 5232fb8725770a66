import type { TestMutant, Tests } from './mutant.ts';

const FACTS = 'src/domain/account/facts/order-facts.ts';
const DUES = 'src/domain/account/allocation/held-resolves.ts';
const REVIEW = 'src/money/operators/holds.ts';
const CALLS = 'src/orders/store/held-calls.ts';

const testsIn =
  (file: string) =>
  (grep: string): Tests => ({ files: [file], grep });
const guard = testsIn('test/orders/call-guard.test.ts');
const domain = testsIn('test/domain/held-resolves.test.ts');
const stack = testsIn('test/e2e/interrupted/held-calls.test.ts');

/** Mistakes in what keeps a call that returns money from being sent, and in how a held resolve counts. */
export const HELD_CALL_MUTANTS: readonly TestMutant[] = [
  {
    name: 'a guard for equal amounts only',
    mistake: 'staff refund one refund at a time',
    tests: guard('against a duplicate'),
    edits: [
      {
        file: 'src/domain/account/allocation/allocate.ts',
        find: '? dashboardRefundsFor(own, record).filter(isLive)',
        replace:
          '? dashboardRefundsFor(own, record).filter((one) => isLive(one) && one.amount === own.amount)',
      },
    ],
  },
  {
    name: 'a retry that overrides every dashboard refund',
    mistake: 'an operator has seen them all',
    tests: guard('that a retry has named'),
    edits: [
      { file: FACTS, find: '!inAdditionTo.includes(id)', replace: 'inAdditionTo.length === 0' },
    ],
  },
  {
    name: 'a hold that stops no call',
    mistake: 'nobody retries a resolved call',
    tests: guard('while a resolve holds it'),
    edits: [
      {
        file: CALLS,
        find: 'is not null as "isHeld"',
        replace: 'is not null and false as "isHeld"',
      },
    ],
  },
  {
    name: 'a held attempt that counts as an attempt',
    mistake: 'every attempt is alike',
    tests: guard('which stays so'),
    edits: [
      {
        file: 'src/money/activities.ts',
        find: 'if (isAttempt) await note(call);',
        replace: 'await note(call);',
      },
    ],
  },
  {
    name: 'a call released by an old retry',
    mistake: 'a retry is never in a backup',
    tests: guard('only after a retry through the API'),
    edits: [
      {
        file: 'migrations/orders/0037.do.restores.sql',
        find: 'last_attempt_at = new.at',
        replace: 'last_attempt_at = now()',
      },
    ],
  },
  {
    name: 'a dashboard refund that pays two resolves',
    mistake: 'an order has one held resolve',
    tests: domain('comes before a later one'),
    edits: [{ file: DUES, find: '(rest.get(id) ?? 0) - amount', replace: 'rest.get(id) ?? 0' }],
  },
  {
    name: 'a part that counts beside its resolve',
    mistake: 'a resolve takes a whole refund',
    tests: domain('leaves what it does not need'),
    edits: [
      {
        file: 'src/domain/account/allocation/matched-refunds.ts',
        find: 'amount > 0 ? { ...one, amount } : []',
        replace: 'amount > 0 ? one : []',
      },
    ],
  },
  {
    name: 'a resolve that takes effect unpaid',
    mistake: 'an operator pays at once',
    tests: stack('stays pending and says what to pay'),
    edits: [
      { file: REVIEW, find: "read !== 'failed' && due.isPaid", replace: "read !== 'failed'" },
    ],
  },
  {
    name: 'an amount to pay during a call',
    mistake: 'no call is in flight at a resolve',
    tests: stack('while its call is in flight'),
    edits: [
      { file: REVIEW, find: 'call.isInFlight && hold.amountDue === undefined', replace: 'false' },
    ],
  },
  {
    name: 'an event for a refund that a resolve takes',
    mistake: 'a dashboard refund is always other money',
    tests: stack('sends neither of two refunds'),
    edits: [
      { file: 'src/money/mirror/money-events.ts', find: '!joinable.has(id) && ', replace: '' },
    ],
  },
];
