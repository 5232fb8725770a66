import { bindSaga } from '@order-saga/core';
import { idempotentStart } from '@order-saga/core/fastify';
import { migrate } from '@order-saga/core/postgres';
import { sagaPlugin } from '@order-saga/core/worker';
import { Client } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import Fastify from 'fastify';
import pg from 'pg';
import { activities } from './activities.ts';
import { saleSaga } from './workflows.ts';

const { DATABASE_URL: connectionString, TEMPORAL_ADDRESS, PORT = '4000' } = process.env;
const pool = new pg.Pool({ connectionString }).on('error', (error) => process.emitWarning(error));
await migrate(pool);
const connection = await NativeConnection.connect({ address: TEMPORAL_ADDRESS ?? '127.0.0.1' });
const taskQueue = 'sales';
const sales = bindSaga(saleSaga, { client: new Client({ connection }), pool, taskQueue });

const app = Fastify().register(idempotentStart, { tenantOf: () => 'me' });
app.post<{ Params: { name: string } }>('/domains/:name', ({ params: { name } }, reply) =>
  reply.startOnce(sales, () => ({ name, cents: 1_200 }), { scope: 'sell-domain' }),
);
await app.listen({ port: Number(PORT), host: '127.0.0.1' });

const workflowsPath = `${import.meta.dirname}/workflows.ts`;
const plugins = [sagaPlugin({ sagas: [sales] })];
await (await Worker.create({ connection, taskQueue, workflowsPath, activities, plugins })).run();
await app.close().then(() => Promise.all([connection.close(), pool.end()]));
