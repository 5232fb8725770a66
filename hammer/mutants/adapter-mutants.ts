import type { TestMutant, Tests } from './mutant.ts';

const judge = (name: string, grep: string): Tests => ({
  files: [`test/services/stripe/${name}.test.ts`],
  grep,
});
const source = (name: string): string => `src/services/payment/${name}.ts`;

/** Mistakes with which the payment service would move or report the wrong amount at Stripe. */
export const ADAPTER_MUTANTS: readonly TestMutant[] = [
  {
    name: 'Stripe: a new key after any 5xx',
    mistake: 'Stripe stores every server error',
    tests: judge('account', 'a 503 that Stripe has not stored'),
    edits: [
      {
        file: source('stripe/errors'),
        find: 'isCreate && !isReplay',
        replace: 'isCreate && isReplay',
      },
    ],
  },
  {
    name: 'Stripe: an account fault as a decline',
    mistake: 'every 400 is about the customer',
    tests: judge('account', 'alerts, declines nothing'),
    edits: [
      {
        file: source('stripe/errors'),
        find: 'if (isAboutAccount(error.raw as RawError))',
        replace: 'if (isAboutAccount({}))',
      },
    ],
  },
  {
    name: 'Stripe: a decline without a cancel',
    mistake: 'a declined payment can never be paid',
    tests: judge('adapter', 'is cancelled before it is declined'),
    edits: [
      {
        file: source('adapter/charges'),
        find: " || seen.payment.status === 'declined'",
        replace: '',
      },
    ],
  },
  {
    name: 'Stripe: a charge that ignores a restore',
    mistake: 'a charge without a row is new',
    tests: judge('adapter', 'does not charge again'),
    edits: [
      {
        file: source('adapter/charges'),
        find: '!isCreated(before) && (await',
        replace: 'isCreated(before) && (await',
      },
    ],
  },
  {
    name: 'Stripe: a void that ignores a restore',
    mistake: 'a charge without a row took no money',
    tests: judge('adapter', 'refunds a lost charge'),
    edits: [
      { file: source('adapter/compensation'), find: 'await recovery.adoptLost();', replace: '' },
    ],
  },
  {
    name: 'Stripe: a charge after its compensation',
    mistake: 'a charge never arrives after its refund',
    tests: judge('adapter', 'does not report a refunded charge as paid'),
    edits: [
      {
        file: source('adapter/charges'),
        find: 'if (row.isCompensated) throw',
        replace: "if (row.state === 'voided') throw",
      },
    ],
  },
  {
    name: 'Stripe: a compensation of the whole charge',
    mistake: 'nobody else refunds',
    tests: judge('adapter', 'refunds the 700 that remain'),
    edits: [
      {
        file: source('adapter/compensation'),
        find: 'send(context, row, row.amount - totalOf(refunds))',
        replace: 'send(context, row, row.amount)',
      },
    ],
  },
  {
    name: 'Stripe: a pending refund ends a compensation',
    mistake: 'a refund that Stripe accepts succeeds',
    tests: judge('adapter', 'does not send a pending or failed refund again'),
    edits: [
      {
        file: source('adapter/compensation'),
        find: "status === 'succeeded'",
        replace: "status !== 'failed'",
      },
    ],
  },
  {
    name: 'Stripe: a failed compensation is sent again',
    mistake: 'nobody repays a failed refund by other means',
    tests: judge('adapter', 'does not send a pending or failed refund again'),
    edits: [
      { file: source('adapter/compensation'), find: ' && !refunds.some(isOwn)', replace: '' },
    ],
  },
  {
    name: 'Stripe: a refund that skips the list',
    mistake: 'Stripe never forgets a key',
    tests: judge('adapter', 'is found in the list after Stripe forgot'),
    edits: [
      {
        file: source('adapter/refunds'),
        find: 'if (isPaid) await syncRefunds(context, row);',
        replace: '',
      },
    ],
  },
  {
    name: 'Stripe: a refund that is sent for ever',
    mistake: 'a key guards a refund for longer than a day',
    tests: judge('adapter', 'needs an operator after 23 hours'),
    edits: [{ file: source('adapter/refunds'), find: '23 * 3_600', replace: 'Infinity' }],
  },
  {
    name: 'Stripe: a new refund key after any error',
    mistake: 'a refund that got an error was not made',
    tests: judge('account', 'does not change the key of a refund'),
    edits: [
      {
        file: source('adapter/refunds'),
        find: 'if (isOldFault(error))',
        replace: 'if (error !== undefined)',
      },
    ],
  },
  {
    name: 'Stripe: a refund in our units',
    mistake: "Stripe's units are those of ISO 4217",
    tests: judge('adapter', 'and the ledger in ours'),
    edits: [
      {
        file: source('stripe/provider'),
        find: 'payment_intent: id,\n        amount: toStripeAmount(amount, currency),',
        replace: 'payment_intent: id, amount,',
      },
    ],
  },
  {
    name: 'Stripe: a partial capture counts in full',
    mistake: 'a payment takes the amount that was asked for',
    tests: judge('odd-payments', 'shows what a partial capture took'),
    edits: [
      { file: source('adapter/transitions'), find: ' && amount === row.amount', replace: '' },
    ],
  },
  {
    name: 'Stripe: totals of what was asked for',
    mistake: 'a payment has received its amount',
    tests: judge('odd-payments', 'shows what a partial capture took'),
    edits: [
      { file: source('stripe/totals'), find: 'intent.amount_received', replace: 'intent.amount' },
    ],
  },
  {
    name: 'Stripe: a resolution takes nothing',
    mistake: 'every prevented dispute was blocked',
    tests: judge('disputes', 'count a resolution as lost'),
    edits: [{ file: source('stripe/disputes'), find: "status: 'lost', ", replace: '' }],
  },
  {
    name: 'Stripe: a resolution counts twice',
    mistake: 'a resolution never has a refund',
    tests: judge('disputes', 'count a resolution and its refund once'),
    edits: [{ file: source('stripe/disputes'), find: 'match >= 0', replace: 'false' }],
  },
  {
    name: 'Stripe: only the newest dispute',
    mistake: 'a payment has one dispute',
    tests: judge('disputes', 'keep a lost one'),
    edits: [
      {
        file: source('stripe/disputes'),
        find: 'newestFirst.filter(',
        replace: 'newestFirst.slice(0, 1).filter(',
      },
    ],
  },
];
