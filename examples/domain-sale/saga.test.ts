import { after, test } from 'node:test';
import { createTestKit, failurePoints } from '@order-saga/core/testing';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { activities } from './activities.ts';
import { registry, wallet } from './services.ts';
import { saleSaga } from './workflows.ts';

const path = process.env['TEST_SERVER'];
const environment = await TestWorkflowEnvironment.createTimeSkipping(
  path ? { server: { executable: { type: 'existing-path', path } } } : {},
);

const kit = await createTestKit({
  environment,
  saga: saleSaga,
  workflowsPath: `${import.meta.dirname}/workflows.ts`,
  activities,
  input: (id) => ({ name: `${id}.example`, cents: 1_200 }),
  effects: { wallet: wallet.spent, register: ({ name }) => Number(registry.has(name)) },
});

for (const point of failurePoints(saleSaga)) void test(point.name, () => kit.check(point));

after(() => kit.close().then(() => environment.teardown()));
