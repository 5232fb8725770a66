import assert from 'node:assert/strict';
import type { TestWorkflowEnvironment } from '@temporalio/testing';
import { Worker } from '@temporalio/worker';
import { SEARCH_ATTRIBUTES } from '../../src/platform/temporal/search-attributes.js';
import type { placeOrder } from '../../src/workflows/index.js';
import { anInput, anOrder, boundOrders } from '../support/orders.js';
import { createTimeSkippingEnvironment } from '../support/time-skipping-server.js';
import { workerOptions } from '../support/workflow-worker.js';
import { createWorld, operationsOf } from '../support/world.js';
import type { Call, Scenario, World } from '../support/world.js';

/** `temporal.api.enums.v1.IndexedValueType` */
const KEYWORD = 2;
const DONE = { payment: 'done', inventory: 'done' } as const;
const failing =
  (times: number) =>
  ({ nth }: Call) =>
    nth <= times ? ('pass' as const) : undefined;

/**
 * Half a millisecond more than usual: this server has no deadline where one falls on a whole second, and then retries
 * for ever (sdk-java, `TestServiceRetryState.getBackoffIntervalInSeconds`). Once in a thousand times it would.
 */
const OFF_THE_SECOND = { stepDeadlineMs: 300_000.5, attentionAfterSeconds: 900.0005 };

/** One order of each kind, as `place-order.test.ts` has them all on the dev server. */
const CASES: readonly (readonly [Scenario, string, string])[] = [
  [DONE, 'confirmed', 'charge reserve save'],
  [{ ...DONE, payment: 'done-later' }, 'confirmed', 'charge reserve save'],
  [{ ...DONE, payment: 'refused' }, 'payment-declined', 'charge decide save'],
  [
    { ...DONE, payment: 'unknown-happened' },
    'payment-unavailable',
    'charge decide release refund save',
  ],
  [{ ...DONE, inventory: 'refused' }, 'out-of-stock', 'charge reserve decide refund save'],
  [
    { ...DONE, inventory: 'unknown-not-happened' },
    'inventory-unavailable',
    'charge reserve decide release refund save',
  ],
  [
    { ...DONE, inventory: 'refused', undoFails: failing(40) },
    'out-of-stock',
    'charge reserve decide refund attention save',
  ],
];

/**
 * The SDK's own test server, which is another implementation of Temporal than the dev server. Serially: its
 * clock is one for all, and jumps; so only outcomes are asserted.
 */
describe('placeOrder on the time-skipping test server', () => {
  let world: World;
  const taskQueue = 'time-skipping-server-test';
  let environment: TestWorkflowEnvironment;
  let worker: Worker;

  before(async function () {
    this.timeout(180_000); // downloads on a fresh machine
    environment = await createTimeSkippingEnvironment();
    // This server can't list them, so the product's own way, which looks first, is of no use here.
    await environment.connection.operatorService.addSearchAttributes({
      namespace: 'default',
      searchAttributes: Object.fromEntries(SEARCH_ATTRIBUTES.map((name) => [name, KEYWORD])),
    });
    world = await createWorld();
    const orders = boundOrders(world.pool, environment.client, taskQueue);
    const options = await workerOptions(orders, world);
    worker = await Worker.create({ ...options, connection: environment.nativeConnection });
  });
  after(() => environment.teardown().then(world.drop));

  it('ends an order of each kind as on the dev server', async () => {
    const { client } = environment;
    await worker.runUntil(async () => {
      for (const [scenario, ends, calls] of CASES) {
        const input = anInput(anOrder(), OFF_THE_SECOND);
        const seen = await world.prepare(input, scenario);

        const outcome = await client.workflow.execute<typeof placeOrder>('placeOrder', {
          taskQueue,
          workflowId: input.workflowId,
          args: [input],
        });

        assert.equal(outcome.status === 'confirmed' ? 'confirmed' : outcome.reason, ends);
        assert.equal(operationsOf(seen), calls);
      }
    });
  });
});
