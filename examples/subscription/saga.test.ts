import { after, test } from 'node:test';
import { createTestKit, failurePoints } from '@order-saga/core/testing';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { activities } from './activities.ts';
import { pool } from './database.ts';
import { workflowsPath } from './worker.ts';
import { subscriptionSaga } from './workflows.ts';

const address = process.env['TEMPORAL_ADDRESS'];
const environment = await (address
  ? TestWorkflowEnvironment.createFromExistingServer({ address })
  : TestWorkflowEnvironment.createTimeSkipping());

const measure = async (sql: string, value: string) =>
  Number((await pool.query<{ n: string | null }>(sql, [value])).rows[0]?.n);

const kit = await createTestKit({
  environment,
  saga: subscriptionSaga,
  workflowsPath,
  activities,
  input: (id) => ({ id, email: `${id}@example.com`, plan: 'pro' }),
  effects: {
    payment: ({ id }) =>
      measure('select sum(cents) as n from payments where subscription = $1', id),
    seat: ({ plan }) => measure('select seats as n from plans where name = $1', plan),
    account: ({ id }) => measure('select count(*) as n from accounts where subscription = $1', id),
  },
});

for (const point of failurePoints(subscriptionSaga)) void test(point.name, () => kit.check(point));

after(async () => {
  await kit.close();
  await Promise.all([environment.teardown(), pool.end()]);
});
