import assert from 'node:assert/strict';
import { check } from '../../../hammer/checks/check.ts';
import type { Entry, Invoke, RefundDocument, Timed } from '../../../hammer/journal.ts';
import { CANCELLED, changeDocument, cleanRun, CONFIRMED, event } from './clean-run.ts';
import { journalOf, refund, remove } from './clean-run.ts';
import type { Run } from './clean-run.ts';

const REFUND = `REF-${'1'.repeat(32)}`;
const START_MS = Date.parse('2026-01-01T00:00:00Z');
const at = (second: number): string => new Date(START_MS + second * 1_000).toISOString();

/** The entries after the clean run's, each at its second. */
type Later = readonly (readonly [number, Entry])[];

const due = (fields: object = {}): Entry => ({
  type: 'due',
  orderId: CONFIRMED,
  refundId: REFUND,
  isInDoubt: false,
  ...fields,
});

const told = (second: number, fields: Partial<Invoke>): Later => [
  [
    second,
    {
      type: 'invoke',
      id: 100,
      request: 'retry-refund',
      tenant: 'operator',
      orderId: CONFIRMED,
      refundId: REFUND,
      ...fields,
    },
  ],
  [second, { type: 'ok', id: 100, status: 202, headers: {}, body: '{}' }],
];

const fault = (name: string): Later => [
  [21, { type: 'fault', edge: 'start', name, inFlight: 1 }],
  [28, { type: 'fault', edge: 'end', name, inFlight: 1 }],
];

describe('checker.selftest: stopped and held calls', () => {
  describe('a refund that is sent after a Dashboard refund', () => {
    const BESIDE = [`I26: ${REFUND} was sent beside re_1, which no retry named`];

    for (const [what, sentAt, later, findings] of [
      ['is caught without a retry', 30, [], BESIDE],
      ['is caught after a plain retry', 30, told(25, {}), BESIDE],
      ['is caught if a retry names another', 30, told(25, { inAdditionTo: ['re_2'] }), BESIDE],
      ['is caught during a fault that delays no call', 30, fault('kill:api'), BESIDE],
      ['is allowed if a retry names it', 30, told(25, { inAdditionTo: ['re_1'] }), []],
      [
        'is allowed if that has paid a failed refund',
        30,
        told(25, { request: 'decide-refund', refundId: 'REF-3', paidBy: ['re_1'] }),
        [],
      ],
      ['is allowed if its call was in flight', 22, [], []],
      ['is allowed if a pause kept its call in flight', 30, fault('pause:worker'), []],
    ] as const) {
      it(what, () => assert.deepEqual(findingsOf(sentRun(sentAt, 20), later), findings));
    }

    for (const [amount, findings] of [
      [10, []],
      [9, BESIDE],
    ] as const) {
      it(`is ${findings.length > 0 ? 'caught' : 'allowed'} if a resolve has used up ${amount} of its 10`, () => {
        const run = sentRun(30, 20);
        const steps = [{ name: 'refund', state: 'resolved' }];
        changeDocument(run, CONFIRMED, {}, [OWN, { ...OWN, refundId: 'REF-3', amount, steps }]);

        const found = findingsOf(run, told(25, { request: 'resolve-refund', refundId: 'REF-3' }));

        assert.deepEqual(
          found.filter((one) => one.startsWith('I26')),
          findings,
        );
      });
    }

    it('is allowed if it was requested later', () => {
      assert.deepEqual(findingsOf(sentRun(30, 12), []), []);
    });
  });

  describe('a call that is sent after its hold said what was due', () => {
    const SENT = [`I27: ${REFUND}:refund was sent while its hold said what was due`];
    const lift = (second: number): Later => told(second, { liftHold: true });

    for (const [what, later, findings] of [
      ['is caught after a plain retry', [[28, due()], ...told(29, {})], SENT],
      ['is caught if only an earlier hold was lifted', [...lift(20), [28, due()]], SENT],
      ['is caught long after an unknown outcome', [[20, due({ isInDoubt: true })]], SENT],
      ['is allowed soon after an unknown outcome', [[28, due({ isInDoubt: true })]], []],
      ['is allowed after a lift', [[28, due()], ...lift(29)], []],
    ] as const) {
      it(what, () => assert.deepEqual(findingsOf(sentRun(30, 12), later), findings));
    }

    it('is caught if it is a compensation', () => {
      const later: Later = [[5, { type: 'due', orderId: CANCELLED, isInDoubt: false }]];

      assert.match(findingsOf(cleanRun(), later).join(), /^I27: ORD-\d+:comp:pay was sent/);
    });
  });

  describe('a contradiction about a resolved refund that was paid under its own key', () => {
    const explained: Entry = { type: 'explain', orderId: CONFIRMED, exitCode: 5, out: 'twice' };

    for (const [what, dashboardAt, findings] of [
      ['is allowed after a later Dashboard refund', 35, []],
      ['is caught without one', 12, ['I21: explain exits with 5: twice']],
    ] as const) {
      it(what, () => {
        const run = sentRun(30, dashboardAt);
        const steps = [{ name: 'refund', state: 'resolved' }];
        changeDocument(run, CONFIRMED, {}, [{ ...OWN, steps }, DASHBOARD]);

        assert.deepEqual(findingsOf(run, [[40, explained]]), findings);
      });
    }
  });

  describe('a resolved refund of 30 with 10 from the Dashboard and 20 paid outside', () => {
    const resolve = (amount: number): Later =>
      told(25, { request: 'resolve-refund', paidOutside: true, amount });

    it('is allowed if each unit counts once', () => {
      assert.deepEqual(findingsOf(resolvedRun(), resolve(20)), []);
    });

    it('is caught if less was due', () => {
      assert.deepEqual(findingsOf(resolvedRun(), resolve(15)), [
        `I27: ${REFUND} has 20 paid outside, of 15 due`,
      ]);
    });

    it('is caught if nobody has paid the 10', () => {
      const run = resolvedRun();
      remove(run.payment, ({ key }) => key === 're_1');

      assert.deepEqual(findingsOf(run, resolve(20)), [
        'I20: shows amountRefunded 30, not 20',
        'I28: the events report 30 as refunded, not 20',
      ]);
    });

    it('is caught if the Dashboard refund is listed and announced too', () => {
      const run = resolvedRun([DASHBOARD]);

      assert.deepEqual(findingsOf(run, resolve(20)), [
        'I18: amountRefunded is 30, not 40',
        'I28: the events report 40 as refunded, not 30',
      ]);
    });

    it('is caught if `explain` finds a contradiction', () => {
      const explained: Entry = { type: 'explain', orderId: CONFIRMED, exitCode: 5, out: 'twice' };

      assert.deepEqual(findingsOf(resolvedRun(), [...resolve(20), [40, explained]]), [
        'I21: explain exits with 5: twice',
      ]);
    });

    it('passes if `explain` reports an operator’s direct call that the service has rejected', () => {
      const downstreamKey = `by-hand:${CONFIRMED}:payment`;
      const asked = { request: 'by-hand', tenant: 'operator', step: 'payment' } as const;

      const findings = findingsOf(resolvedRun(), [
        ...resolve(20),
        [38, { type: 'invoke', id: 99, orderId: CONFIRMED, downstreamKey, ...asked }],
        [39, { type: 'ok', id: 99, status: 400, headers: {}, body: '{}' }],
        [40, { type: 'explain', orderId: CONFIRMED, exitCode: 5, out: downstreamKey }],
      ]);

      assert.deepEqual(findings, []);
    });
  });
});

const OWN: RefundDocument = {
  refundId: REFUND,
  orderId: CONFIRMED,
  amount: 30,
  status: 'succeeded',
  origin: 'api',
  restock: false,
  items: [],
  needsAttention: false,
  createdAt: at(15),
  steps: [{ name: 'refund', state: 'done' }],
};
const DASHBOARD = { ...OWN, refundId: 'REF-2', origin: 'provider', amount: 10, steps: [] };

function sentRun(sentAt: number, dashboardAt: number): Run {
  const run = runWith([OWN, DASHBOARD], 40, dashboardAt);
  run.payment.push({ ...refund(1, 30), key: `${REFUND}:refund`, createdAt: at(sentAt) });
  return run;
}

function resolvedRun(others: readonly RefundDocument[] = []): Run {
  const interventions = [{ paidOutside: true, amountLeft: 20 }] as const;
  const steps = [{ name: 'refund', state: 'resolved', interventions }];
  return runWith([{ ...OWN, steps }, ...others], 30, 20);
}

/** Staff have refunded 10 of the confirmed order. */
function runWith(listed: RefundDocument[], amountRefunded: number, dashboardAt: number): Run {
  const run = cleanRun();
  changeDocument(run, CONFIRMED, { amountRefunded }, listed);
  run.payment.push({ ...refund(1, 10), key: 're_1', createdAt: at(dashboardAt) });
  for (const { refundId, amount } of listed)
    run.others.push({ ...event(CONFIRMED, 'refund.succeeded', refundId), amount });
  return run;
}

function findingsOf(run: Run, later: Later): string[] {
  const journal = [
    ...journalOf(run).map((entry) =>
      entry.type === 'plan' ? { ...entry, nowMs: START_MS } : entry,
    ),
    ...later.map(([second, entry]): Timed<Entry> => ({ ...entry, atMs: second * 1_000 })),
  ];
  return check(journal).map(({ invariant, what }) => `${invariant}: ${what}`);
}
