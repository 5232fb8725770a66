/**
 * The least that an order can take on Temporal with this SDK: an eager start on our tuned server, one local activity
 * that makes both calls, and the answer as soon as they are made. No claim, no saved answer, no undo, no search
 * attribute, no check of the request: it keeps none of the promises, and is a limit, not a peer.
 */
import { fileURLToPath } from 'node:url';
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

/** Above all that is ever in flight: no order goes through the task queue. */
const SLOTS = 500;

const ORDER = { currency: 'JPY', items: [{ sku: 'DEFAULT', quantity: 1 }], paymentMethod: 'pm_ok' };

const config = settings();
const logger = new DefaultLogger('WARN');
Runtime.install({ logger });
const steps = createSteps(config);
/** By order id, what answers its request. */
const waiting = new Map();
const connection = await NativeConnection.connect({
  address: config.temporalAddress,
  grpcCompression: { codec: 'none' },
});
const worker = await Worker.create({
  connection,
  taskQueue: 'orders',
  workflowBundle: await bundleWorkflowCode({
    workflowsPath: fileURLToPath(new URL('./floor-workflows.js', import.meta.url)),
    preloadModules: ['@temporalio/workflow'],
    logger,
  }),
  activities: {
    buy: async (order) => {
      await steps.charge(order);
      await steps.reserve(order);
      waiting.get(order.orderId)?.();
    },
  },
  maxCachedWorkflows: SLOTS,
  maxConcurrentWorkflowTaskExecutions: SLOTS,
  maxConcurrentLocalActivityExecutions: SLOTS,
});
const client = new Client({ connection });

const app = Fastify();
app.post('/orders', async ({ body }, reply) => {
  const orderId = mintOrderId();
  const bought = new Promise((resolve) => waiting.set(orderId, resolve));
  await client.workflow.start('placeOrder', {
    taskQueue: 'orders',
    workflowId: orderId,
    requestEagerStart: true,
    args: [{ ...ORDER, orderId, amount: body.amount }],
  });
  await bought;
  waiting.delete(orderId);
  return reply.code(201).send({ orderId });
});
app.get('/readyz', () => ({ status: 'ready' }));
await Promise.all([worker.run(), app.listen({ host: '127.0.0.1', port: config.port })]);
process.exit(0);
