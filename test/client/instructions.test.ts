import assert from 'node:assert/strict';
import { whyStuck } from '../../src/client/advice.ts';
import { compensationInstruction, refundInstruction } from '../../src/client/instructions.ts';
import { shopNameOf } from '../../src/client/order.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../../src/orders/documents.ts';

const RESOLVE = { action: 'resolve', who: 'ada', why: 'x', at: '2026-01-02T00:00:00Z' };
const OUTSIDE = { interventions: [{ ...RESOLVE, paidOutside: true }] };
const UNREAD = { interventions: [{ ...RESOLVE, paymentUnread: true }] };
const DISPUTE = { dispute: { status: 'needs_response', amount: 4500 } };

const aStep = (name: string, fields: object) =>
  ({ name, state: 'done', interventions: [RESOLVE], ...fields }) as unknown as StepDocument;

const anOrder = (fields: object) =>
  ({ amount: 4500, amountRefunded: 0, currency: 'USD', dispute: null, ...fields }) as OrderDocument;

const aRefund = (fields: object) =>
  ({
    refundId: 'REF-1',
    amount: 1000,
    currency: 'USD',
    status: 'succeeded',
    origin: 'api',
    failureCode: null,
    createdAt: '2026-01-01T00:00:00Z',
    steps: [aStep('refund', { state: 'resolved' })],
    ...fields,
  }) as unknown as RefundDocument;

/** An instruction stays on the order after it has been followed, so none may ask for money without a condition. */
function assertInstruction(instruction: string | undefined, expected: RegExp): void {
  const text = String(instruction);
  assert.match(text, expected);
  if (/\bpay (?!nothing)/i.test(text)) assert.match(text, /unless someone already has|still owed/);
}

describe('the instruction after a resolve', () => {
  const PAYMENTS: readonly [step: object, order: object, expected: RegExp, refunds?: object[]][] = [
    [{ compensationState: 'stuck' }, {}, /^Wait: a call may be in flight/],
    [{ compensationState: 'done' }, {}, /^Pay nothing: the provider has refunded it\.$/],
    [{ compensationState: 'done', compensationOutcome: 'voided' }, {}, /nothing was charged/],
    [{}, {}, /^Pay \$45\.00 now, as one refund in the provider's dashboard/],
    [OUTSIDE, { amount: 4200, currency: 'JPY' }, /^Pay ¥4,200 now, outside the provider/],
    [{}, { amountRefunded: 1000, amountPending: 500 }, /^Pay \$30\.00 now/],
    [{}, { amountRefunded: 4500 }, /^Pay nothing: the provider has refunded it/],
    [{ outcomeUnknown: true }, { amountPending: 4500 }, /^Pay nothing: .* is pending/],
    [{}, DISPUTE, /^Pay nothing: .* dispute/],
    [{}, { dispute: { status: 'lost', amount: 4000 } }, /^Pay \$5\.00 now, outside/],
    [{}, { dispute: { status: 'warning_closed', amount: 4500 } }, /^Pay \$45\.00 now/],
    [{ outcomeUnknown: true }, {}, /^Check the provider first: a call may have refunded it/],
    [{ state: 'unknown' }, {}, /^Check the provider first: .* not known to have been charged/],
    [{ state: 'unknown' }, { amountRefunded: 500, amountSettled: 4000 }, /^Pay \$40\.00 now/],
    [{}, { amountCaptured: 2000 }, /captured \$20\.00/],
    [{}, { amountCaptured: 2000, amountRefunded: 2000 }, /^Pay nothing: the provider has refunded/],
    [{}, { amountCaptured: 2000, amountRefunded: 500 }, /^Pay \$15\.00 now/],
    [OUTSIDE, { amountCaptured: 2000 }, /^Pay \$20\.00 now, outside the provider/],
    [{ interventions: [RESOLVE, RESOLVE] }, { amountSettled: 1000 }, /^Ask .* rest of \$45\.00/],
    [{}, { amountSettled: 4500 }, /^Pay nothing for this step/, [{ amount: 4500 }]],
    [{}, { amountKept: 4500 }, /^undefined$/],
    [{}, { amountKept: 3500, dispute: { status: 'won' } }, /^Pay \$10\.00 now, outside/],
    [UNREAD, { amountSettled: 4500 }, /^Check the provider first: .* could not be read/],
    [{ compensationState: 'stuck', interventions: [] }, {}, /^undefined$/],
  ];
  for (const [fields, money, expected, refunds = []] of PAYMENTS) {
    it(`of a payment is ${expected.source} for ${JSON.stringify([fields, money])}`, () => {
      const step = aStep('payment', { compensationState: 'resolved', ...fields });
      const facts = { order: anOrder({ ...money, steps: [step] }), refunds: refunds.map(aRefund) };

      assertInstruction(compensationInstruction(step, facts), expected);
    });
  }

  for (const [name, fields, expected] of [
    ['inventory', {}, /^Put the order's items back in stock now/],
    ['inventory', { compensationState: 'done' }, /^Do nothing/],
    ['inventory', { outcomeUnknown: true }, /^Check the inventory first/],
    ['inventory', { state: 'refused' }, /not known to have taken effect/],
    ['custom#gift-card', {}, /^Reverse gift card in its service now/],
    ['custom#gift-card', { state: 'pending' }, /not known to have taken effect/],
  ] as const) {
    it(`of ${name} is ${expected.source} for ${JSON.stringify(fields)}`, () => {
      const step = aStep(name, { compensationState: 'resolved', ...fields });
      const facts = { order: anOrder({ steps: [step] }), refunds: [] };

      assert.match(String(compensationInstruction(step, facts)), expected);
    });
  }

  const LATER = { refundId: 'REF-2', createdAt: '2026-01-03T00:00:00Z', steps: [] };
  const SETTLED = { providerRefundId: 're_1', failureCode: 'expired_card' };
  const REFUNDS: readonly [step: object, refund: object, RegExp, order?: object, other?: object][] =
    [
      [{ state: 'stuck' }, {}, /^Wait/],
      [{ state: 'done' }, {}, /^Pay nothing: the provider has refunded it/],
      [OUTSIDE, {}, /^Pay \$10\.00 now, outside the provider/],
      [OUTSIDE, SETTLED, /^Pay \$10\.00 now, outside the provider/],
      [{}, { providerRefundId: 're_1' }, /^Pay nothing: the provider has refunded it/],
      [{}, { providerRefundId: 're_1', warning: 'w' }, /^Pay nothing: .* is pending/],
      [{}, {}, /^Pay nothing: .* dispute/, DISPUTE],
      [{}, { status: 'failed' }, /^Pay nothing: .* dispute/, DISPUTE],
      [{}, { status: 'failed' }, /^Start a new refund/],
      [{ state: 'refused' }, { status: 'failed' }, /^Start a new refund/],
      [{ state: 'refused', ...OUTSIDE }, { status: 'failed' }, /^Start a new refund/],
      [OUTSIDE, { status: 'failed' }, /^Ask the operator of the resolve/],
      [{ outcomeUnknown: true }, {}, /^Check the provider first/],
      [{ state: 'unknown', interventions: [] }, {}, /^Check the provider first/],
      [OUTSIDE, {}, /^Check first .*REF-2/, {}, { ...LATER, origin: 'provider' }],
      [OUTSIDE, SETTLED, /^Check first .*REF-2/, {}, LATER],
      [{}, {}, /^Check first .*REF-2/, {}, LATER],
      [{}, {}, /^Check first .*REF-2/, {}, { ...LATER, origin: 'provider', amount: 600 }],
      [{}, {}, /^Pay \$10\.00 now/, {}, { ...LATER, amount: 600 }],
      [
        {},
        {},
        /^Agree with the operator of REF-0/,
        {},
        { refundId: 'REF-0', providerRefundId: 're_1' },
      ],
      [
        {},
        {},
        /^Check the dispute first: .* \$5\.00/,
        { dispute: { status: 'lost', amount: 500 } },
      ],
      [{}, { status: 'failed' }, /^Pay nothing: .* whole charge/, {}, { ...LATER, amount: 4500 }],
      [UNREAD, {}, /^Check the provider first: .* could not be read/],
      [{}, {}, /add up to more than the charge/, {}, { ...LATER, amount: 4000 }],
      [{ name: 'restock' }, {}, /^Put the returned items back in stock now/],
      [{ state: 'stuck', interventions: [] }, {}, /^undefined$/],
    ];
  for (const [fields, atProvider, expected, money = {}, other] of REFUNDS) {
    it(`of a refund is ${expected.source} for ${JSON.stringify([fields, atProvider])}`, () => {
      const step = aStep('refund', { state: 'resolved', ...fields });
      const refund = aRefund({ ...atProvider, steps: [step] });
      const refunds = other ? [refund, aRefund(other)] : [refund];

      const instruction = refundInstruction(step, refund, { order: anOrder(money), refunds });

      assertInstruction(instruction, expected);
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
