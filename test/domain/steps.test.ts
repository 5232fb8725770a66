import assert from 'node:assert/strict';
import { formatMoney, moneyAtStake } from '../../src/domain/money.js';
import { cancelled, stepsAfter } from '../../src/saga/common/index.js';
import { orderSaga } from '../../src/workflows/order-saga.js';

describe('the steps of an order whose row was lost', () => {
  for (const [reason, payment, inventory] of [
    ['payment-declined', ['refused', 'none'], ['pending', 'none']],
    ['out-of-stock', ['done', 'done'], ['refused', 'none']],
    ['inventory-unavailable', ['done', 'done'], ['unknown', 'done']],
    ['order-cancelled', ['unknown', 'done'], ['unknown', 'done']],
    ['resolved-by-operator', ['unknown', 'resolved'], ['unknown', 'resolved']],
  ] as const) {
    it(`are told from its end: ${reason}`, () => {
      const steps = stepsAfter(orderSaga, 'ORD-1', ['payment', 'inventory'], cancelled(reason));

      assert.deepEqual(
        steps.map(({ state, compensationState }) => [state, compensationState]),
        [payment, inventory],
      );
    });
  }
});

describe('what people read of an order’s money', () => {
  it('has the decimals of its currency', () => {
    const amounts = ['USD', 'JPY', 'KWD'].map((currency) => formatMoney(4_500, currency));

    assert.deepEqual(amounts, ['$45.00', '¥4,500', 'KWD\u00a04.500']);
  });

  it('says that nothing is held only where nothing can be', () => {
    const said = (state: 'pending' | 'refused' | 'running' | 'unknown' | 'done') =>
      moneyAtStake('1000 JPY', [
        { name: 'payment', key: '', compensationKey: '', state, compensationState: 'none' },
      ]);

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
