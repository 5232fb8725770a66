import assert from 'node:assert/strict';
import type { Evidence, RefundEvidence } from '../../src/cli/evidence/evidence.ts';
import { evidenceLines, factsOf } from '../../src/cli/explain/show.ts';
import { orderHints, refundHints } from '../../src/cli/orders/order-hints.ts';
import { orderLines } from '../../src/cli/orders/order-text.ts';
import { refundLines } from '../../src/cli/orders/refund-text.ts';
import type { Terminal } from '../../src/cli/terminal.ts';
import { changes } from '../../src/client/order.ts';
import { documentOfRow } from '../../src/orders/documents.ts';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { withPayment } from '../../src/orders/store/order-rows.ts';
import type { StepRecord } from '../../src/saga/common/index.ts';
import { stepOf } from '../../src/saga/common/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { CONFIRMED, evidenceOf, SOLD_OUT } from './evidence.ts';

const UI = { namespace: 'default', temporalUiUrl: undefined };
const TERMINAL = { paint: (_style: string, text: string) => text } as Terminal;
const RESOLVE = {
  interventions: [{ action: 'resolve', who: 'ada', why: 'x', at: '2026-01-08T12:00:00Z' }],
} as const;

const step = (name: string, fields: Partial<StepRecord>): StepRecord => ({
  name,
  key: name,
  state: 'done',
  compensationKey: `undo-${name}`,
  compensationState: 'none',
  ...fields,
});

function withSteps(...steps: StepRecord[]): Evidence {
  const evidence = evidenceOf(SOLD_OUT);
  return { ...evidence, order: { ...evidence.order, steps } };
}

function refundWith(fields: Partial<StepRecord>): RefundEvidence {
  const { order } = evidenceOf(CONFIRMED);
  return {
    ...order,
    id: 'REF-1',
    status: fields.state === 'stuck' ? 'needs_attention' : 'confirmed',
    input: {
      refundId: 'REF-1',
      orderId: order.id,
      amountMinor: 3,
      currency: 'JPY',
      restock: false,
    },
    steps: [step('refund', fields)],
    key: 'REF-1:refund',
    order,
    request: {},
    items: [],
    failedLaterAt: undefined,
    failedLaterCode: null,
    workflow: undefined,
  };
}

const documentOf = ({ order }: Evidence): OrderDocument =>
  documentOfRow(UI, withPayment(order, [], null));
const withAccount = (evidence: Evidence): Evidence => ({
  ...evidence,
  order: withPayment(evidence.order, evidence.refunds, null),
});
const explained = (evidence: Evidence): string =>
  evidenceLines(TERMINAL, withAccount(evidence)).join('\n');
const withRefund = (fields: Partial<StepRecord>): Evidence =>
  withAccount({ ...evidenceOf(CONFIRMED), refunds: [refundWith(fields)] });

function listed(evidence: Evidence): string {
  const { order, refunds } = factsOf(evidence);
  return refundLines(TERMINAL, refunds, [order]).join('\n');
}

describe('the CLI’s advice for a stopped order', () => {
  const adviceFor = (fields: Partial<OrderDocument>): string | undefined => {
    const order = { ...documentOf(evidenceOf(CONFIRMED)), workflowError: 'bug', ...fields };
    return orderLines(TERMINAL, order, []).at(-1);
  };

  it('says that a cancel refunds an order that is processing', () => {
    assert.match(adviceFor({ status: 'processing' }) ?? '', /cancel the order\. That refunds/);
  });

  it('offers no cancel if the build lacks the step, because the repair would stop too', () => {
    assert.throws(
      () => stepOf(orderSaga, 'newer-step'),
      ({ message }: Error) => {
        const advice = adviceFor({ status: 'processing', workflowError: message });
        assert.match(advice ?? '', /has stopped.*Do not pay by hand\.$/);
        return true;
      },
    );
  });

  for (const [what, fields] of [
    ['is compensating', { status: 'compensating' }],
    ['has a stuck compensation', { status: 'needs_attention' }],
    ['has a cancel request', { status: 'processing', cancelRequest: { at: 'then' } }],
  ] as const) {
    it(`offers no cancel if the order ${what}`, () => {
      assert.match(adviceFor(fields) ?? '', /has stopped.*Do not pay by hand\.$/);
    });
  }
});

describe('the CLI’s advice after a resolve', () => {
  for (const [state, fields, advice] of [
    ['stuck', {}, /Wait: a call may be in flight/],
    ['done', {}, /^(?!.*(?:Pay |took on))/s],
    ['resolved', {}, /ada took on \S+ on 8 January 2026 at .*, to pay as a refund in the provider/],
    ['resolved', { outcomeUnknown: true }, /Check the provider first: a call may have refunded it/],
  ] as const) {
    it(`follows the runbook for ${state} ${JSON.stringify(fields)}`, () => {
      const order = withSteps(step('payment', { compensationState: state, ...RESOLVE, ...fields }));
      const refund = withRefund({ state, ...RESOLVE, ...fields });

      assert.match(orderLines(TERMINAL, documentOf(order), []).join('\n'), advice);
      assert.match(explained(order), advice);
      assert.match(listed(refund), advice);
      assert.match(explained(refund), advice);
      assert.deepEqual(orderHints(factsOf(refund)), []);
    });
  }

  for (const [what, steps] of Object.entries({
    'a payment without a result': [
      step('payment', { state: 'unknown', compensationState: 'resolved' }),
    ],
    'an authorization': [
      step('payment', { compensationState: 'resolved' }),
      step('capture', { state: 'pending' }),
    ],
  })) {
    it(`does not say to pay for ${what}`, () => {
      const order = withSteps(...steps);
      const shown = orderLines(TERMINAL, documentOf(order), []).join('\n');

      for (const text of [shown, explained(order)]) {
        assert.match(text, /not known to have been charged/);
        assert.doesNotMatch(text, /Pay \S+ now|left to an operator/);
      }
    });
  }

  it('sends the operator to the provider for a refund whose result is lost', () => {
    assert.match(listed(withRefund({ state: 'unknown' })), /refund: unknown\n.*Check the provider/);
  });

  it('names the stuck step in the command that it suggests', () => {
    const [hint] = orderHints(factsOf(withRefund({ state: 'stuck' })));

    assert.match(hint ?? '', /retry-refund \S+ REF-1 --step refund /);
  });
});

describe('the commands that the CLI suggests for a debt', () => {
  const { order, refunds } = factsOf(withRefund({ state: 'stuck' }));
  const stuck = refunds[0]!;
  const hintsFor = (fields: object): string[] =>
    refundHints({ ...stuck, debt: { ...stuck.debt, ...fields } } as RefundDocument, order);

  it('are none without an action that this release knows, although its step is stuck', () => {
    assert.deepEqual(hintsFor({ actions: ['forgive'] }), []);
  });

  it('quote a provider’s ID for the shell, and pass on no control character', () => {
    const stop = { refunds: ['re 1;\u001b'], amountInAll: 5, amountDue: 3 };

    const [hint, ...others] = hintsFor({ actions: ['retry'], stop });

    assert.match(hint ?? '', /both, .+ in all: .* --in-addition-to 're 1;�' --why/);
    assert.deepEqual(others, []);
  });
});

describe('the CLI’s words for an authorization', () => {
  for (const [capture, outcome, verb] of [
    ['pending', undefined, 'Release authorization'],
    ['unknown', 'voided', 'Release authorization'],
    ['unknown', undefined, 'Release authorization or refund'],
    ['unknown', 'refunded', 'Refund'],
  ] as const) {
    it(`are "${verb}" if the capture is ${capture} and the outcome is ${outcome}`, () => {
      const payment = step('payment', { compensationState: 'done', details: { outcome } });
      const evidence = withSteps(payment, step('capture', { state: capture }));
      const watched = changes(undefined, documentOf(evidence)).map(({ text }) => text);

      assert.ok(watched.includes('Authorize done, key payment'));
      assert.ok(watched.includes(`${verb} done, key undo-payment`));
      assert.match(explained(evidence), new RegExp(`^ +${verb} +done `, 'm'));
    });
  }
});
