import assert from 'node:assert/strict';
import type { WebhookEvent } from '../../src/client/index.ts';
import { openRecipes } from '../support/after-checkout.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe('the manual’s recipe for emails', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('inventory');
  });
  after(() => database.drop());

  it('skips repeats, duplicates and events without a customer or money', async () => {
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
    ] as const)
      await recipes.queueEmail({ id, type, data: { ...data, ...change } } as WebhookEvent, pool);

    assert.deepEqual((await pool.query('select event_id, user_id from emails order by 1')).rows, [
      { event_id: 'refund', user_id: 'ada' },
      { event_id: 'sold out', user_id: 'ada' },
    ]);
  });
});
