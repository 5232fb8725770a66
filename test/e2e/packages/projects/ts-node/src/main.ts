import assert from 'node:assert/strict';
import { idempotentStart } from '@order-saga/core/fastify';
import Fastify from 'fastify';
import { openServers } from './servers';
import { createKit, createWorker } from './setup';

async function main(): Promise<void> {
  const servers = await openServers();
  const { seats, worker } = await createWorker(servers);
  const app = Fastify();
  await app.register(idempotentStart, { tenantOf: () => 'me', waitSeconds: 60 });
  app.post('/seats', (_request, reply) =>
    reply.startOnce(seats, (id) => ({ id, isApproved: true })),
  );
  const headers = { 'idempotency-key': 'one' };
  const response = await worker.runUntil(() =>
    app.inject({ method: 'POST', url: '/seats', headers, body: {} }),
  );
  assert.equal(response.statusCode, 201);
  await app.close();

  const incomplete = await createWorker(servers, 'greeting');
  await assert.rejects(incomplete.worker.run(), /must export bookSeat, repairSeat/);

  const kit = await createKit(servers);
  assert.deepEqual(await kit.findAll().finally(kit.close), []);
  await servers.close();
  process.stdout.write('All passed.\n');
}

void main();
