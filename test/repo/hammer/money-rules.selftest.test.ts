import assert from 'node:assert/strict';
import type { AuditRow, AuditRun, OrderDocument, RefundDocument } from '../../../hammer/journal.ts';
import { CANCELLED, changeDocument, cleanRun, CONFIRMED, event, findingsOf } from './clean-run.ts';
import { refund, remove, SOLD_OUT } from './clean-run.ts';
import type { Run } from './clean-run.ts';

const DISPUTE = { id: 'du_1', status: 'lost', amount: 60 };
const OUTSIDE = listed(CONFIRMED, 'provider', 40, 'succeeded');
const COMPENSATION = listed(SOLD_OUT, 'api', 103, 'failed');
const CONFIRMED_SHOWS = { amountRefunded: 40, dispute: DISPUTE };
const SOLD_OUT_SHOWS = { amountRefunded: 0, amountKept: 103, attention: ['money-kept'] };

const confirmedShows =
  (fields: Partial<OrderDocument>, refunds = [OUTSIDE]) =>
  (run: Run) =>
    changeDocument(run, CONFIRMED, fields, refunds);
const soldOutShows = (fields: Partial<OrderDocument>) => (run: Run) =>
  changeDocument(run, SOLD_OUT, fields, [COMPENSATION]);
const withoutEvent = (type: string) => (run: Run) =>
  remove(run.others, (entry) => entry.type === 'webhook' && entry.eventType === type);
const auditHas = (change: (audit: AuditRun) => Partial<AuditRun>) => (run: Run) => {
  const audit = run.others.find((entry) => entry.type === 'audit')!;
  Object.assign(audit, change(audit));
};
const firstRowHas = (fields: Partial<AuditRow>) =>
  auditHas(({ rows }) => ({ rows: rows.with(0, { ...rows[0]!, ...fields }) }));

const PLANTED: Readonly<Record<string, readonly [RegExp, (run: Run) => void]>> = {
  'an outside refund that does not count': [
    /^I20: shows amountRefunded 0, not 40/m,
    confirmedShows({ amountRefunded: 0 }),
  ],
  'an outside refund that is not listed': [
    /^I20: lists the outside refunds \[\]/m,
    confirmedShows({}, []),
  ],
  'an outdated dispute': [
    /^I20: shows dispute du_1 under_review/m,
    confirmedShows({ dispute: { ...DISPUTE, status: 'under_review' } }),
  ],
  'a failed refund that still counts': [
    /^I20: shows amountRefunded 103, not 0/m,
    soldOutShows({ amountRefunded: 103 }),
  ],
  'a failed refund that staff have not found in the queue': [
    /^I20: shows attention \[refund-owed\], not \[\]/m,
    confirmedShows({ attention: ['refund-owed'] }),
  ],
  'kept money without attention': [
    /^I20: shows attention \[\], not \[money-kept\]/m,
    soldOutShows({ attention: [] }),
  ],
  'kept money that nobody resolved': [
    /^I20: shows 103 as settled by no operator/m,
    soldOutShows({ attention: [], amountKept: 0, amountSettled: 103 }),
  ],
  'a compensation that was never sent': [
    /^I3: cancelled and holds 107/m,
    (run) => remove(run.payment, ({ key }) => key === `${CANCELLED}:comp:pay`),
  ],
  'a dispute without its event': [
    /^I19: order.disputed \(lost\) .* never/m,
    withoutEvent('order.disputed'),
  ],
  'kept money without its event': [
    /^I19: order.needs_attention .* never/m,
    withoutEvent('order.needs_attention'),
  ],
  'an outside refund without its event': [
    /^I19: refund.succeeded .* never/m,
    withoutEvent('refund.succeeded'),
  ],
  'an audit that skips an order': [
    /^I21: the audit has 0 rows/m,
    auditHas(({ rows }) => ({ rows: rows.slice(1) })),
  ],
  'an audit with another amount': [
    /^I21: the audit has 101 charged, 0 refunded/m,
    firstRowHas({ refunded: 0 }),
  ],
  'an audit with a false difference': [
    /^I21: the audit found \[wrong\], the checker \[\]/m,
    firstRowHas({ differences: 'wrong' }),
  ],
  'an audit that misses a difference': [
    /^I21: the audit found \[\], the checker \[shows/m,
    confirmedShows({ dispute: null }),
  ],
  'an audit that misses a lost dispute over refunded money': [
    /^I21: the audit found \[\], the checker \[.*has returned \d+ of 101/m,
    auditHas(({ changes }) => ({
      changes: changes.map((one) => ({
        ...one,
        dispute: one.dispute && { ...one.dispute, amount: 101 },
      })),
    })),
  ],
  'an audit that misses a foreign payment': [
    /^I21: the audit's payments without/m,
    auditHas(() => ({ foreignPayments: ['pi_1'] })),
  ],
  'an audit with wrong totals': [/^I21: the audit's totals/m, auditHas(() => ({ totals: [] }))],
  'an audit with a wrong exit code': [
    /^I21: the audit's exit code: \[5\], not \[0\]/m,
    auditHas(() => ({ exitCode: 5 })),
  ],
};

describe('checker.selftest: money', () => {
  it('finds nothing if the orders and the audit report every change at the provider', () => {
    assert.deepEqual(findingsOf(changedRun()), []);
  });

  for (const [amount, hasTakenMoney, expected] of [
    [53, true, []],
    [52, true, ['I2: holds 53 of 103']],
    [53, false, ['I2: holds 53 of 103']],
  ] as const) {
    it(`finds [${expected.join()}] if 50 of 103 are returned, and a dispute of ${amount} has ${hasTakenMoney ? '' : 'not '}taken its money`, () => {
      const run = cleanRun();
      remove(run.payment, ({ key }) => key === `${SOLD_OUT}:comp:pay`);
      run.payment.push(refund(2, 50));
      const dispute = { ...DISPUTE, amount, hasTakenMoney };
      const changes = [{ orderId: SOLD_OUT, dispute, failedRefunds: [] }];
      run.others.push({ type: 'provider-changes', changes });

      assert.deepEqual(
        findingsOf(run).filter((one) => one.startsWith('I2:')),
        expected,
      );
    });
  }

  for (const [what, [finding, plant]] of Object.entries(PLANTED)) {
    it(`catches ${what}`, () => {
      const run = changedRun();
      plant(run);

      assert.match(findingsOf(run).join('\n'), finding);
    });
  }
});

/** The confirmed order has an outside refund and a lost dispute. The sold-out order's refund has failed late. */
function changedRun(): Run {
  const run = cleanRun();
  run.payment.push({ ...refund(1, 40), key: 'outside:1' });
  remove(run.payment, ({ key }) => key === `${SOLD_OUT}:comp:pay`);
  changeDocument(run, CONFIRMED, CONFIRMED_SHOWS, [OUTSIDE]);
  changeDocument(run, SOLD_OUT, SOLD_OUT_SHOWS, [COMPENSATION]);
  const failed = { id: 're_1', key: `${SOLD_OUT}:comp:pay`, amount: 103, isLate: true };
  const changes = [
    {
      orderId: CONFIRMED,
      dispute: { ...DISPUTE, hasTakenMoney: true },
      failedRefunds: [],
    },
    { orderId: SOLD_OUT, dispute: null, failedRefunds: [failed] },
  ];
  const rows = [row(CONFIRMED, 101, 40, 60), row(SOLD_OUT, 103, 0, 0), row(CANCELLED, 107, 107, 0)];
  run.others.push(
    { type: 'provider-changes', changes },
    { ...event(CONFIRMED, 'refund.succeeded', OUTSIDE.refundId), amount: 40 },
    event(SOLD_OUT, 'refund.failed', COMPENSATION.refundId),
    { ...event(CONFIRMED, 'order.disputed'), topic: 'lost' },
    { ...event(SOLD_OUT, 'order.needs_attention'), topic: 'money-kept' },
    {
      type: 'audit',
      exitCode: 0,
      rows,
      totals: rows,
      lines: run.payment,
      changes,
      foreignPayments: [],
    },
  );
  return run;
}

function listed(orderId: string, origin: string, amount: number, status: string): RefundDocument {
  return {
    refundId: `REF-${amount}`,
    orderId,
    origin,
    amount,
    status,
    restock: false,
    items: [],
    needsAttention: false,
    steps: [],
  };
}

function row(orderId: string, charged: number, refunded: number, disputed: number): AuditRow {
  return { orderId, paymentId: '', status: '', charged, refunded, disputed, differences: '' };
}
