import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { remoteStep } from '@order-saga/core/participant';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { DefaultLogger, Runtime } from '@temporalio/worker';
import { pool } from './database.ts';
import { createWorker } from './worker.ts';

// The SDK logs each failed attempt. This prints each distinct warning once, so that a bug still shows.
const printed = new Set<string>();
const logger = new DefaultLogger('WARN', ({ message, meta }) => {
  const line = `${message} ${String(meta?.['error'] ?? '')}\n`;
  if (!printed.has(line)) process.stderr.write(line);
  printed.add(line);
});
Runtime.install({ logger });

const path = process.env['TEST_SERVER'];
const environment = await TestWorkflowEnvironment.createTimeSkipping(
  path ? { server: { executable: { type: 'existing-path', path } } } : {},
);
after(() => Promise.all([environment.teardown(), pool.end()]));

void test('refunds a subscription that nobody approves within a day', async () => {
  assert.deepEqual(await afterADay('team'), { reason: 'approval-expired', cents: 0 });
});

void test('refunds a subscription whose vendor cannot open the account', async () => {
  const vendor = remoteStep(pool, {
    run: () => Promise.reject(new Error('The vendor is down')),
    compensate: () => Promise.resolve(),
    find: () => Promise.resolve(null),
    settleSeconds: 0, // Only in a test: this wait is on Postgres's clock, which does not skip.
  });
  const replaced = { openAccount: vendor.run, closeAccount: vendor.compensate };

  assert.deepEqual(await afterADay('pro', replaced), { reason: 'account-unavailable', cents: 0 });
});

/** Submits a subscription, skips a day, and returns why it has ended and what stays charged. */
async function afterADay(plan: string, replaced = {}) {
  const { client, nativeConnection } = environment;
  const { subscriptions, worker } = await createWorker(client, nativeConnection, replaced);
  const body = { email: `${randomUUID()}@example.com`, plan };
  const request = { tenant: 'test', key: randomUUID(), route: '/subscriptions', body };
  const submit = () =>
    subscriptions.submit({ ...request, waitSeconds: 0 }, (id) => ({ id, ...body }));

  await worker.runUntil(async () => {
    assert.equal((await submit()).status, 202);
    await environment.sleep('25 hours');
  });

  const response = await submit();
  const { reason } = JSON.parse(response.body) as { reason?: string };
  const sql = 'select sum(cents)::integer as cents from payments where subscription = $1';
  return { reason, ...(await pool.query<{ cents: number }>(sql, [response.id])).rows[0] };
}
