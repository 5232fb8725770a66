import assert from 'node:assert/strict';
import { stepsAfter } from '../../src/saga/common/index.js';
import type { CancelReason } from '../../src/orders/responses.js';
import { moneyAtStake } from '../../src/domain/money.js';

describe('the steps of an order whose row was lost', () => {
  for (const [reason, payment, inventory] of [
    ['payment-declined', ['refused', 'none'], ['pending', 'none']],
    ['out-of-stock', ['done', 'done'], ['refused', 'none']],
    ['inventory-unavailable', ['done', 'done'], ['unknown', 'done']],
    ['order-cancelled', ['unknown', 'done'], ['unknown', 'done']],
    ['resolved-by-operator', ['unknown', 'resolved'], ['unknown', 'resolved']],
  ] as const satisfies readonly (readonly [CancelReason, unknown, unknown])[]) {
    it(`are told from its end: ${reason}`, () => {
      const steps = stepsAfter({ answerVersion: 1, status: 'cancelled', reason }, 'ORD-1');

      assert.deepEqual(
        steps.map(({ state, compensationState }) => [state, compensationState]),
        [payment, inventory],
      );
    });
  }
});

describe('what people read of an order’s money', () => {
  it('says that nothing is held only where nothing can be', () => {
    const said = (state: 'pending' | 'refused' | 'running' | 'unknown' | 'done') =>
      moneyAtStake('1000 JPY', { state, compensationState: 'none' });

    assert.deepEqual(
      [said('pending'), said('refused'), said('running'), said('unknown'), said('done')],
      [
        'nothing is held',
        'nothing is held',
        '1000 JPY may be charged',
        '1000 JPY may be charged',
        '1000 JPY charged',
      ],
    );
  });
});
