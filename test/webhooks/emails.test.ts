import assert from 'node:assert/strict';
import type { WebhookEvent } from '../../src/client/index.ts';
import { openRecipes } from '../support/after-checkout.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe('the manual’s recipe for emails', () => {
  let database: TestDatabase;

  beforeEach(async () => {
    database = await createDatabase('inventory');
  });
  afterEach(() => database.drop());

  it('skips repeats, duplicates, withdrawals and events without a customer or money', async () => {
    const { pool } = database;
    const recipes = await openRecipes(pool);
    const data = { userId: 'ada', amount: 100, reason: 'duplicate-order' };

    for (const [id, type, change] of [
      ['sold out', 'order.failed', { reason: 'out-of-stock' }],
      ['sold out', 'order.failed', { reason: 'out-of-stock' }],
      ['cancelled', 'order.cancelled', { reason: 'out-of-stock' }],
      ['duplicate', 'order.failed', {}],
      ['redacted', 'refund.succeeded', { userId: null }],
      ['return', 'refund.succeeded', { amount: 0 }],
      ['refund', 'refund.succeeded', {}],
      ['withdrawn', 'refund.failed', { failureCode: 'withdrawn' }],
    ] as const)
      await recipes.queueEmail({ id, type, data: { ...data, ...change } } as WebhookEvent, pool);

    assert.deepEqual((await pool.query('select event_id, user_id from emails order by 1')).rows, [
      { event_id: 'refund', user_id: 'ada' },
      { event_id: 'sold out', user_id: 'ada' },
    ]);
  });

  it('promises no money after a decline, and reports a failed refund', async () => {
    const { pool } = database;
    const recipes = await openRecipes(pool);
    const data = { userId: 'ada', amount: 100, reason: 'payment-declined' };

    for (const type of ['order.failed', 'refund.failed'])
      await recipes.queueEmail({ id: type, type, data } as WebhookEvent, pool);

    assert.deepEqual((await pool.query('select message from emails order by event_id')).rows, [
      { message: 'Your payment was declined, so we could not complete your order.' },
      { message: 'Your refund did not go through. We are looking into it.' },
    ]);
  });
});
