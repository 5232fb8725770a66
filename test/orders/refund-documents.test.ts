import assert from 'node:assert/strict';
import { refundDocuments } from '../../src/orders/refund-documents.ts';
import { refundsIn, selectOrder, toOrderRow } from '../../src/orders/store/order-rows.ts';
import type { Columns } from '../../src/saga/postgres/index.ts';
import { LIMITS } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';

const UI = { namespace: 'default', temporalUiUrl: undefined };
const [FAILED_AT, PAID_AT] = ['2026-01-01T00:00:00.000Z', '2026-01-02T00:00:00.000Z'];

describe('a refund’s document', () => {
  let database: TestDatabase;

  async function shown(orderId: string): Promise<unknown[][]> {
    const { rows } = await database.pool.query<Columns>(selectOrder(LIMITS), [orderId]);
    return refundDocuments(UI, toOrderRow(rows[0]!), refundsIn(rows[0]!)).map(
      ({ status, failedAt, updatedAt }) => [status, failedAt, updatedAt],
    );
  }

  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  it('keeps the time of its failure after an operator has paid it outside the provider', async () => {
    const { pool } = database;
    const orderId = await insertOrder(pool, 'demo');
    const refundId = await insertRefund(pool, 'demo', orderId, {
      status: 'cancelled',
      steps: [{ name: 'refund', state: 'refused' }],
      updated_at: FAILED_AT,
    });
    assert.deepEqual(await shown(orderId), [['failed', undefined, FAILED_AT]]);

    const resolve = {
      refundId,
      amount: 300,
      action: 'resolve',
      who: 'jo',
      why: 'wire',
      at: PAID_AT,
    };
    await pool.query('update orders set settled_refunds = $1', [JSON.stringify([resolve])]);

    assert.deepEqual(await shown(orderId), [['succeeded', FAILED_AT, PAID_AT]]);
  });
});
