import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { pool } from './database.js';
import { createWorker } from './worker.js';

const path = process.env['TEST_SERVER'];
const environment = await TestWorkflowEnvironment.createTimeSkipping(
  path ? { server: { executable: { type: 'existing-path', path } } } : {},
);
after(() => Promise.all([environment.teardown(), pool.end()]));

void test('refunds a subscription that nobody approves within a day', async () => {
  const { client, nativeConnection } = environment;
  const { subscriptions, worker } = await createWorker(client, nativeConnection);
  const body = { email: `${randomUUID()}@example.com`, plan: 'team' };
  const request = { tenant: 'test', key: randomUUID(), route: '/subscriptions', body };
  const submit = () => subscriptions.submit(request, (id) => ({ id, ...body }));

  await worker.runUntil(async () => {
    assert.equal((await submit()).status, 202);
    await environment.sleep('25 hours');
  });

  const response = await submit();
  assert.match(response.body, /"reason":"approval-expired"/);
  const sql = 'select sum(cents)::integer as cents from payments where subscription = $1';
  assert.deepEqual((await pool.query(sql, [response.id])).rows, [{ cents: 0 }]);
});
