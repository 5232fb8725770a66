import assert from 'node:assert/strict';
import { changesOf, ledgerOf, openPaymentsOf } from '../../../hammer/stripe-records.ts';
import type { IntentRecord, RefundRecord } from '../../../hammer/stripe-records.ts';
import {
  CANCELLED,
  changeDocument,
  cleanRun,
  CONFIRMED,
  findingsOf,
  SOLD_OUT,
} from './clean-run.ts';

interface Account {
  readonly intents: IntentRecord[];
  readonly refunds: RefundRecord[];
  readonly confirmed: Set<string>;
}

const PLANTED: Readonly<Record<string, readonly [RegExp, (account: Account) => void]>> = {
  'a second intent that has captured': [
    /^I1: 2 charges/m,
    ({ intents }) => intents.push(intent('pi_twice', CONFIRMED, 101, 'succeeded')),
  ],
  'a confirmed order that has only a hold': [
    /^I3: confirmed for 101 and holds 0/m,
    ({ intents }) => (intents[0] = intent('pi_1', CONFIRMED, 101, 'requires_capture')),
  ],
  'a capture of another amount': [
    /^I3: confirmed for 101 and holds 100/m,
    ({ intents }) =>
      (intents[0] = { ...intent('pi_1', CONFIRMED, 101, 'succeeded'), amount_received: 100 }),
  ],
  'a compensation whose refund has failed': [
    /^I20: shows amountKept 0, not 107/m,
    ({ refunds }) => (refunds[0] = compensation('failed')),
  ],
  'a refund that stays pending': [
    /^I16: re_1 is still pending/m,
    ({ refunds }) => (refunds[0] = compensation('pending')),
  ],
  ...Object.fromEntries(
    ['requires_capture', 'requires_action', 'requires_payment_method', 'processing'].map(
      (status) => [
        `a cancelled order whose intent is ${status}`,
        [
          /^I16: pi_2 is still/m,
          ({ intents }: Account) => (intents[1] = intent('pi_2', SOLD_OUT, 103, status)),
        ] as const,
      ],
    ),
  ),
  'an intent that a late confirm could still pay': [
    /^I16: pi_orphan is still requires_confirmation/m,
    ({ confirmed }) => confirmed.add('pi_orphan'),
  ],
};

describe("checker.selftest: Stripe's records", () => {
  it('finds nothing in a clean account, which has an intent that was never confirmed', () => {
    assert.deepEqual(judge(cleanAccount()), []);
  });

  for (const [what, [finding, plant]] of Object.entries(PLANTED)) {
    it(`catches ${what}`, () => {
      const account = cleanAccount();
      plant(account);

      assert.match(judge(account).join('\n'), finding);
    });
  }
});

function judge(account: Account): string[] {
  const records = { ...account, disputes: [], failedLate: new Set<string>() };
  const run = { ...cleanRun(), payment: ledgerOf(records) };
  // Its hold was cancelled, so nothing was refunded.
  changeDocument(run, SOLD_OUT, { amountRefunded: 0 });
  run.others.push(
    { type: 'open-payments', payments: openPaymentsOf(records) },
    { type: 'provider-changes', changes: changesOf(records) },
  );
  return findingsOf(run);
}

function cleanAccount(): Account {
  return {
    intents: [
      intent('pi_1', CONFIRMED, 101, 'succeeded'),
      intent('pi_2', SOLD_OUT, 103, 'canceled'),
      intent('pi_3', CANCELLED, 107, 'succeeded'),
      intent('pi_orphan', CONFIRMED, 101, 'requires_confirmation'),
    ],
    refunds: [compensation('succeeded')],
    confirmed: new Set(['pi_1', 'pi_2', 'pi_3']),
  };
}

const COMMON = { currency: 'jpy', created: Date.parse('2026-01-01T00:00:13Z') / 1_000 };

function intent(id: string, orderId: string, amount: number, status: string): IntentRecord {
  return {
    ...COMMON,
    id,
    status,
    amount,
    capture_method: 'manual',
    amount_received: status === 'succeeded' ? amount : 0,
    metadata: { order_id: orderId, charge_key: `${orderId}:pay` },
  };
}

function compensation(status: string): RefundRecord {
  return {
    ...COMMON,
    id: 're_1',
    payment_intent: 'pi_3',
    status,
    amount: 107,
    metadata: { order_id: CANCELLED },
  };
}
