/** An API and a worker for each kind of store in DATABASES, a JSON object of connection URLs. */
import { fileURLToPath } from 'node:url';
import { bindSaga } from '@order-saga/core';
import { idempotentStart } from '@order-saga/core/fastify';
import { sagaPlugin } from '@order-saga/core/worker';
import { Client } from '@temporalio/client';
import { bundleWorkflowCode, NativeConnection, Worker } from '@temporalio/worker';
import Fastify from 'fastify';
import pg from 'pg';
import { createActivities } from './activities.js';
import { openStore } from './stores.js';
import { tripSaga } from './workflows.js';

interface Id {
  readonly Params: { readonly id: string };
}

const tenant = 'me';
const { DATABASES = '{}', TEMPORAL_ADDRESS: address = '', QUEUE = '', PORT } = process.env;
const connection = await NativeConnection.connect({ address });
const client = new Client({ connection });
const workflowsPath = fileURLToPath(new URL('workflows.js', import.meta.url));
const workflowBundle = await bundleWorkflowCode({ workflowsPath });
const app = Fastify({ logger: { level: 'warn' } });
await app.register(idempotentStart, { tenantOf: () => tenant });

const workers: Worker[] = [];
const pools: pg.Pool[] = [];
for (const [kind, url] of Object.entries(JSON.parse(DATABASES) as Record<string, string>)) {
  const pool = new pg.Pool({ connectionString: url });
  const taskQueue = `${QUEUE}-${kind}`;
  const trips = bindSaga(tripSaga, {
    client,
    taskQueue,
    workflowIdPrefix: `${taskQueue}-`,
    store: await openStore(kind, pool),
    limits: { stepDeadlineMs: 3_600_000 },
  });
  const plugins = [sagaPlugin({ sagas: [trips], reconcileSeconds: 2, untouchedSeconds: 2 })];
  const activities = createActivities(pool);
  workers.push(await Worker.create({ connection, taskQueue, workflowBundle, activities, plugins }));
  pools.push(pool);

  app.post<{ Body: { city: string } }>(`/${kind}`, (request, reply) =>
    reply.startOnce(trips, (id) => ({ id, city: request.body.city })),
  );
  app.get<Id>(`/${kind}/:id`, ({ params }) => trips.read(tenant, params.id));
  app.post<Id>(`/${kind}/:id/wake`, ({ params }) => trips.wake(tenant, params.id).then(() => true));
  for (const action of ['retry', 'resolve'] as const) {
    app.post<Id & { Body: { why: string } }>(`/${kind}/:id/${action}`, ({ params, body }) =>
      trips.signalOperator({ tenant, id: params.id }, action, {
        step: 'hotel',
        who: 'ada',
        why: body.why,
      }),
    );
  }
}

await app.listen({ port: Number(PORT), host: '127.0.0.1' });
const running = workers.map((worker) => worker.run());
process.stdout.write('Listening\n');
await Promise.all(running); // until SIGTERM
await app.close();
await Promise.all([connection.close(), ...pools.map((pool) => pool.end())]);
