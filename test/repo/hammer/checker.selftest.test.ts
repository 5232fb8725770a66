import assert from 'node:assert/strict';
import { check } from '../../../hammer/checks/check.ts';
import type { Invariant } from '../../../hammer/checks/violation.ts';
import {
  CANCELLED,
  charge,
  cleanRun,
  CONFIRMED,
  confirmed,
  intentOf,
  journalOf,
} from './clean-run.ts';
import { orderId, place, refund, release, remove, reserve, SOLD_OUT } from './clean-run.ts';
import type { Run } from './clean-run.ts';

/** Gives the run a check that every order has passed, and these effects of `points` in the confirmed order. */
const withPoints =
  (...kinds: readonly ('done' | 'compensated')[]) =>
  (run: Run) =>
    run.others.push({
      type: 'step-ledger',
      lines: [
        ...run.payment.map(({ orderId }) => ({ kind: 'done' as const, name: 'fraud', orderId })),
        { kind: 'done', name: 'label', orderId: CONFIRMED },
        ...kinds.map((kind) => ({ kind, name: 'points', orderId: CONFIRMED })),
      ],
    });

/** Each planted violation, with the invariants that must catch it. */
const PLANTED: Readonly<Record<string, readonly [readonly Invariant[], (run: Run) => void]>> = {
  'a double charge': [
    ['I1', 'I2', 'I3'],
    (run) => run.payment.push({ ...charge(1, 101), key: `${CONFIRMED}:pay:again` }),
  ],
  'a shop’s step that took effect twice': [['I23'], withPoints('done', 'done')],
  'a shop’s step that was skipped': [['I23'], withPoints()],
  'a shop’s step that was compensated in a confirmed order': [
    ['I23'],
    withPoints('done', 'compensated'),
  ],
  'a double refund': [
    ['I2', 'I3', 'I5'],
    (run) => run.payment.push({ ...refund(2, 103), key: `${SOLD_OUT}:comp:pay:again` }),
  ],
  'a refund of a confirmed order': [['I3'], (run) => run.payment.push(refund(1, 101))],
  'a lost refund': [
    ['I3'],
    (run) => remove(run.payment, ({ kind, orderId: id }) => kind === 'refund' && id === SOLD_OUT),
  ],
  'a late charge after the cancel': [
    ['I3'],
    (run) => {
      remove(run.payment, ({ orderId: id }) => id === CANCELLED);
      run.payment.push(charge(3, 107, 60));
    },
  ],
  'a partial refund': [
    ['I2', 'I3', 'I4'],
    (run) => {
      remove(run.payment, ({ kind, orderId: id }) => kind === 'refund' && id === SOLD_OUT);
      run.payment.push(refund(2, 50));
    },
  ],
  'a refund without a charge': [
    ['I2', 'I3', 'I4'],
    (run) => remove(run.payment, ({ kind, orderId: id }) => kind === 'charge' && id === SOLD_OUT),
  ],
  'a stock leak': [['I6', 'I7'], (run) => remove(run.inventory, ({ kind }) => kind === 'release')],
  'an oversold SKU': [
    ['I6'],
    (run) => {
      run.reserved = 2;
      run.inventory.push({ ...reserve(1), items: [{ sku: 'DEFAULT', quantity: 10 }] });
    },
  ],
  'stock released twice': [
    ['I6', 'I7'],
    (run) => run.inventory.push({ ...release(3), key: `${CANCELLED}:comp:inv:again` }),
  ],
  'compensations in the wrong order': [
    ['I9'],
    (run) => {
      remove(run.inventory, ({ kind }) => kind === 'release');
      run.inventory.push(release(3, 40));
    },
  ],
  'an orphan charge': [['I8'], (run) => run.payment.push(charge(9, 109))],
  'a history that does not replay': [
    ['I15'],
    (run) =>
      run.others.push({
        type: 'unreplayable',
        run: 'order-1/1',
        orderId: CONFIRMED,
        message: 'nondeterminism',
      }),
  ],
  'a stuck order': [
    ['I10'],
    (run) => run.others.push({ type: 'unfinished', orderId: CANCELLED, status: 'processing' }),
  ],
  'a confirmation without a charge': [
    ['I3'],
    (run) => remove(run.payment, ({ orderId: id }) => id === CONFIRMED),
  ],
};

/** Violations that only the responses show, not the ledgers. */
const PLANTED_RESPONSES: Readonly<Record<string, readonly [Invariant, (run: Run) => void]>> = {
  'a response that changes by a byte': ['I11', (run) => place(run, 1, `${confirmed(1)} `)],
  'a second order for one key': ['I1', (run) => place(run, 1, confirmed(2))],
  'two bodies accepted for one key': [
    'I11',
    (run) => place(run, 1, confirmed(1), { intent: intentOf(1, 113), amount: 113 }),
  ],
  'an order of another tenant': ['I13', (run) => place(run, 1, confirmed(1), { tenant: 'south' })],
  'an acknowledged order that is gone': [
    'I12',
    (run) => place(run, 8, confirmed(8), {}, `/orders/${orderId(8)}`),
  ],
  'a key without a final response': ['I10', (run) => place(run, 7, '{}', {}, undefined, 503)],
  'a confirmation of a declined order': [
    'I3',
    (run) => place(run, 1, confirmed(1), { mayConfirm: false }),
  ],
  'a malformed request that is accepted': [
    'I14',
    (run) =>
      run.others.push(
        { type: 'invoke', id: 99, request: 'malformed', tenant: 'north' },
        { type: 'ok', id: 99, status: 201, headers: {}, body: confirmed(1) },
      ),
  ],
  'a 500': ['API', (run) => place(run, 1, '{}', {}, undefined, 500)],
};

describe('checker.selftest: orders', () => {
  it('finds nothing in a clean run', () => {
    assert.deepEqual(check(journalOf(cleanRun())), []);
  });

  for (const [what, [invariants, plant]] of Object.entries(PLANTED)) {
    it(`catches ${what}`, () => {
      const run = cleanRun();
      plant(run);

      const found = new Set(check(journalOf(run)).map(({ invariant }) => invariant));

      assert.deepEqual(
        invariants.filter((invariant) => !found.has(invariant)),
        [],
        `found only ${[...found].join(', ')}`,
      );
    });
  }

  for (const [what, [invariant, plant]] of Object.entries(PLANTED_RESPONSES)) {
    it(`catches ${what}`, () => {
      const run = cleanRun();
      plant(run);

      const found = check(journalOf(run)).map((violation) => violation.invariant);

      assert.ok(found.includes(invariant), `found only ${found.join(', ')}`);
    });
  }

  it('detects a lost refund only by comparing the ledger with what clients saw', () => {
    const run = cleanRun();
    remove(run.payment, ({ kind, orderId: id }) => kind === 'refund' && id === SOLD_OUT);

    const found = new Set(check(journalOf(run)).map(({ invariant }) => invariant));

    assert.deepEqual([...found], ['I3', 'I20']);
  });

  it('allows a compensation that an operator acted on to come last', () => {
    const run = cleanRun();
    remove(run.inventory, ({ kind }) => kind === 'release');
    run.inventory.push(release(3, 40));
    const asked = { request: 'retry-undo', tenant: 'operator', step: 'inventory' } as const;
    run.others.push({ type: 'invoke', id: 99, orderId: CANCELLED, ...asked });

    assert.deepEqual(check(journalOf(run)), []);
  });

  it('ignores a service’s response to an operator’s direct call', () => {
    const run = cleanRun();
    const asked = { request: 'by-hand', tenant: 'operator', step: 'payment' } as const;
    run.others.push(
      { type: 'invoke', id: 99, orderId: CANCELLED, downstreamKey: 'by-hand', ...asked },
      { type: 'ok', id: 99, status: 500, headers: {}, body: '{}' },
    );

    assert.deepEqual(check(journalOf(run)), []);
  });
});
