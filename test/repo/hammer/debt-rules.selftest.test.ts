import assert from 'node:assert/strict';
import { check } from '../../../hammer/checks/check.ts';
import type { Entry, Invoke, Overpayment, RefundDocument } from '../../../hammer/journal.ts';
import { changeDocument, cleanRun, CONFIRMED, event, journalOf } from './clean-run.ts';
import { refund, release } from './clean-run.ts';

const FIRST = `REF-${'1'.repeat(32)}`;
const SECOND = `REF-${'2'.repeat(32)}`;
const THIRD = `REF-${'3'.repeat(32)}`;
const START_MS = Date.parse('2026-01-01T00:00:00Z');
const at = (second: number): string => new Date(START_MS + second * 1_000).toISOString();

/** What has happened to the confirmed order of 101. Its refunds were requested at second 20. */
interface Story {
  readonly listed: readonly RefundDocument[];
  /** The provider's refunds: key, amount and second. */
  readonly paid?: readonly (readonly [string, number, number])[];
  /** Requests: second, fields, status, and the refund that the response names. */
  readonly sent?: readonly (readonly [number, Partial<Invoke>, number, string?])[];
  readonly overpaid?: readonly Overpayment[];
  readonly isRestocked?: true;
}

const own = (refundId: string, amount: number, status: string): RefundDocument => ({
  refundId,
  orderId: CONFIRMED,
  amount,
  status,
  origin: 'api',
  restock: false,
  items: [],
  needsAttention: false,
  createdAt: at(20),
  steps: [{ name: 'refund', state: status === 'failed' ? 'refused' : 'done' }],
});

const withdrawn = (refundId: string, amount: number): RefundDocument => ({
  ...own(refundId, amount, 'failed'),
  failureCode: 'withdrawn',
});

const CALL = `${FIRST}:refund`;
const WITHDRAW = { request: 'withdraw-refund', refundId: FIRST } as const;
const LATE_CALL = { cause: 'late-call', refundId: FIRST, payments: ['re_own'] };

describe('checker.selftest: debts', () => {
  describe('a withdrawn call', () => {
    const clean: Story = {
      listed: [withdrawn(FIRST, 30)],
      sent: [[25, { ...WITHDRAW, step: 'refund' }, 202]],
    };
    const paidLate: Story = {
      ...clean,
      listed: [{ ...withdrawn(FIRST, 30), status: 'succeeded' }],
      paid: [[CALL, 30, 27]],
      overpaid: [LATE_CALL],
    };

    it('passes every rule if it has done nothing', () => {
      assert.deepEqual(findingsOf(clean, /./), []);
    });

    it('passes every rule if it was in flight, and its order was overpaid', () => {
      assert.deepEqual(findingsOf(paidLate, /./), []);
    });

    it('may succeed and restock if the withdrawal finds that it has paid', () => {
      const listed = [own(FIRST, 30, 'succeeded')];

      assert.deepEqual(
        findingsOf({ ...clean, listed, paid: [[CALL, 30, 24]], isRestocked: true }),
        [],
      );
    });

    for (const [flaw, story] of [
      ['was withdrawn by no operator', { ...clean, sent: [[25, WITHDRAW, 409]] }],
      ['was sent after its withdrawal', { ...paidLate, paid: [[CALL, 30, 35]] }],
      ['was restocked after its withdrawal', { ...clean, isRestocked: true }],
      ['counts after its withdrawal', { ...clean, listed: [own(FIRST, 30, 'succeeded')] }],
      [
        'has paid after its withdrawal, and its order was never overpaid',
        { ...paidLate, overpaid: [] },
      ],
    ] satisfies [string, Story][]) {
      it(`is caught if it ${flaw}`, () => {
        assert.deepEqual(findingsOf(story), [`I29: ${FIRST} ${flaw}`]);
      });
    }
  });

  describe('a failed refund of 30 that is replaced twice', () => {
    const replace = (key: string) => ({ request: 'refund', key, replaces: FIRST }) as const;
    const sent = [
      [30, replace('a'), 202, SECOND],
      [40, replace('b'), 202, THIRD],
    ] as const;
    const listedWith = (third: RefundDocument) => [
      own(FIRST, 30, 'failed'),
      own(SECOND, 18, 'succeeded'),
      third,
    ];

    it('is allowed up to what it owed', () => {
      assert.deepEqual(findingsOf({ listed: listedWith(own(THIRD, 12, 'succeeded')), sent }), []);
    });

    it('is caught beyond that, even if a replacement has failed', () => {
      assert.deepEqual(findingsOf({ listed: listedWith(own(THIRD, 13, 'failed')), sent }), [
        `I30: ${FIRST} owed 30, and was replaced with 31`,
      ]);
    });

    it('is allowed beyond that if a replacement was withdrawn', () => {
      const withdrawal = [45, { ...WITHDRAW, refundId: THIRD, step: 'refund' }, 202] as const;

      assert.deepEqual(
        findingsOf({ listed: listedWith(withdrawn(THIRD, 13)), sent: [...sent, withdrawal] }),
        [],
      );
    });

    it('is caught after its own withdrawal', () => {
      const listed = listedWith(own(THIRD, 12, 'succeeded'));

      assert.deepEqual(findingsOf({ listed, sent: [...sent, [35, WITHDRAW, 202]] }), [
        `I30: ${FIRST} was replaced after its withdrawal`,
      ]);
    });

    it('is caught if it has not failed', () => {
      const listed = [own(FIRST, 30, 'succeeded'), own(SECOND, 18, 'succeeded')];

      assert.deepEqual(findingsOf({ listed, sent }), [
        `I30: ${FIRST} owed 0, and was replaced with 18`,
      ]);
    });
  });

  describe('an overpaid order whose call has refunded 30 at second 30', () => {
    const IN_FLIGHT = { cause: 'refund-in-flight', refundId: FIRST, payments: ['re_own', 're_1'] };
    const EXCESS = { cause: 'more-than-charge', payments: ['re_own', 're_1'] };
    const outside = (amount: number, status = 202): Story['sent'] & {} => [
      [25, { request: 'resolve-refund', refundId: FIRST, paidOutside: true, amount }, status],
    ];
    const naming: Story['sent'] = [
      [29, { request: 'retry-refund', refundId: FIRST, inAdditionTo: ['re_1'] }, 202],
    ];

    for (const [what, sign, dashboardAt, sent, isCaught] of [
      ['after a payment outside', LATE_CALL, 40, outside(30), false],
      ['after a payment outside that was refused', LATE_CALL, 40, outside(30, 409), true],
      ['by the call of another refund', { ...LATE_CALL, refundId: SECOND }, 40, outside(30), true],
      ['by a Dashboard refund during the call', IN_FLIGHT, 28, [], false],
      ['by a Dashboard refund after the call', IN_FLIGHT, 32, [], true],
      ['by a Dashboard refund long before the request', IN_FLIGHT, 2, [], true],
      ['by a Dashboard refund that a retry has named', IN_FLIGHT, 28, naming, true],
      ['with 102 returned', EXCESS, 40, outside(22), false],
      ['with 101 returned', EXCESS, 40, outside(21), true],
    ] as const) {
      it(`is ${isCaught ? 'caught' : 'allowed'} ${what}`, () => {
        const findings = findingsOf({
          listed: [own(FIRST, 30, 'succeeded')],
          paid: [
            [CALL, 30, 30],
            ['re_1', 50, dashboardAt],
          ],
          sent,
          overpaid: [sign],
        });

        const finding = `I31: is overpaid by ${sign.cause} of ${sign.payments.join()}, without cause`;
        assert.deepEqual(findings, isCaught ? [finding] : []);
      });
    }
  });
});

/** @param invariants by default those about debts, because most stories leave out what the others need. */
function findingsOf(story: Story, invariants = /I29|I30|I31/): string[] {
  const { listed, paid = [], sent = [], overpaid = [], isRestocked } = story;
  const run = cleanRun();
  const amountRefunded = paid.reduce((sum, [, amount]) => sum + amount, 0);
  changeDocument(run, CONFIRMED, { amountRefunded }, listed);
  for (const [key, amount, second] of paid)
    run.payment.push({ ...refund(1, amount), key, createdAt: at(second) });
  if (isRestocked) run.inventory.push({ ...release(1), key: `${FIRST}:restock` });
  for (const { refundId, amount, status, failureCode } of listed) {
    for (const end of new Set([failureCode ? 'failed' : status, status]))
      run.others.push({ ...event(CONFIRMED, `refund.${end}`, refundId), amount });
  }
  run.others.push({ type: 'overpaid', orderId: CONFIRMED, causes: overpaid });
  const later = sent.flatMap(([second, fields, status, refundId], index) => {
    const id = 100 + index;
    const headers = { ...(refundId && { location: `/refunds/${refundId}` }) };
    const entries: Entry[] = [
      { type: 'invoke', id, request: 'read', tenant: 'operator', orderId: CONFIRMED, ...fields },
      { type: 'ok', id, status, headers, body: '{}' },
    ];
    return entries.map((entry) => ({ ...entry, atMs: second * 1_000 }));
  });
  const earlier = journalOf(run).map((entry) =>
    entry.type === 'plan' ? { ...entry, nowMs: START_MS } : entry,
  );
  return check([...earlier, ...later])
    .filter(({ invariant }) => invariants.test(invariant))
    .map(({ invariant, what }) => `${invariant}: ${what}`);
}
