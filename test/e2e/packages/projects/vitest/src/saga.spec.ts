import { afterAll, expect, it } from 'vitest';
import { openServers } from './servers';
import { createKit, createWorker } from './setup';

const servers = await openServers();
afterAll(() => servers.close());

it('passes the test kit', async () => {
  const kit = await createKit(servers);

  expect(await kit.findAll().finally(kit.close)).toEqual([]);
});

it('runs a saga', async () => {
  const { seats, worker } = await createWorker(servers);
  const request = { tenant: 'me', key: 'one', route: '/seats', body: {}, waitSeconds: 60 };

  const { status } = await worker.runUntil(
    seats.submit(request, (id) => ({ id, isApproved: true })),
  );

  expect(status).toBe(201);
});
