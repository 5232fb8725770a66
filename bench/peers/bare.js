/**
 * A bare workflow on our tuned server: an eager start, one regular or local activity per step, and a client that waits
 * for the result. It refunds a sold-out order. It has no idempotency record, stored response, search attribute or
 * request check.
 */
import { join } from 'node:path';
import { Client } from '@temporalio/client';
import {
  bundleWorkflowCode,
  DefaultLogger,
  NativeConnection,
  Runtime,
  Worker,
} from '@temporalio/worker';
import Fastify from 'fastify';
import { mintOrderId } from '../../dist/domain/order-id.js';
import { settings } from './entry.js';
import { createSteps } from './steps.js';

/** More than is ever in flight, so that no order waits for a slot. */
const SLOTS = 500;

const ORDER = { currency: 'JPY', items: [{ sku: 'DEFAULT', quantity: 1 }], paymentMethod: 'pm_ok' };

const config = settings();
// The SDK would log each rejection as a warning, with its stack.
const logger = new DefaultLogger('ERROR');
Runtime.install({ logger });
const steps = createSteps(config);
const connection = await NativeConnection.connect({
  address: config.temporalAddress,
  grpcCompression: { codec: 'none' },
});
const worker = await Worker.create({
  connection,
  taskQueue: 'orders',
  workflowBundle: await bundleWorkflowCode({
    workflowsPath: join(import.meta.dirname, 'bare-workflows.js'),
    preloadModules: ['@temporalio/workflow'],
    logger,
  }),
  activities: steps,
  maxCachedWorkflows: SLOTS,
  maxConcurrentWorkflowTaskExecutions: SLOTS,
  maxConcurrentActivityTaskExecutions: SLOTS,
  maxConcurrentLocalActivityExecutions: SLOTS,
  // The same values as our worker's.
  maxConcurrentWorkflowTaskPolls: 10,
  maxConcurrentActivityTaskPolls: 10,
  nonStickyToStickyPollRatio: 0.4,
});
const client = new Client({ connection });

const app = Fastify();
app.post('/orders', async ({ body }, reply) => {
  const orderId = mintOrderId();
  const isConfirmed = await client.workflow.execute(config.mode, {
    taskQueue: 'orders',
    workflowId: orderId,
    requestEagerStart: true,
    args: [{ ...ORDER, orderId, amount: body.amount, items: body.items ?? ORDER.items }],
  });
  return reply.code(isConfirmed ? 201 : 422).send({ orderId });
});
app.get('/readyz', () => ({ status: 'ready' }));
await Promise.all([worker.run(), app.listen({ host: '127.0.0.1', port: config.port })]);
process.exit(0);
