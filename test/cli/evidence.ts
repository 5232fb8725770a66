/** Records of orders that agree with each other, for tests that plant a fault in them. */
import { accountOf } from '../../src/domain/account/account.ts';
import { responseOf } from '../../src/orders/responses.ts';
import { stepKeys, stepsAfter } from '../../src/saga/common/index.ts';
import type { SagaOutcome } from '../../src/saga/common/index.ts';
import type { Evidence, LedgerEntry } from '../../src/cli/evidence/evidence.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { anOrder, PLAN, workflowIdOf } from '../support/orders.ts';

export const PLACED = new Date('2026-01-01T00:00:00Z');
export const AT = PLACED.toISOString();

export const ORDER = anOrder();
const WORKFLOW = workflowIdOf(ORDER);
export const payment = stepKeys(orderSaga, ORDER.orderId, 'payment');
const inventory = stepKeys(orderSaga, ORDER.orderId, 'inventory');

const { orderId, amountMinor: amount, currency, items } = ORDER;
export const CHARGE: LedgerEntry = {
  kind: 'charge',
  key: payment.key,
  orderId,
  amount,
  currency,
  createdAt: AT,
};
export const REFUND: LedgerEntry = { ...CHARGE, kind: 'refund', key: payment.compensationKey };
export const TOMBSTONE: LedgerEntry = { ...CHARGE, kind: 'void', amount: 0, currency: null };
export const RESERVE: LedgerEntry = {
  kind: 'reserve',
  key: inventory.key,
  orderId,
  items,
  createdAt: AT,
};

export const CONFIRMED: SagaOutcome = { answerVersion: 1, status: 'confirmed' };
export const SOLD_OUT: SagaOutcome = {
  answerVersion: 1,
  status: 'cancelled',
  reason: 'out-of-stock',
};

/** Consistent records of an order with this outcome. */
export function evidenceOf(outcome: SagaOutcome): Evidence {
  const isConfirmed = outcome.status === 'confirmed';
  const steps = stepsAfter(orderSaga, orderId, PLAN, outcome);
  const response = responseOf(outcome, orderId, WORKFLOW, ORDER);
  const order = { input: ORDER, status: outcome.status, steps, createdAt: PLACED };
  return {
    order: {
      input: ORDER,
      id: orderId,
      tenant: ORDER.tenant,
      plan: PLAN,
      workflowId: WORKFLOW,
      userId: 'u',
      reference: null,
      metadata: {},
      cancelledBy: {},
      settledRefunds: [],
      moneyActions: [],
      stepNotes: null,
      attention: [],
      payment: null,
      returnable: [],
      rejectedReturns: [],
      ...accountOf({ order, refunds: [], record: null }, ({ id }) => id),
      status: outcome.status,
      decision: isConfirmed ? 'keep' : 'undo',
      reason: isConfirmed ? null : outcome.reason,
      steps,
      compensatedBy: isConfirmed ? null : WORKFLOW,
      cancelRequestedAt: null,
      createdAt: PLACED,
      updatedAt: PLACED,
    },
    others: [],
    claims: [
      {
        tenant: ORDER.tenant,
        scope: 'POST:/orders',
        keyDigest: 'digest',
        requestHash: 'hash',
        orderId,
        workflowId: WORKFLOW,
        status: 'completed',
        answerStatus: response.status,
        answerBody: response.body,
        createdAt: PLACED,
        completedAt: PLACED,
        expiresAt: PLACED,
        isExpired: false,
      },
    ],
    workflow: {
      workflowId: WORKFLOW,
      type: 'placeOrder',
      status: 'COMPLETED',
      runs: 1,
      events: 9,
      startedAt: PLACED,
      closedAt: PLACED,
      memo: { resourceId: orderId, requestHash: 'hash' },
      result: outcome,
    },
    repair: undefined,
    refunds: [],
    charge: { refunds: [] },
    payment: { ledger: isConfirmed ? [CHARGE] : [CHARGE, REFUND], calls: [] },
    inventory: { ledger: isConfirmed ? [RESERVE] : [], calls: [] },
  };
}

export function withPayment(evidence: Evidence, ledger: readonly LedgerEntry[]): Evidence {
  return { ...evidence, payment: { ledger, calls: [] } };
}
