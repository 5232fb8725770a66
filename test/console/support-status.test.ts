import assert from 'node:assert/strict';
import { supportStatus } from '../../src/console/support-status.ts';
import type { OrderDocument } from '../../src/orders/documents.ts';

const PAID = {
  status: 'confirmed',
  reason: null,
  amount: 4500,
  amountRefunded: 0,
  attention: [],
  dispute: null,
  cancelRequest: null,
  steps: [],
};
const WAITING = [{ name: 'payment', state: 'running', waitingSince: '2020-01-01T00:00:00Z' }];
const NO_STOCK = [{ name: 'inventory', state: 'refused' }];

const CASES: Readonly<Record<string, readonly object[]>> = {
  Paid: [
    {},
    { amountPending: 4500 },
    { dispute: { status: 'won' } },
    { dispute: { status: 'warning_closed' } },
  ],
  'Partly refunded': [{ amountRefunded: 1 }],
  Refunded: [{ amountRefunded: 4500 }],
  'Refund left to an operator': [
    { amountRefunded: 4500, amountByOperator: 4500 },
    { status: 'cancelled', steps: NO_STOCK, debts: [{ next: { do: 'taken-on' } }] },
  ],
  'Refund may be owed': [
    { hasUnpaidResolve: true, amountRefunded: 4500 },
    { hasUnpaidResolve: true, status: 'cancelled', steps: NO_STOCK },
  ],
  Disputed: [
    { dispute: { status: 'needs_response' }, amountRefunded: 1 },
    { dispute: { status: 'warning_needs_response' } },
    { dispute: { status: 'lost' } },
  ],
  Declined: [
    { status: 'cancelled', reason: 'payment-declined' },
    { status: 'compensating', reason: 'capture-declined' },
  ],
  Duplicate: [
    { status: 'cancelled', reason: 'duplicate-order' },
    { status: 'compensating', reason: 'duplicate-order' },
    { status: 'cancelled', reason: 'resolved-by-operator', failure: { firstOrderId: 'ORD-1' } },
  ],
  'Sold out': [
    { status: 'cancelled', reason: 'out-of-stock', amountRefunded: 4500 },
    { status: 'cancelled', reason: 'resolved-by-operator', steps: NO_STOCK },
    { status: 'compensating', steps: NO_STOCK },
  ],
  'Waiting for customer': [{ status: 'processing', steps: WAITING }],
  'Needs an operator': [
    { attention: ['refund-stuck'], dispute: { status: 'lost' } },
    { attention: ['overdue'], status: 'processing', steps: WAITING },
    { attention: ['money-kept'], status: 'cancelled', reason: 'out-of-stock' },
  ],
  Processing: [{ status: 'processing' }],
  Cancelling: [
    { status: 'compensating' },
    { status: 'processing', steps: WAITING, cancelRequest: {} },
  ],
  Cancelled: [{ status: 'cancelled', reason: 'order-cancelled' }],
};

describe('an order’s status in the console', () => {
  for (const [label, orders] of Object.entries(CASES)) {
    it(`is "${label}"`, () => {
      for (const fields of orders) {
        const order = { ...PAID, ...fields } as unknown as OrderDocument;
        assert.equal(supportStatus(order)[0], label, JSON.stringify(fields));
      }
    });
  }
});
