import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { openPool } from '../support/postgres.ts';
import { loseRecord } from '../support/records.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

describe('two deployments in one Temporal namespace', () => {
  let first: ApiStack;
  let second: ApiStack;

  before(async () => {
    [first, second] = [await startApi(), await startApi()];
    await first.startWorker();
  });
  after(() => Promise.all([first.stop(), second.stop()]));

  it('do not return each other’s orders, running or ended, and store nothing', async () => {
    const held = {
      key: randomUUID(),
      body: { ...A_BODY, paymentMethod: 'pm_hold' },
      headers: { prefer: 'respond-async' },
    };
    const done = { key: randomUUID() };
    const { json } = await first.post(held);
    assert.equal((await first.post(done)).status, 201);

    for (const request of [held, done, done, { ...done, body: { ...A_BODY, amount: 2 } }]) {
      const response = await second.post(request);

      assert.deepEqual(
        [response.status, response.json['type']],
        [409, '/problems/idempotency-key-taken'],
      );
    }
    assert.deepEqual(await second.rows(), { claims: 0, orders: 0 });
    await first.client.workflow.getHandle(String(json['sagaId'])).cancel();
  });

  it('are one deployment if they share the database, as after a change of the task queue', async () => {
    const key = randomUUID();
    const { body } = await first.post({ key });
    await loseRecord(first.stores, { key });
    const renamed = await startApi({ pool: () => Promise.resolve(openPool(first.database.url)) });

    const again = await renamed.post({ key, headers: { prefer: 'wait=60' } }).finally(renamed.stop);

    assert.equal(again.body, body);
  });
});
