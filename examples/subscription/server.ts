/** `POST /subscriptions` with an `Idempotency-Key`: an API and its worker in one process. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Client } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import Fastify from 'fastify';
import pg from 'pg';
import { bindSaga } from '../../src/saga/client/index.js';
import { idempotentStart } from '../../src/saga/fastify/index.js';
import { jsonTable, listenForOutcomes, sagaStore } from '../../src/saga/postgres/index.js';
import { sagaPlugin } from '../../src/saga/worker/index.js';
import { createActivities } from './activities.js';
import { subscriptionSaga } from './workflows.js';

const { DATABASE_URL = '', TEMPORAL_ADDRESS = '127.0.0.1:7233', PORT = '4000' } = process.env;
const taskQueue = 'subscriptions';
const warn = (error: unknown): void => void process.stderr.write(`${String(error)}\n`);

const pool = new pg.Pool({ connectionString: DATABASE_URL }).on('error', warn);
await pool.query(readFileSync(new URL('schema.sql', import.meta.url), 'utf8'));
const connection = await NativeConnection.connect({ address: TEMPORAL_ADDRESS });

const subscriptions = bindSaga(subscriptionSaga, {
  client: new Client({ connection }),
  store: sagaStore(pool, subscriptionSaga, jsonTable('subscriptions')),
  taskQueue,
  limits: {
    stepTimeoutMs: 10_000,
    stepDeadlineMs: 60_000,
    attentionAfterSeconds: 900,
    recordTtlSeconds: 86_400,
  },
  workflowIdPrefix: 'subscription-',
  mintId: randomUUID,
  response: ({ status }, { id }) => ({
    status: status === 'confirmed' ? 201 : 422,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ id, status }),
  }),
  pending: ({ id }) => ({ headers: { 'retry-after': '1' }, body: { id, status: 'processing' } }),
});

const schedules = { everySeconds: { reconcileSagas: 20, purgeRecords: 3_600 }, onError: warn };
const worker = await Worker.create({
  connection,
  taskQueue,
  workflowsPath: fileURLToPath(new URL('workflows.ts', import.meta.url)),
  activities: createActivities(pool),
  plugins: [sagaPlugin({ sagas: [subscriptions], schedules })],
});

const outcomes = listenForOutcomes(DATABASE_URL, warn);
const app = Fastify();
// A real API takes the tenant from the caller's token.
await app.register(idempotentStart, { tenantOf: () => 'me', outcomes });
const body = {
  type: 'object',
  required: ['plan'],
  properties: { plan: { type: 'string', pattern: '^[a-z]+$' } },
};
app.post<{ Body: { plan: string } }>('/subscriptions', { schema: { body } }, (request, reply) =>
  reply.startOnce(subscriptions, (id) => ({ id, plan: request.body.plan })),
);
await app.listen({ port: Number(PORT), host: '127.0.0.1' });
process.stdout.write(`listening on ${PORT}\n`);

await worker.run();
await Promise.all([app.close(), outcomes.close()]);
await Promise.all([connection.close(), pool.end()]);
