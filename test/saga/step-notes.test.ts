import assert from 'node:assert/strict';
import { pendingSteps, withNotes } from '../../src/saga/common/index.ts';
import type { SagaStatus, StepRecord } from '../../src/saga/common/index.ts';
import { createNoteWriter } from '../../src/saga/worker/note-writer.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { anInput, orderStore } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { until } from '../support/until.ts';

describe('step notes', () => {
  type Fields = Partial<StepRecord>;
  const [payment] = pendingSteps(orderSaga, 'ORD-1', ['payment']) as [StepRecord];
  const retried: Fields = {
    compensationState: 'stuck',
    compensationLastError: 'first',
    interventions: [{ action: 'retry', who: 'ada', why: 'fixed', at: '2020-01-02T00:00:00.000Z' }],
  };
  const cases: [string, SagaStatus, Fields, Fields, Fields][] = [
    ['show a call in flight', 'processing', {}, { state: 'running' }, { state: 'running' }],
    [
      'show a refund that is done while another compensation is stuck',
      'needs_attention',
      { compensationState: 'pending' },
      { compensationState: 'done', details: { outcome: 'refunded' } },
      { compensationState: 'done', details: { outcome: 'refunded' } },
    ],
    [
      'leave a compensation stuck while it is retried',
      'needs_attention',
      { compensationState: 'stuck' },
      { compensationState: 'running' },
      {},
    ],
    [
      'show the rejection of a retry',
      'needs_attention',
      retried,
      { compensationLastError: 'second', retryRejectedAt: '2020-01-02T00:00:01.000Z' },
      { compensationLastError: 'second', retryRejectedAt: '2020-01-02T00:00:01.000Z' },
    ],
    [
      'show no rejection from before the retry',
      'needs_attention',
      retried,
      { compensationLastError: 'second', retryRejectedAt: '2020-01-01T00:00:00.000Z' },
      {},
    ],
    [
      'show no error of a call that has succeeded',
      'confirmed',
      { state: 'done' },
      { lastError: 'down' },
      {},
    ],
    ['leave a rejection alone', 'compensating', { state: 'refused' }, { state: 'done' }, {}],
    [
      'add only errors to an order that has ended',
      'cancelled',
      {},
      { state: 'running', lastError: 'down' },
      { lastError: 'down' },
    ],
  ];
  for (const [name, status, stored, note, shown] of cases) {
    it(name, () => {
      const step = { ...payment, ...stored };

      assert.deepEqual(withNotes([step], { status, stepNotes: { payment: note } }), [
        { ...step, ...shown },
      ]);
    });
  }

  describe('in Postgres', () => {
    let database: TestDatabase;
    before(async () => {
      database = await createDatabase('orders');
    });
    after(() => database.drop());

    it('are merged, and written after a failure or a lock without holding up other orders', async () => {
      const store = orderStore(database.pool);
      const [locked, free] = [anInput(), anInput()];
      for (const one of [locked, free]) await store.restore(one, one.record);
      const notesOf = async (id: string) => (await store.read('demo', id))?.stepNotes;
      let writes = 0;
      const writer = createNoteWriter({
        writeNotes: (sagas) =>
          (writes += 1) === 1 ? Promise.reject(new Error('down')) : store.writeNotes(sagas),
      });
      const tx = await database.pool.connect();
      await tx.query('begin');
      await tx.query('select from orders where order_id = $1 for update', [locked.id]);

      for (const one of [locked, free]) writer.add(one, 'payment', { lastError: 'returned 503' });
      await until(async () => (await notesOf(free.id)) !== null).finally(async () => {
        await tx.query('commit');
        tx.release();
      });
      for (const one of [locked, free]) writer.add(one, 'payment', { state: 'done' });
      await writer.close();

      const expected = { payment: { lastError: 'returned 503', state: 'done' } };
      assert.deepEqual([await notesOf(locked.id), await notesOf(free.id)], [expected, expected]);
    });
  });
});
