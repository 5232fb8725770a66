import assert from 'node:assert/strict';
import type { SagaOutcome } from '../../src/saga/common/index.js';
import { contradictionsIn } from '../../src/cli/explain/contradictions.js';
import type { Evidence } from '../../src/cli/explain/evidence.js';
import { anOrder } from '../support/orders.js';
import {
  AT,
  BARRED,
  CHARGE,
  CONFIRMED,
  evidenceOf,
  ORDER,
  payment,
  PLACED,
  REFUND,
  RESERVE,
  SOLD_OUT,
  withPayment,
} from './evidence.js';

const { orderId } = ORDER;
const kept = evidenceOf(CONFIRMED);
const undone = evidenceOf(SOLD_OUT);
const claim = kept.claims[0]!;
const call = { operation: 'charge', key: payment.key, effect: true, status: 201, at: AT } as const;

const CASES: readonly (readonly [string, Evidence, RegExp])[] = [
  ['two charges', withPayment(kept, [CHARGE, CHARGE]), /2 lines of charge/],
  ['a confirmed order without its charge', withPayment(kept, []), /confirmed with 0 charges/],
  ['a confirmed order that was refunded', withPayment(kept, [CHARGE, REFUND]), /and has a refund/],
  [
    'a confirmed order without its reservation',
    { ...kept, inventory: { ledger: [], calls: [] } },
    /confirmed with 0 reservations/,
  ],
  ['a cancelled order that keeps the money', withPayment(undone, [CHARGE]), /charge has no refund/],
  ['a refund of nothing', withPayment(undone, [REFUND]), /refund without a charge/],
  ['a charge that is lost', withPayment(undone, []), /charge is recorded as done, but is not in/],
  [
    'a reservation that was refused',
    { ...undone, inventory: { ledger: [RESERVE], calls: [] } },
    /reservation is recorded as rejected, but is in/,
  ],
  [
    'a charge under a barred key',
    withPayment(undone, [BARRED, CHARGE, REFUND]),
    /that was blocked/,
  ],
  ['another amount', withPayment(kept, [{ ...CHARGE, amount: 1 }]), /not of what the order is of/],
  ['another currency', withPayment(kept, [{ ...CHARGE, currency: 'EUR' }]), /not of what/],
  [
    'other items',
    { ...kept, inventory: { ledger: [{ ...RESERVE, items: [] }], calls: [] } },
    /a reserve is not of what/,
  ],
  ['another key', withPayment(kept, [{ ...CHARGE, key: 'k' }]), /a charge has the key k/],
  [
    'a call under another key',
    { ...kept, payment: { ledger: [CHARGE], calls: [{ ...call, key: 'k' }] } },
    /was called with the key k/,
  ],
  [
    'an effect without a line',
    { ...undone, payment: { ledger: [], calls: [call] } },
    /took effect at .* and has no line/,
  ],
  ['two claims', { ...kept, claims: [claim, claim] }, /2 idempotency records name/],
  [
    'a claim that goes on',
    { ...kept, claims: [{ ...claim, status: 'processing' }] },
    /record is processing, and the order is confirmed/,
  ],
  [
    'a claim of another workflow',
    { ...kept, claims: [{ ...claim, workflowId: 'order-x' }] },
    /names the workflow order-x/,
  ],
  ['another answer', { ...kept, claims: [{ ...claim, answerBody: '{}' }] }, /stored response, 201/],
  [
    'a second order of the key in one life',
    { ...kept, others: [{ ...kept.order, id: anOrder().orderId, status: 'processing' }] },
    /second order before it expired/,
  ],
  [
    'a workflow of another order',
    withWorkflow(kept, { memo: { resourceId: 'x' } }),
    /started for x/,
  ],
  [
    'a workflow of another request',
    withWorkflow(kept, { memo: { resourceId: orderId, requestHash: 'x' } }),
    /a request other than/,
  ],
  ['a workflow that ended otherwise', withWorkflow(kept, { result: SOLD_OUT }), /ended cancelled/],
  ['a workflow that has failed', withWorkflow(kept, { status: 'FAILED' }), /has failed/],
];

describe('the records of an order', () => {
  it('are not contradicted by themselves', () => {
    assert.deepEqual([contradictionsIn(kept), contradictionsIn(undone)], [[], []]);
  });

  for (const [what, evidence, says] of CASES) {
    it(`are contradicted by ${what}`, () => {
      assert.match(contradictionsIn(evidence).join('\n'), says);
    });
  }

  it('are not contradicted by a charge that a person has settled', () => {
    const outcome: SagaOutcome = {
      answerVersion: 1,
      status: 'cancelled',
      reason: 'resolved-by-operator',
    };

    assert.deepEqual(contradictionsIn(withPayment(evidenceOf(outcome), [CHARGE])), []);
  });

  it('are not contradicted by an order of the same key whose life was over', () => {
    const before = new Date(PLACED.getTime() - 1);
    const earlier = { ...kept.order, id: anOrder().orderId, createdAt: before, updatedAt: before };

    assert.deepEqual(contradictionsIn({ ...kept, others: [earlier] }), []);
  });

  it('are not contradicted by what is forgotten: the claim, the workflow, the calls', () => {
    const { payment: paid, ...rest } = kept;
    const forgotten = { ...rest, claims: [], workflow: undefined };

    assert.deepEqual(
      contradictionsIn({ ...forgotten, payment: { ...paid, calls: undefined } }),
      [],
    );
  });
});

function withWorkflow(evidence: Evidence, change: Partial<Evidence['workflow']>): Evidence {
  return { ...evidence, workflow: { ...evidence.workflow!, ...change } };
}
