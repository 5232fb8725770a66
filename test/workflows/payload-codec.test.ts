import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import type { Payload, PayloadCodec } from '@temporalio/common';
import { DONE, endOf, SOLD_OUT, startOrderRuns } from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';
import { anInput, boundOrders, memoOf } from '../support/orders.ts';
import { until } from '../support/until.ts';
import { startWorkflowWorker } from '../support/workflow-worker.ts';
import { countOf } from '../support/world.ts';

/** Hides both the data and its encoding, as an encrypting codec does. */
const codec: PayloadCodec = {
  encode: (payloads) =>
    Promise.resolve(
      payloads.map(({ metadata, data }) => ({
        metadata: { encoding: Buffer.from('binary/reversed'), inner: metadata!['encoding']! },
        data: Buffer.from(data ?? []).reverse(),
      })),
    ),
  decode: (payloads) =>
    Promise.resolve(
      payloads.map((payload): Payload => {
        const encoding = payload.metadata?.['inner'];
        return encoding
          ? { metadata: { encoding }, data: Buffer.from(payload.data!).reverse() }
          : payload;
      }),
    ),
};
const CONVERTER = { payloadCodecs: [codec] };

describe('recovery with a payload codec', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns(CONVERTER);
  });
  after(() => runs.stop());

  it('restores lost rows', async () => {
    const { id } = await runs.run(DONE);
    await runs.world.pool.query('delete from orders; delete from claims');

    await until(async () => {
      await runs.client.workflow.execute('reconcileOrders', {
        taskQueue: runs.taskQueue,
        workflowId: `reconcile-${id}`,
      });
      return (await runs.world.stored(id)) === 'confirmed';
    });

    assert.equal((await runs.world.store.read('demo', id))?.input.amountMinor, 1_000);
  });

  it('keeps a resolve that the terminated workflow never saw, and starts no repair without the codec', async () => {
    const input = anInput();
    const { id, workflowId } = input;
    const seen = await runs.world.prepare(input, {
      ...SOLD_OUT,
      undoFails: ({ operation, nth }) =>
        operation === 'refund' && nth === 1 ? 'never' : undefined,
    });
    const row = async () => (await runs.world.store.read('demo', id))!;
    const worker = await startWorkflowWorker(id, runs.world, CONVERTER);
    await worker.client.workflow.start('placeOrder', {
      taskQueue: id,
      workflowId,
      args: [input],
      memo: memoOf(input),
    });
    await until(async () => (await row()).status === 'needs_attention');
    await worker.stop();
    const handle = runs.handleOf(workflowId);
    await handle.signal('resolveUndo', { step: 'payment', who: 'ada', why: 'paid by hand' });
    await handle.terminate('by an operator');

    const withoutCodec = boundOrders(
      runs.world.pool,
      new Client({ connection: runs.client.connection }),
      runs.taskQueue,
    );
    await assert.rejects(withoutCodec.recover(await row()), /binary\/reversed/);
    assert.equal(await runs.orders.recover(await row()), 'repairing');

    assert.equal(await endOf(runs.handleOf(`repair-${id}`)), 'resolved-by-operator');
    assert.equal(countOf(seen, 'refund'), 1);
  });
});
