import { fileURLToPath } from 'node:url';
import { bindSaga } from '@order-saga/core';
import { idempotentStart } from '@order-saga/core/fastify';
import { sagaPlugin } from '@order-saga/core/worker';
import { Client } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import Fastify from 'fastify';
import { activities } from './activities.js';
import { pool } from './database.js';
import { subscriptionSaga } from './workflows.js';

const { TEMPORAL_ADDRESS: address = '127.0.0.1:7233', PORT = '4000' } = process.env;
const taskQueue = 'subscriptions';
const connection = await NativeConnection.connect({ address });
const client = new Client({ connection });
const subscriptions = bindSaga(subscriptionSaga, { client, pool, taskQueue });

const workflowsPath = fileURLToPath(new URL('workflows.js', import.meta.url));
const plugins = [sagaPlugin({ sagas: [subscriptions] })];
const worker = await Worker.create({ connection, taskQueue, workflowsPath, activities, plugins });

const app = Fastify();
// A real API takes the tenant from the caller's credentials.
await app.register(idempotentStart, { tenantOf: () => 'me' });
const text = { type: 'string', pattern: '^[!-~]{1,254}$' };
const body = {
  type: 'object',
  required: ['email', 'plan'],
  properties: { email: text, plan: text },
};
app.post<{ Body: { email: string; plan: string } }>(
  '/subscriptions',
  { schema: { body } },
  (request, reply) => {
    const { email, plan } = request.body;
    return reply.startOnce(subscriptions, (id) => ({ id, email, plan }));
  },
);
process.stdout.write(
  `Listening on ${await app.listen({ port: Number(PORT), host: '127.0.0.1' })}\n`,
);

await worker.run(); // until ctrl-c
await app.close();
await Promise.all([connection.close(), pool.end()]);
