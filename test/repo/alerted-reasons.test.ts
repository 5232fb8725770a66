import assert from 'node:assert/strict';
import { OUTCOME_PROBLEMS } from '../../src/orders/responses.ts';
import { stepOf } from '../../src/saga/model/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { alertRules } from '../support/alerts.ts';

/** The customer, the bank or the shop has decided these. A new reason needs an alert, or a place here. */
const DECISIONS = [
  ...Object.keys(orderSaga.steps).flatMap((name) =>
    Object.values(stepOf(orderSaga, name).rejections ?? {}),
  ),
  'order-cancelled',
  'payment-expired',
  // Its order has raised OrderNeedsPerson.
  'resolved-by-operator',
];

describe('the alert ServiceUnavailable', () => {
  it('covers every reason for which a service costs an order, and no other', async () => {
    const { expr } = (await alertRules()).find(({ alert }) => alert === 'ServiceUnavailable')!;
    const matchers = [...expr.matchAll(/reason(=~|!=|!~|=)"([^"]*)"/g)];
    const isCovered = (reason: string) =>
      matchers.every(
        ([, operator, value]) =>
          new RegExp(`^(?:${value!})$`).test(reason) !== operator!.startsWith('!'),
      );

    const uncovered = Object.keys(OUTCOME_PROBLEMS).filter((reason) => !isCovered(reason));

    assert.deepEqual(new Set(uncovered), new Set(DECISIONS));
  });
});
