import assert from 'node:assert/strict';
import { createOpenOrderMetrics } from '../../src/api/orders/open-order-metrics.ts';
import { createOrderReader } from '../../src/orders/store/orders.ts';
import { anInput, anOrder, LIMITS, orderStore } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe('the metrics of open orders', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  it('report the oldest age without waits for customers, and the money that needs an operator', async () => {
    const openOrders = createOrderReader(database.pool, LIMITS);
    for (const [hours, status, amountMinor] of [
      [1, 'processing', 10],
      [3, 'processing', 20],
      [2, 'needs_attention', 500],
    ] as const) {
      const order = anOrder({ amountMinor });
      await orderStore(database.pool).restore(anInput(order), anInput(order).record);
      await database.pool.query(
        `update orders set created_at = now() - make_interval(hours => $2), status = $3::text,
           decision = case $3::text when 'processing' then null else 'undo' end,
           reason = case $3::text when 'processing' then null else 'out-of-stock' end
         where order_id = $1`,
        [order.orderId, hours, status],
      );
    }

    const waiting = anInput();
    await orderStore(database.pool).restore(waiting, waiting.record);
    await database.pool.query(
      `update orders set created_at = now() - interval '9 hours', steps = '[{"waitingSince": "2026-01-01"}]' where order_id = $1`,
      [waiting.id],
    );

    const text = await createOpenOrderMetrics(openOrders)();

    assert.match(text, /^order_saga_open_orders\{status="processing"\} 3$/m);
    assert.match(text, /^order_saga_oldest_open_order_seconds\{status="processing"\} 108[0-9]{2}/m);
    assert.match(text, /^order_saga_attention_refunds 0$/m);
    assert.match(text, /^order_saga_attention_amount_minor_units\{currency="JPY"\} 500$/m);
  });
});
