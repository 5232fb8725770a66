import assert from 'node:assert/strict';
import type { SagaOutcome } from '../../src/saga/common/index.ts';
import { contradictionsIn } from '../../src/cli/evidence/contradictions.ts';
import type { Evidence } from '../../src/cli/evidence/evidence.ts';
import { anOrder } from '../support/orders.ts';
import {
  AT,
  TOMBSTONE,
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
} from './evidence.ts';

const { orderId } = ORDER;
const confirmedOrder = evidenceOf(CONFIRMED);
const cancelledOrder = evidenceOf(SOLD_OUT);
const record = confirmedOrder.claims[0]!;
const call = { operation: 'charge', key: payment.key, effect: true, status: 201, at: AT } as const;

const CASES: readonly (readonly [string, Evidence, RegExp])[] = [
  ['two charges', withPayment(confirmedOrder, [CHARGE, CHARGE]), /2 lines of charge/],
  [
    'a confirmed order without its charge',
    withPayment(confirmedOrder, []),
    /confirmed with 0 charges/,
  ],
  [
    'a confirmed order that was refunded',
    withPayment(confirmedOrder, [CHARGE, REFUND]),
    /and has a refund/,
  ],
  [
    'a confirmed order without its reservation',
    { ...confirmedOrder, inventory: { ledger: [], calls: [] } },
    /confirmed with 0 reservations/,
  ],
  [
    'a cancelled order that keeps the money',
    withPayment(cancelledOrder, [CHARGE]),
    /charge has no refund/,
  ],
  ['a refund without a charge', withPayment(cancelledOrder, [REFUND]), /refund without a charge/],
  [
    'a charge that is lost',
    withPayment(cancelledOrder, []),
    /charge is recorded as done, but is not in/,
  ],
  [
    'a reservation that was rejected',
    { ...cancelledOrder, inventory: { ledger: [RESERVE], calls: [] } },
    /reservation is recorded as rejected, but is in/,
  ],
  [
    'a charge under a blocked key',
    withPayment(cancelledOrder, [TOMBSTONE, CHARGE, REFUND]),
    /that was blocked/,
  ],
  [
    'another amount',
    withPayment(confirmedOrder, [{ ...CHARGE, amount: 1 }]),
    /not of what the order is of/,
  ],
  [
    'another currency',
    withPayment(confirmedOrder, [{ ...CHARGE, currency: 'EUR' }]),
    /not of what/,
  ],
  [
    'other items',
    { ...confirmedOrder, inventory: { ledger: [{ ...RESERVE, items: [] }], calls: [] } },
    /a reserve is not of what/,
  ],
  ['another key', withPayment(confirmedOrder, [{ ...CHARGE, key: 'k' }]), /a charge has the key k/],
  [
    'a call under another key',
    { ...confirmedOrder, payment: { ledger: [CHARGE], calls: [{ ...call, key: 'k' }] } },
    /was called with the key k/,
  ],
  [
    'an effect without a ledger entry',
    { ...cancelledOrder, payment: { ledger: [], calls: [call] } },
    /took effect at .* and has no line/,
  ],
  [
    'two idempotency records',
    { ...confirmedOrder, claims: [record, record] },
    /2 idempotency records name/,
  ],
  [
    'an idempotency record that is still processing',
    { ...confirmedOrder, claims: [{ ...record, status: 'processing' }] },
    /record is processing, and the order is confirmed/,
  ],
  [
    'an idempotency record of another workflow',
    { ...confirmedOrder, claims: [{ ...record, workflowId: 'order-x' }] },
    /names the workflow order-x/,
  ],
  [
    'another stored response',
    { ...confirmedOrder, claims: [{ ...record, answerBody: '{}' }] },
    /stored response, 201/,
  ],
  [
    'a second order before the key expired',
    {
      ...confirmedOrder,
      others: [{ ...confirmedOrder.order, id: anOrder().orderId, status: 'processing' }],
    },
    /second order before it expired/,
  ],
  [
    'a workflow of another order',
    withWorkflow(confirmedOrder, { memo: { resourceId: 'x' } }),
    /started for x/,
  ],
  [
    'a workflow of another request',
    withWorkflow(confirmedOrder, { memo: { resourceId: orderId, requestHash: 'x' } }),
    /a request other than/,
  ],
  [
    'a workflow with another outcome',
    withWorkflow(confirmedOrder, { result: SOLD_OUT }),
    /ended cancelled/,
  ],
  ['a workflow that has failed', withWorkflow(confirmedOrder, { status: 'FAILED' }), /has failed/],
];

describe('the records of an order', () => {
  it('agree for a confirmed and for a cancelled order', () => {
    assert.deepEqual(
      [contradictionsIn(confirmedOrder), contradictionsIn(cancelledOrder)],
      [[], []],
    );
  });

  for (const [what, evidence, says] of CASES) {
    it(`are contradicted by ${what}`, () => {
      assert.match(contradictionsIn(evidence).join('\n'), says);
    });
  }

  it('are not contradicted by a charge that an operator has resolved', () => {
    const outcome: SagaOutcome = {
      answerVersion: 1,
      status: 'cancelled',
      reason: 'resolved-by-operator',
    };

    const byHand = [CHARGE, { ...REFUND, key: 'by-hand' }];

    assert.deepEqual(contradictionsIn(withPayment(evidenceOf(outcome), [CHARGE])), []);
    assert.deepEqual(contradictionsIn(withPayment(evidenceOf(outcome), byHand)), []);
    assert.match(
      contradictionsIn(withPayment(cancelledOrder, byHand)).join(),
      /has the key by-hand/,
    );
  });

  it('are not contradicted by an earlier order of the same key, after the key expired', () => {
    const before = new Date(PLACED.getTime() - 1);
    const earlier = {
      ...confirmedOrder.order,
      id: anOrder().orderId,
      createdAt: before,
      updatedAt: before,
    };

    assert.deepEqual(contradictionsIn({ ...confirmedOrder, others: [earlier] }), []);
  });

  it('are not contradicted by an expired idempotency record, workflow or list of calls', () => {
    const { payment: paid, ...rest } = confirmedOrder;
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
