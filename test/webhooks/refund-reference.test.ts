import assert from 'node:assert/strict';
import { createPaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { createEndpoints } from '../../src/webhooks/endpoints.ts';
import { renderBody } from '../../src/webhooks/event-body.ts';
import { queryOf } from '../../src/webhooks/queue.ts';
import type { PendingDelivery } from '../../src/webhooks/queue.ts';
import { LIMITS } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { reported } from '../support/reported-refund.ts';
import { insertOrder, insertRefund } from './support.ts';
import type { Event } from './support.ts';

const UI = { namespace: 'default', temporalUiUrl: undefined };

describe('a refund’s event', () => {
  let database: TestDatabase;

  async function orderFields(): Promise<unknown[][]> {
    const query = queryOf(database.pool);
    const events = await query<PendingDelivery>(
      'select event_id as "eventId", type from webhook_events order by created_at',
    );
    const bodies = await Promise.all(events.map((one) => renderBody(query, UI, LIMITS, one)));
    return bodies
      .map((body) => JSON.parse(body!) as Event)
      .map(({ type, data }) => [
        type,
        data['origin'],
        data['userId'],
        data['reference'],
        data['metadata'],
      ]);
  }

  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  it('has the order’s user, reference and metadata, whoever made the refund, until the order is redacted', async () => {
    const { pool } = database;
    const orderId = await insertOrder(pool, 'demo', {
      reference: 'WEB-1',
      metadata: { locale: 'de' },
    });
    const types = ['refund.succeeded', 'refund.failed', 'refund.needs_attention'] as const;
    await createEndpoints(pool).create('demo', 'https://shop.example', types);
    const mirror = createPaymentMirror(pool, LIMITS, UI, createLogger('test', 'silent'));
    const expected = (...fields: unknown[]) => [
      ['refund.succeeded', 'provider', ...fields],
      ...types.map((type) => [type, 'api', ...fields]),
    ];

    await mirror.add((await mirror.store.read(orderId))!, {
      version: 1,
      state: 'charged',
      amountCharged: 1_000,
      providerRefunds: [reported(100)],
      dispute: null,
    });
    for (const status of ['confirmed', 'cancelled', 'needs_attention'])
      await insertRefund(pool, 'demo', orderId, { status });

    assert.deepEqual(await orderFields(), expected('u1', 'WEB-1', { locale: 'de' }));
    // No attempt has rendered this one's body before the redaction.
    await insertRefund(pool, 'demo', orderId, { status: 'confirmed' });
    await pool.query('select redact_order($1)', [orderId]);
    assert.deepEqual(await orderFields(), [
      ...expected(null, null, {}),
      ['refund.succeeded', 'api', null, null, {}],
    ]);
  });
});
