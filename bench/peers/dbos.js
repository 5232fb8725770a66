/**
 * The order on DBOS, following its documentation (docs.dbos.dev, TypeScript; checked against
 * @dbos-inc/dbos-sdk 5.3):
 * - the workflow ID is the idempotency key ("Workflow IDs and Idempotency"; the widget store of dbos-demo-apps starts
 *   its checkout the same way, behind Fastify);
 * - each service call is a `DBOS.runStep` step, which is retried unless the service rejects it;
 * - the handle of a workflow that this process runs waits for it in memory, not in the database;
 * - the pool is as large as our API's, because 50 orders in flight exhaust the default of 10;
 * - if it is told a limit, orders go through a queue with that rate limit ("Queues & Concurrency").
 */
import { DBOS } from '@dbos-inc/dbos-sdk';
import { serve, settings } from './entry.js';
import { cancelled, CONFIRMED, createSteps, Rejected } from './steps.js';

const config = settings();
const steps = createSteps(config);

const step = (name, call) =>
  DBOS.runStep(call, {
    name,
    retriesAllowed: true,
    maxAttempts: 10,
    shouldRetry: (error) => !(error instanceof Rejected),
  });

const placeOrder = DBOS.registerWorkflow(
  async ({ order, hash }) => {
    const compensations = [];
    try {
      // Register the compensation first, because a call without a response may have taken effect.
      compensations.unshift(() => step('refund', () => steps.refund(order)));
      await step('charge', () => steps.charge(order));
      await step('reserve', () => steps.reserve(order));
      return { order, hash, outcome: CONFIRMED };
    } catch (error) {
      for (const compensate of compensations) await compensate();
      // An error that comes back from the database after a crash has lost its class, but not its fields.
      return { order, hash, outcome: cancelled(error.reason) };
    }
  },
  { name: 'placeOrder' },
);

DBOS.setConfig({
  name: 'orders',
  applicationVersion: '0.1.0',
  systemDatabaseUrl: config.databaseUrl,
  systemDatabasePoolSize: 20,
  logLevel: 'error',
});
await DBOS.launch();
const queue =
  config.ordersPerSecond &&
  (await DBOS.registerQueue('orders', {
    rateLimit: { limitPerPeriod: config.ordersPerSecond, periodSec: 1 },
    // With the default of a second, every other poll comes just too early for the next period.
    minPollingIntervalMs: 100,
  }));
await serve(
  config,
  async (id, request) => {
    const handle = await DBOS.startWorkflow(placeOrder, { workflowID: id, queueName: queue?.name })(
      request,
    );
    return handle.getResult();
  },
  () => DBOS.shutdown(),
);
