import type { TestMutant, Tests } from './mutant.ts';

const events = (grep: string): Tests => ({ files: ['test/webhooks/events.test.ts'], grep });

/** Mistakes in what is kept of an order: its key, its personal fields and its webhook events. */
export const RECORD_MUTANTS: readonly TestMutant[] = [
  {
    name: 'a purged key is new again',
    mistake: 'nobody repeats a request after a week',
    tests: { files: ['test/api/expired-keys.test.ts'], grep: 'names its order' },
    edits: [
      {
        file: 'src/saga/postgres/records.ts',
        find: 'rows.keepsKey ? sagas : undefined',
        replace: 'undefined',
      },
    ],
  },
  {
    name: 'a redaction despite a debt',
    mistake: 'an order that has ended owes nothing',
    tests: { files: ['test/api/redaction.test.ts'], grep: 'still owes money' },
    edits: [
      {
        file: 'src/orders/store/redaction.ts',
        find: ' || order.attention.length > 0',
        replace: '',
      },
    ],
  },
  {
    name: 'an old attempt counts for a resend',
    mistake: 'no attempt is in flight at a resend',
    tests: events('a resend ignores the result'),
    edits: [
      {
        file: 'src/webhooks/queue.ts',
        find: "round = $2 and status <> 'succeeded'",
        replace: "round >= $2 and status <> 'succeeded'",
      },
    ],
  },
  {
    name: 'a body from before a redaction',
    mistake: 'an event does not change while it is rendered',
    tests: events('is rendered again if it is redacted'),
    edits: [
      {
        file: 'src/webhooks/event-body.ts',
        find: 'xmin::text = $3',
        replace: '$3::text is not null',
      },
    ],
  },
];
