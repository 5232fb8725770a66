import { Client } from '@temporalio/client';
import { NativeConnection } from '@temporalio/worker';
import Fastify from 'fastify';
import { pool } from './database.ts';
import { createWorker } from './worker.ts';

const { TEMPORAL_ADDRESS: address = '127.0.0.1:7233', PORT = '4000' } = process.env;
const connection = await NativeConnection.connect({ address });
const { subscriptions, worker } = await createWorker(new Client({ connection }), connection);

// A real API takes the tenant from the caller's credentials, and lets only staff approve.
const tenant = 'me';
const app = Fastify();
const text = { type: 'string', pattern: '^[!-~]{1,254}$' };
const subscription = {
  type: 'object',
  required: ['email', 'plan'],
  properties: { email: text, plan: text },
};
app.post<{ Body: { email: string; plan: string } }>(
  '/subscriptions',
  { schema: { body: subscription } },
  async ({ headers, body }, reply) => {
    const { 'idempotency-key': key, prefer } = headers;
    const response = await subscriptions.submit(
      { tenant, scope: 'subscribe', key, prefer, route: '/subscriptions', body },
      (id) => ({ id, email: body.email, plan: body.plan }),
    );
    return reply.code(response.status).headers(response.headers).send(response.body);
  },
);
app.put<{ Params: { id: string } }>('/approvals/:id', async ({ params: { id } }, reply) => {
  await pool.query('insert into approvals values ($1)', [id]);
  await subscriptions.wake(tenant, id);
  return reply.code(204).send();
});
process.stdout.write(
  `Listening on ${await app.listen({ port: Number(PORT), host: '127.0.0.1' })}\n`,
);

await worker.run(); // until ctrl-c
await app.close();
await Promise.all([connection.close(), pool.end()]);
