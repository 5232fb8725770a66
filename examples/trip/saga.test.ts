import { after, test } from 'node:test';
import { createTestKit, failurePoints } from '@order-saga/core/testing';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { activities, approve, call, pool } from './activities.ts';
import type { Booking } from './activities.ts';
import { vendor } from './vendor.ts';
import { tripSaga } from './workflows.ts';
import type { Trip } from './workflows.ts';

const address = process.env['TEMPORAL_ADDRESS'];
const environment = await (address
  ? TestWorkflowEnvironment.createFromExistingServer({ address })
  : TestWorkflowEnvironment.createTimeSkipping());

const live =
  (step: string) =>
  async ({ id }: Trip) =>
    (await call<Booking[]>('GET', `/bookings?reference=${id}:${step}`)).filter((one) => one.isLive)
      .length;

const kit = await createTestKit({
  environment,
  saga: tripSaga,
  workflowsPath: `${import.meta.dirname}/workflows.ts`,
  activities,
  input: (id) => ({ id, email: 'ada@example.com', city: 'Rome', passengers: ['Ada', 'Bo', 'Cy'] }),
  events: { approval: ({ id }) => approve(id) },
  effects: {
    flight: live('flight'),
    hotel: live('hotel'),
    ticket: live('ticket'),
    car: live('car'),
    mail: async () => Object.keys(await call<object>('GET', '/mails')).length,
  },
});

for (const point of failurePoints(tripSaga)) void test(point.name, () => kit.check(point));

after(async () => {
  await kit.close();
  vendor.close();
  await Promise.all([environment.teardown(), pool.end()]);
});
