import assert from 'node:assert/strict';
import { unpaidResolves } from '../../src/cli/audit/resolve-findings.ts';
import { contradictionsIn } from '../../src/cli/evidence/contradictions.ts';
import type {
  Evidence,
  LedgerEntry,
  RefundEvidence,
  ReportedRefund,
} from '../../src/cli/evidence/evidence.ts';
import { termsFor } from '../../src/domain/account/index.ts';
import type { PaymentView } from '../../src/domain/payment-contract.ts';
import { responseOf } from '../../src/orders/responses.ts';
import { withdrawnResult } from '../../src/orders/store/refund-rows.ts';
import { pendingSteps } from '../../src/saga/common/index.ts';
import type { SagaOutcome, StepRecord } from '../../src/saga/common/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { refundSaga } from '../../src/workflows/refund-saga.ts';
import {
  AT,
  TOMBSTONE,
  CHARGE,
  CONFIRMED,
  evidenceOf,
  ORDER,
  REFUND,
  RESERVE,
  SOLD_OUT,
  withPayment,
} from './evidence.ts';

type State = StepRecord['state'];

const { orderId, amountMinor: ALL, currency } = ORDER;
const AUTHORIZATION: LedgerEntry = { ...CHARGE, kind: 'authorize' };
const confirmedOrder = evidenceOf(CONFIRMED);
const cancelledOrder = evidenceOf(SOLD_OUT);

/** An order with manual capture, whose steps have these states. */
function manual(
  outcome: SagaOutcome,
  states: readonly State[],
  ledger: readonly LedgerEntry[],
): Evidence {
  const evidence = withPayment(evidenceOf(outcome), ledger);
  const steps = pendingSteps(orderSaga, orderId, ['payment', 'inventory', 'capture']).map(
    (step, index) => ({ ...step, state: states[index]! }),
  );
  return {
    ...evidence,
    order: { ...evidence.order, input: { ...ORDER, capture: 'manual' }, steps },
  };
}
const captured = (...ledger: LedgerEntry[]) => manual(CONFIRMED, ['done', 'done', 'done'], ledger);
const soldOut = (...ledger: LedgerEntry[]) =>
  manual(SOLD_OUT, ['done', 'refused', 'pending'], ledger);

function withResponseVersion2({ order, claims, ...rest }: Evidence): Evidence {
  const input = { ...order.input, responseVersion: 2 } as const;
  const { body: answerBody } = responseOf(SOLD_OUT, orderId, order.workflowId, input);
  return { ...rest, order: { ...order, input }, claims: [{ ...claims[0]!, answerBody }] };
}

/** @param states of the step `refund`, and of `restock` if the refund has it. */
function refund(
  id: string,
  amountMinor: number,
  status: RefundEvidence['status'],
  ...states: State[]
): RefundEvidence {
  const plan = ['refund', 'restock'].slice(0, states.length);
  return {
    ...confirmedOrder.order,
    id,
    key: `${id}:refund`,
    order: confirmedOrder.order,
    status,
    plan,
    workflow: undefined,
    request: {},
    items: [],
    failedLaterAt: undefined,
    failedLaterCode: null,
    input: { refundId: id, orderId, amountMinor, currency, restock: states.length > 1 },
    steps: pendingSteps(refundSaga, id, plan).map((step, at) => ({ ...step, state: states[at]! })),
  };
}
const entry = (key: string, amount: number): LedgerEntry => ({ ...REFUND, key, amount });
const reported = (refundKey: string, amount: number, status = 'succeeded'): ReportedRefund => ({
  refundKey,
  amount,
  status,
});

const refunded = (
  refunds: readonly RefundEvidence[],
  entries: readonly LedgerEntry[],
  ...reports: ReportedRefund[]
): Evidence => ({
  ...withPayment(confirmedOrder, [CHARGE, ...entries]),
  refunds,
  charge: { state: 'charged', refunds: reports },
});
const released = (evidence: Evidence, key: string): Evidence => ({
  ...evidence,
  inventory: { ledger: [RESERVE, { ...RESERVE, kind: 'release', key }], calls: [] },
});
const called = (evidence: Evidence, operation: 'capture' | 'refund', key: string): Evidence => ({
  ...evidence,
  payment: { ...evidence.payment, calls: [{ operation, key, effect: true, status: 201, at: AT }] },
});

const A = refund('A', 300, 'confirmed', 'done');
const A_ENTRY = entry('A:refund', 300);
const PENDING = refund('A', 300, 'processing', 'running');
const REJECTED = refund('A', 300, 'cancelled', 'refused');
const RESOLVED = refund('A', 300, 'confirmed', 'resolved');
const withStep = (one: RefundEvidence, fields: Partial<StepRecord>): RefundEvidence => ({
  ...one,
  steps: [{ ...one.steps![0]!, ...fields }],
});
const WITHDRAWN = withStep(REJECTED, withdrawnResult(false));
const TERMS = {
  ...termsFor(null, false, true),
  paidBy: { refunds: [], disputed: 0, outside: 300 },
};
const PAID_OUTSIDE = withStep(RESOLVED, {
  interventions: [{ action: 'resolve', who: 'ada', why: 'x', at: AT, terms: TERMS }],
});
const FAILED_LATER = { ...A, failedLaterAt: new Date() };
const restocked = refunded(
  [refund('B', ALL, 'confirmed', 'done', 'done')],
  [entry('B:refund', ALL)],
);
const units = (quantity: number) => [{ sku: 'PEN', quantity }];
/** An order of 3 units whose returns A and B asked for 1 and 2, without money. */
function returned(...releases: [key: string, quantity: number][]): Evidence {
  const returnOf = (id: string, quantity: number): RefundEvidence => {
    const one = refund(id, 0, 'confirmed', 'pending', 'done');
    return { ...one, steps: one.steps!.slice(1), input: { ...one.input, items: units(quantity) } };
  };
  const { order, ...rest } = refunded([returnOf('A', 1), returnOf('B', 2)], []);
  const ledger = releases.map(([key, quantity]): LedgerEntry => ({
    ...RESERVE,
    kind: 'release',
    key: `${key}:restock`,
    items: units(quantity),
  }));
  return {
    ...rest,
    order: { ...order, input: { ...order.input, items: units(3) } },
    inventory: { ledger: [{ ...RESERVE, items: units(3) }, ...ledger], calls: [] },
  };
}
const OUTSIDE = [[entry('re_1', 300)], reported('re_1', 300)] as const;

const VIEW = {
  version: 1,
  state: 'charged',
  amountCharged: ALL,
  providerRefunds: [],
  dispute: null,
};

/** The service lists the call of A as pending, and the provider has these refunds. */
const withOpenCall = (
  one: RefundEvidence,
  ...providerRefunds: PaymentView['providerRefunds']
): Evidence => ({
  ...refunded([one], []),
  charge: {
    state: 'charged',
    refunds: [reported('A:refund', 300, 'pending')],
    view: { ...VIEW, providerRefunds },
  },
});
const SENT = {
  id: 're_1',
  refundKey: 'A:refund',
  isCompensation: false,
  amount: 300,
  status: 'pending',
  pendingReason: null,
  failureCode: null,
  createdAt: AT,
} as const;

const SOUND: Readonly<Record<string, Evidence>> = {
  'an authorization and its capture': called(
    captured(AUTHORIZATION, CHARGE),
    'capture',
    `${orderId}:cap`,
  ),
  'a voided authorization': soldOut(AUTHORIZATION, TOMBSTONE),
  'a voided authorization whose response says so': withResponseVersion2(
    soldOut(AUTHORIZATION, TOMBSTONE),
  ),
  'a capture that was refunded': released(
    manual(SOLD_OUT, ['done', 'done', 'unknown'], [AUTHORIZATION, CHARGE, REFUND]),
    `${orderId}:comp:inv`,
  ),
  'a declined capture': released(
    manual(SOLD_OUT, ['done', 'done', 'refused'], [AUTHORIZATION, TOMBSTONE]),
    `${orderId}:comp:inv`,
  ),
  'two partial refunds': refunded(
    [A, refund('B', 1, 'confirmed', 'done')],
    [A_ENTRY, entry('B:refund', 1)],
  ),
  'a pending refund without an entry': refunded([PENDING], []),
  'a pending refund with an entry': refunded([PENDING], [A_ENTRY]),
  'a rejected refund': refunded([REJECTED], [], reported('A:refund', 300, 'failed')),
  'a refund that failed later': called(refunded([FAILED_LATER], []), 'refund', 'A:refund'),
  'a refund that was resolved by bank transfer': refunded([RESOLVED], []),
  'a refund that was resolved at the provider': refunded([RESOLVED], ...OUTSIDE),
  'a resolved refund that failed later, and whose own call never reached the provider':
    withOpenCall({ ...RESOLVED, failedLaterAt: new Date() }),
  'a refund that was paid outside': refunded([PAID_OUTSIDE], []),
  'a withdrawn refund that the service has never seen': refunded([WITHDRAWN], []),
  'a withdrawn refund whose call never reached the provider': withOpenCall(WITHDRAWN),
  'a restock': released(restocked, 'B:restock'),
  'two returns without money': returned(['A', 1], ['B', 2]),
  'a compensation of what an outside refund left': {
    ...withPayment(cancelledOrder, [CHARGE, entry('re_1', 300), { ...REFUND, amount: ALL - 300 }]),
    charge: { state: 'refunded', refunds: [reported('re_1', 300)] },
  },
};

const DISPUTED = { ...VIEW, dispute: { id: 'du_1', status: 'lost', amount: ALL, reason: null } };
const viewed = (evidence: Evidence, view: PaymentView): Evidence => ({
  ...evidence,
  charge: { state: view.state, refunds: [], view },
});

const FAULTS: readonly (readonly [string, Evidence, RegExp])[] = [
  [
    'a withdrawn refund that was paid',
    refunded([WITHDRAWN], [A_ENTRY]),
    /was withdrawn and has a ledger entry/,
  ],
  [
    'a withdrawn refund that the provider has',
    withOpenCall(WITHDRAWN, SENT),
    /was withdrawn, and .* as pending/,
  ],
  ['a rejected refund whose call is open', withOpenCall(REJECTED), /has failed, and .* as pending/],
  [
    'a call that has refunded beside a payment outside',
    withOpenCall(PAID_OUTSIDE, SENT),
    /paid outside, and its call has also made/,
  ],
  [
    'a payment outside beside refunds of the whole charge',
    refunded([PAID_OUTSIDE], [entry('re_1', ALL)]),
    /has returned 1300, more than its charge/,
  ],
  ['an authorization that was never captured', captured(AUTHORIZATION), /confirmed with 0 charges/],
  ['a capture without an authorization', captured(CHARGE), /charge has no hold/],
  ['two authorizations', captured(AUTHORIZATION, AUTHORIZATION, CHARGE), /2 lines of authorize/],
  [
    'an authorization of another amount',
    captured({ ...AUTHORIZATION, amount: 1 }, CHARGE),
    /not of what the order/,
  ],
  [
    'an authorization with automatic capture',
    withPayment(confirmedOrder, [AUTHORIZATION, CHARGE]),
    /not use manual capture/,
  ],
  ['an authorization that stays', soldOut(AUTHORIZATION), /hold was not voided/],
  ['an authorization that is lost', soldOut(), /hold is recorded as placed/],
  [
    'a capture without an entry',
    called(soldOut(AUTHORIZATION, TOMBSTONE), 'capture', `${orderId}:cap`),
    /capture took effect/,
  ],
  [
    'a payment that can still be paid',
    { ...cancelledOrder, charge: { state: 'pending', refunds: [] } },
    /still pending/,
  ],
  [
    'an unpaid confirmed order',
    { ...confirmedOrder, charge: { state: 'voided', refunds: [] } },
    /payment is voided/,
  ],
  [
    'a compensation of only a part',
    withPayment(cancelledOrder, [CHARGE, { ...REFUND, amount: 300 }]),
    /only 300 of/,
  ],
  ['a refund without an entry', refunded([A], []), /A has succeeded and has no ledger entry/],
  ['a doubled refund', refunded([A], [A_ENTRY, A_ENTRY]), /2 lines of refund under A:refund/],
  [
    'a refund of another amount',
    refunded([A], [entry('A:refund', 301)]),
    /is of 300, and its ledger entry of 301/,
  ],
  [
    'a refund in another currency',
    refunded([A], [{ ...A_ENTRY, currency: 'CHF' }]),
    /not of what the order/,
  ],
  [
    'a rejected refund with an entry',
    refunded([REJECTED], [A_ENTRY]),
    /has failed and has a ledger entry/,
  ],
  [
    'a rejected refund that is pending',
    refunded([REJECTED], [], reported('A:refund', 300, 'pending')),
    /reports it as pending/,
  ],
  [
    'a failure that the order missed',
    refunded([A], [], reported('A:refund', 300, 'failed')),
    /reports it as failed/,
  ],
  [
    'an outside refund',
    refunded([], ...OUTSIDE),
    /refund of 300 that the order does not know, re_1/,
  ],
  ['a refund under an unknown key', refunded([], [entry('re_1', 300)]), /refund has the key re_1/],
  [
    'a resolved refund that was paid twice',
    refunded(
      [RESOLVED],
      [A_ENTRY, entry('re_1', 300)],
      reported('A:refund', 300),
      reported('re_1', 300),
    ),
    /does not know, re_1/,
  ],
  [
    'refunds above the charge',
    refunded([A, refund('B', ALL, 'confirmed', 'done')], [A_ENTRY, entry('B:refund', ALL)]),
    /more than the charge.*\n.*more than its amount/,
  ],
  [
    'a refund of a cancelled order',
    { ...cancelledOrder, refunds: [PENDING] },
    /cancelled and has refunds/,
  ],
  ['a dispute that the order has missed', viewed(confirmedOrder, DISPUTED), /shows dispute none/],
  [
    'money that a cancelled order keeps unnoticed',
    viewed(cancelledOrder, { ...VIEW, state: 'refunded' }),
    /shows amountKept 0, and the payment service 1000/,
  ],
  [
    'a return that only another return has released',
    returned(['A', 1]),
    /B has restocked, and there is no release/,
  ],
  [
    'a return of other units',
    returned(['A', 1], ['B', 1]),
    /B returns 2 × PEN, and its release 1 × PEN/,
  ],
  [
    'a return that took effect twice',
    returned(['A', 1], ['A', 1], ['B', 2]),
    /2 lines of release under A:restock[^]*exceed the order by 1 × PEN/,
  ],
  ['a restock without a release', restocked, /B has restocked, and there is no release/],
  [
    'a release that no refund asked for',
    released(refunded([A], [A_ENTRY]), 'A:restock'),
    /release has the key A:restock/,
  ],
  [
    'a release for a rejected refund',
    released(refunded([refund('B', ALL, 'cancelled', 'refused', 'pending')], []), 'B:restock'),
    /was rejected and has released/,
  ],
  [
    'a refund whose workflow ended otherwise',
    refunded([{ ...A, workflow: cancelledOrder.workflow }], [A_ENTRY]),
    /ended cancelled, and the refund is confirmed/,
  ],
];

describe('the records of authorizations and refunds', () => {
  for (const [what, evidence] of Object.entries(SOUND)) {
    it(`agree for ${what}`, () => assert.deepEqual(contradictionsIn(evidence), []));
  }

  for (const [what, evidence, says] of FAULTS) {
    it(`are contradicted by ${what}`, () =>
      assert.match(contradictionsIn(evidence).join('\n'), says));
  }
});

describe('the audit of a resolved refund of 200 beside a paid one of 300, by a ledger alone,', () => {
  for (const [what, terms, inLedger, expected] of [
    ['lists one through the provider', { view: null }, 300, 1],
    ['accepts one that the ledger has', { view: null }, 500, 0],
    ['leaves out one that is paid outside', { view: null, paidOutside: true }, 300, 0],
    ['leaves out one from before paidOutside', undefined, 300, 0],
  ] as const) {
    it(what, () => {
      const resolved = refund('B', 200, 'confirmed', 'resolved');
      const resolve = {
        action: 'resolve',
        who: 'ada',
        why: 'x',
        at: AT,
        ...(terms && { terms }),
      } as const;
      const steps = [{ ...resolved.steps![0]!, interventions: [resolve] }];
      const amounts = { charged: ALL, refunded: inLedger, disputed: 0 };

      assert.equal(
        unpaidResolves(refunded([A, { ...resolved, steps }], []), amounts).length,
        expected,
      );
    });
  }
});

describe('a partial capture that the payment service has refunded', () => {
  const refunding = (amount: number): readonly string[] => {
    const evidence = manual(
      SOLD_OUT,
      ['done', 'refused', 'pending'],
      [AUTHORIZATION, { ...CHARGE, amount: 400 }, { ...REFUND, amount }],
    );
    const partialCapture = { amountCharged: 400, currency };
    return contradictionsIn({ ...evidence, order: { ...evidence.order, partialCapture } });
  };

  it('agrees with a ledger that has the captured amount', () => {
    assert.deepEqual(refunding(400), []);
  });

  it('contradicts a ledger that has refunded less', () => {
    assert.match(refunding(300).join(), /only 300 of 400 was refunded/);
  });
});
