import assert from 'node:assert/strict';
import { formatMoney } from '../../src/domain/money.ts';
import { cancelledOutcome, stepsAfter } from '../../src/saga/common/index.ts';
import type { StepRecord } from '../../src/saga/common/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { anOrder } from '../support/orders.ts';

describe('the steps of an order whose row was lost', () => {
  for (const [reason, payment, inventory] of [
    ['payment-declined', ['refused', 'none'], ['pending', 'none']],
    ['out-of-stock', ['done', 'done'], ['refused', 'none']],
    ['inventory-unavailable', ['done', 'done'], ['unknown', 'done']],
    ['order-cancelled', ['unknown', 'done'], ['unknown', 'done']],
    ['resolved-by-operator', ['unknown', 'resolved'], ['unknown', 'resolved']],
  ] as const) {
    it(`are derived from its outcome: ${reason}`, () => {
      const steps = stepsAfter(
        orderSaga,
        'ORD-1',
        ['payment', 'inventory'],
        cancelledOutcome(reason),
      );

      assert.deepEqual(
        steps.map(({ state, compensationState }) => [state, compensationState]),
        [payment, inventory],
      );
    });
  }
});

describe('the text about an order’s money', () => {
  it('has the decimals of its currency', () => {
    const amounts = ['USD', 'JPY', 'KWD'].map((currency) => formatMoney(4_500, currency));

    assert.deepEqual(amounts, ['$45.00', '¥4,500', 'KWD\u00a04.500']);
  });

  it('says "Never charged" in the workflow’s details only if no money can have moved', () => {
    const described = (payment: Partial<StepRecord>) =>
      orderSaga.describe?.(anOrder({ amountMinor: 1_000, currency: 'JPY' }), [
        {
          name: 'payment',
          key: '',
          compensationKey: '',
          state: 'unknown',
          compensationState: 'none',
          ...payment,
        },
      ]);
    const compensated = (outcome: string) =>
      ({ compensationState: 'done', details: { outcome } }) as const;

    for (const [payment, statement] of [
      [{ state: 'refused' }, 'Never charged'],
      [
        { state: 'refused', compensationState: 'stuck' },
        'May have been charged ¥1,000, refund needs an operator',
      ],
      [{ state: 'pending' }, 'Not charged'],
      [{ state: 'running' }, 'Payment of ¥1,000 in progress'],
      [{ state: 'unknown' }, 'May have been charged ¥1,000'],
      [{ state: 'done' }, 'Charged ¥1,000'],
      [compensated('voided'), 'Never charged'],
      [compensated('refunded'), 'Refunded ¥1,000'],
      [compensated('already-refunded'), 'Refunded ¥1,000'],
    ] as const) {
      assert.equal(described(payment), statement, JSON.stringify(payment));
    }
  });
});
