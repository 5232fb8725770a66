import assert from 'node:assert/strict';
import {
  moneyStatement,
  sagaMoneyStatement,
} from '../../src/domain/money-words/money-statement.ts';
import type { OrderMoney } from '../../src/domain/money-words/money-statement.ts';
import type { CompensationState, SagaStatus, StepState } from '../../src/saga/common/index.ts';
import { CHARGE, Story } from './money-story.ts';

interface More {
  readonly compensationOutcome?: string;
  readonly waitingSince?: string;
  readonly outcomeUnknown?: true;
  readonly capture?: StepState;
}

function order(
  status: SagaStatus,
  state: StepState,
  compensationState: CompensationState = 'none',
  { capture, ...more }: More = {},
): OrderMoney {
  const payment = { name: 'payment', state, compensationState, ...more };
  const captures = capture && [
    { name: 'capture', state: capture, compensationState: 'none' } as const,
  ];
  return { status, amount: 4500, currency: 'USD', steps: [payment, ...(captures ?? [])] };
}

const CONFIRMED = { ...order('confirmed', 'done'), dispute: null };
const REFUNDED = { compensationOutcome: 'refunded' };
const VOIDED = { compensationOutcome: 'voided' };

/** By statement, the orders that must have it. */
const STATEMENTS: Readonly<Record<string, readonly OrderMoney[]>> = {
  'Charged $45.00': [
    CONFIRMED,
    order('processing', 'done'),
    order('processing', 'done', 'none', { capture: 'done' }),
    // The compensation has reported no outcome, and the provider has refunded nothing.
    { ...order('cancelled', 'done', 'done'), amountRefunded: 0 },
  ],
  'Charged ¥4,500': [{ ...CONFIRMED, currency: 'JPY' }],
  'Charged $45.00, refunded $10.00': [{ ...CONFIRMED, amountRefunded: 1000 }],
  'Refunded $45.00': [
    { ...CONFIRMED, amountRefunded: 4500 },
    order('cancelled', 'done', 'done', REFUNDED),
    order('cancelled', 'unknown', 'done', REFUNDED),
    order('cancelled', 'done', 'done', { ...REFUNDED, capture: 'unknown' }),
    order('cancelled', 'done', 'done'),
    // Staff have captured the hold, and a shop's own payment service has refunded it.
    { ...order('cancelled', 'done', 'done', REFUNDED), amountCaptured: 4500 },
    // Another step's compensation is stuck.
    order('needs_attention', 'done', 'done', REFUNDED),
  ],
  'Never charged': [
    order('cancelled', 'refused'),
    order('cancelled', 'refused', 'done'),
    order('cancelled', 'pending'),
    order('cancelled', 'unknown', 'done', VOIDED),
    order('cancelled', 'done', 'done', { ...VOIDED, capture: 'unknown' }),
    order('cancelled', 'done', 'done', { capture: 'pending' }),
    // A released hold leaves the provider nothing to refund.
    { ...order('cancelled', 'done', 'done', { capture: 'pending' }), amountRefunded: 0 },
  ],
  'No charge remains': [
    order('cancelled', 'unknown', 'done'),
    order('cancelled', 'pending', 'done'),
  ],
  'Payment of $45.00 in progress': [
    order('processing', 'pending'),
    order('processing', 'running'),
    order('processing', 'done', 'none', { capture: 'running' }),
  ],
  'Payment of $45.00 follows the checks': [
    {
      ...order('processing', 'pending'),
      steps: [
        { name: 'check#fraud', state: 'running', compensationState: 'none' },
        ...order('processing', 'pending').steps,
      ],
    },
  ],
  'Payment of $45.00 pending': [
    order('processing', 'running', 'none', { waitingSince: '2026-01-01T00:00:00Z' }),
  ],
  'Authorized $45.00, not charged yet': [
    order('processing', 'done', 'none', { capture: 'pending' }),
  ],
  'May have been charged $45.00': [order('processing', 'unknown')],
  'Charged $45.00, refund in progress': [order('compensating', 'done', 'running')],
  'Authorized $45.00, release of the authorization in progress': [
    order('compensating', 'done', 'pending', { capture: 'refused' }),
  ],
  'Charged $45.00, refund needs an operator': [order('needs_attention', 'done', 'stuck')],
  'May have been charged $45.00, refund needs an operator': [
    order('needs_attention', 'unknown', 'stuck'),
    order('needs_attention', 'done', 'stuck', { capture: 'unknown' }),
  ],
  'May have authorized $45.00, release of the authorization in progress': [
    order('compensating', 'unknown', 'running', { capture: 'pending' }),
  ],
  '$45.00 resolved by an operator, outcome unknown: check the provider': [
    order('cancelled', 'done', 'resolved', { outcomeUnknown: true }),
  ],
  'Charged $45.00, refund left to an operator': [order('cancelled', 'done', 'resolved')],
};

describe('the money statement', () => {
  for (const [statement, orders] of Object.entries(STATEMENTS)) {
    it(`says "${statement}"`, () => {
      for (const one of orders) assert.equal(moneyStatement(one), statement, JSON.stringify(one));
    });
  }

  const lost = (story: Story): Story => story.stuckRefund(1_500).loseResult();
  const STORIES: readonly (readonly [(story: Story) => Story, string])[] = [
    [(s) => s.ownRefund(3_000), 'Refunded $30.00'],
    [(s) => s.ownRefund(3_000).refundEnds('failed'), 'Charged $30.00'],
    [(s) => s.stuckRefund(3_000).payRest(), 'Charged $30.00, refund of $30.00 left to an operator'],
    [lost, 'Charged $30.00, refund of $15.00 with outcome unknown: check the provider'],
    [
      (s) => lost(s.dashboardRefund(1_000)),
      'Charged $30.00, refunded $10.00, refund of $15.00 with outcome unknown: check the provider',
    ],
    [
      (s) => lost(s).dashboardRefund(2_500),
      'Charged $30.00, refunded $25.00, refund of $5.00 with outcome unknown: check the provider',
    ],
    [(s) => s.stuckRefund(1_000), 'Charged $30.00, refund of $10.00 stuck'],
    [(s) => s.stuckRefund(1_000).callLands('pending'), 'Charged $30.00, refund of $10.00 pending'],
    [
      (s) => s.stuckRefund(1_000).holdRefund().dashboardRefund(400, 'pending'),
      'Charged $30.00, refund of $4.00 pending, refund of $6.00 stuck',
    ],
  ];
  for (const [happen, statement] of STORIES) {
    it(`follows the account with "${statement}"`, () => {
      const { money, debts } = happen(new Story('confirmed')).account;

      assert.equal(moneyStatement({ ...CONFIRMED, amount: CHARGE, ...money, debts }), statement);
    });
  }

  for (const [compensationState, statement] of [
    ['none', 'Not charged'],
    ['running', 'May have been charged $45.00, refund in progress'],
  ] as const) {
    it(`says "${statement}" in the Web UI for a payment that this run has not sent`, () => {
      const payment = {
        name: 'payment',
        key: 'pay',
        compensationKey: 'comp:pay',
        state: 'pending',
        compensationState,
      } as const;

      assert.equal(
        sagaMoneyStatement({ amountMinor: 4500, currency: 'USD' }, [payment]),
        statement,
      );
    });
  }
});
