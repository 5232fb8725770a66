import { getRequestListener } from '@hono/node-server';
import { bindSaga } from '@order-saga/core';
import { operatorHandler } from '@order-saga/core/http';
import { sagaPlugin } from '@order-saga/core/worker';
import { Client } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import express from 'express';
import { activities, approve, pool } from './activities.ts';
import { tripSaga } from './workflows.ts';

const { TEMPORAL_ADDRESS: address = '127.0.0.1:7233', PORT = '4000', OPERATOR_TOKEN } = process.env;
const taskQueue = 'trips';
const connection = await NativeConnection.connect({ address });
const client = new Client({ connection });
const trips = bindSaga(tripSaga, { client, pool, taskQueue });

const workflowsPath = `${import.meta.dirname}/workflows.ts`;
const plugins = [sagaPlugin({ sagas: [trips] })];
const worker = await Worker.create({ connection, taskQueue, workflowsPath, activities, plugins });

// A real API takes the tenant and the operator from the caller's credentials.
const tenant = 'me';
const operatorOf = (header?: string | null) =>
  OPERATOR_TOKEN && header === `Bearer ${OPERATOR_TOKEN}` && 'ada';
const authorize = ({ headers }: Request) => operatorOf(headers.get('authorization'));
const operate = operatorHandler({ sagas: [trips], basePath: '/ops', authorize });

const server = express()
  .all('/ops/*path', getRequestListener(operate, { overrideGlobalObjects: false }))
  .post('/trips', express.json(), async (req, res) => {
    const { email, city, passengers } = req.body ?? {};
    if (typeof email !== 'string' || typeof city !== 'string' || !passengers?.[0]) {
      return res.status(400).json({ message: 'Send an email, a city and a list of passengers.' });
    }
    const { status, headers, body } = await trips.submit(
      {
        tenant,
        scope: 'book-trip',
        key: req.get('idempotency-key'),
        prefer: req.get('prefer'),
        route: '/trips',
        body: req.body,
      },
      (id) => ({ id, email, city, passengers }),
    );
    return res.writeHead(status, headers).end(body);
  })
  .post('/trips/:id/approve', async (req, res) => {
    if (!operatorOf(req.get('authorization'))) return res.sendStatus(403);
    if (!(await trips.read(tenant, req.params.id))) return res.sendStatus(404);
    await approve(req.params.id);
    await trips.wake(tenant, req.params.id);
    return res.sendStatus(204);
  })
  .listen(Number(PORT), '127.0.0.1', (error) => {
    if (error) throw error;
    process.stdout.write(`Listening on http://127.0.0.1:${PORT}\n`);
  });

await worker.run(); // until ctrl-c
await new Promise((resolve) => server.close(resolve));
await Promise.all([connection.close(), pool.end()]);
