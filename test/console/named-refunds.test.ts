import assert from 'node:assert/strict';
import { timelineOf } from '../../src/console/order/timeline.ts';
import type { Movement } from '../../src/domain/account/index.ts';
import type { OrderDocument } from '../../src/orders/documents.ts';

const at = new Date(0).toISOString();

describe('a refund that the console’s timeline names', () => {
  it('has its amount although a resolve has used it up, so that it is not listed', () => {
    const decision = { action: 'decide', who: 'ada', why: 'other', at, inAdditionTo: ['re_1'] };
    const order = {
      status: 'confirmed',
      currency: 'USD',
      steps: [],
      cancelRequest: null,
      dispute: null,
      moneyActions: [decision],
    } as unknown as OrderDocument;
    const movement = { at, kind: 'refund', amount: -400, providerId: 're_1' } as Movement;

    const named = timelineOf(order, [], [], [movement]).flatMap(
      ({ facts }) => facts?.['Other money'] ?? [],
    );

    assert.deepEqual(named, ['$4.00 (re_1)']);
  });
});
