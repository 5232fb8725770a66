import assert from 'node:assert/strict';
import { whyStuck } from '../../src/client/advice.ts';
import type { Debt } from '../../src/domain/account/index.ts';
import { HELD_BECAUSE } from '../../src/domain/failures.ts';
import { instructionOf } from '../../src/domain/money-words/debt-words.ts';
import { compensationInstruction, refundInstruction } from '../../src/client/instructions.ts';
import { shopNameOf } from '../../src/client/order.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../../src/orders/documents.ts';

const RESOLVE = { action: 'resolve', who: 'ada', why: 'x', at: '2026-01-02T00:00:00Z' };
const DEBT = {
  state: 'held',
  amount: 1000,
  paidBy: [],
  left: 1000,
  next: { do: 'pay', amount: 1000, way: 'dashboard', checkFirst: [] },
  actions: [],
} satisfies Debt;

const aStep = (name: string, fields: object) =>
  ({ name, state: 'done', interventions: [RESOLVE], ...fields }) as unknown as StepDocument;

const anOrder = (debts: readonly Debt[] = []) => ({ currency: 'EUR', debts }) as OrderDocument;

const aRefund = (debt?: Debt) => ({ currency: 'EUR', debt }) as RefundDocument;

describe('the instruction for a step that returns money', () => {
  const words = instructionOf(DEBT, 'EUR');

  it('is that of the payment’s own debt, if it has one', () => {
    const step = aStep('payment', { compensationState: 'stuck' });
    const ofRefund = { ...DEBT, refundId: 'REF-1', next: { do: 'wait', because: 'call' } } as const;

    assert.equal(compensationInstruction(step, anOrder([ofRefund, DEBT])), words);
    assert.equal(compensationInstruction(step, anOrder([ofRefund])), undefined);
  });

  it('is that of the refund’s debt, once that needs an operator or has had one', () => {
    const [resolved, untouched] = [aStep('refund', {}), aStep('refund', { interventions: [] })];
    const open = { ...DEBT, state: 'open' } as const;

    assert.equal(refundInstruction(untouched, aRefund(DEBT)), words);
    assert.equal(refundInstruction(resolved, aRefund(open)), instructionOf(open, 'EUR'));
    assert.equal(refundInstruction(untouched, aRefund(open)), undefined);
    assert.equal(refundInstruction(resolved, aRefund()), undefined);
  });
});

describe('the instruction after the resolve of another step', () => {
  for (const [name, fields, expected] of [
    ['inventory', {}, /^Put the order's items back in stock now/],
    ['inventory', { compensationState: 'stuck' }, /^Wait/],
    ['inventory', { compensationState: 'stuck', interventions: [] }, /^undefined$/],
    ['inventory', { compensationState: 'done' }, /^Do nothing/],
    ['inventory', { outcomeUnknown: true }, /^Check the inventory first/],
    ['inventory', { state: 'refused' }, /not known to have taken effect/],
    ['custom#gift-card', {}, /^Reverse gift card in its service now/],
    ['custom#gift-card', { state: 'pending' }, /not known to have taken effect/],
  ] as const) {
    it(`of ${name} is ${expected.source} for ${JSON.stringify(fields)}`, () => {
      const step = aStep(name, { compensationState: 'resolved', ...fields });

      assert.match(String(compensationInstruction(step, anOrder())), expected);
    });
  }

  for (const [fields, expected] of [
    [{}, /^Put the returned items back in stock now/],
    [{ state: 'stuck' }, /^Wait/],
    [{ state: 'stuck', interventions: [] }, /^undefined$/],
    [{ state: 'done' }, /^Do nothing/],
    [{ outcomeUnknown: true }, /^Check the inventory first/],
    [{ state: 'unknown', interventions: [] }, /^Check the inventory first/],
  ] as const) {
    it(`of a restock is ${expected.source} for ${JSON.stringify(fields)}`, () => {
      const step = aStep('restock', { state: 'resolved', ...fields });

      assert.match(String(refundInstruction(step, aRefund(DEBT))), expected);
    });
  }
});

describe('a stuck call', () => {
  for (const [lastError, expected] of [
    ['/refunds returned 400 validation-failed', /has rejected it/],
    ['/refunds returned 422 refund-needs-operator', /has rejected it/],
    ['/refunds returned 503 provider-unavailable', /has not confirmed it/],
    ['/refunds returned 401 unauthorized', /has not confirmed it/],
    ['/refunds returned 409 request-in-progress', /has not confirmed it/],
    ['/refunds returned 404 without a problem document of the service', /has not confirmed it/],
    [undefined, /has not confirmed it/],
    [HELD_BECAUSE.oldAttempt, /^Not sent/],
    [
      'Not sent: its last attempt is over an hour old, so this data may be from a backup.',
      /^Not sent/,
    ],
  ] as const) {
    it(`after "${lastError}" ${expected.source}`, () => {
      assert.match(whyStuck('payment', lastError), expected);
    });
  }
});

describe('a step in the shop’s words', () => {
  it('has no prefix, and a check says that it is one', () => {
    const steps = ['custom#review', 'custom#gift-card', 'check#fraud', 'check#age-check', 'points'];

    assert.deepEqual(steps.map(shopNameOf), [
      'review',
      'gift card',
      'fraud check',
      'age check',
      'points',
    ]);
  });
});
