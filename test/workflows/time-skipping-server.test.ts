import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import type { TestWorkflowEnvironment } from '@temporalio/testing';
import { Worker } from '@temporalio/worker';
import { SEARCH_ATTRIBUTES } from '../../src/platform/temporal/search-attributes.ts';
import { reconcileOnce } from '../../src/saga/client/index.ts';
import type { placeOrder } from '../../src/workflows/index.ts';
import { anInput, anOrder, boundOrders } from '../support/orders.ts';
import { createTimeSkippingEnvironment } from '../support/time-skipping-server.ts';
import { workerOptions } from '../support/workflow-worker.ts';
import { createWorld, operationsOf } from '../support/world.ts';
import type { Call, Scenario, World } from '../support/world.ts';

/** `temporal.api.enums.v1.IndexedValueType` */
const KEYWORD = 2;
const DONE = { payment: 'done', inventory: 'done' } as const;
const failing =
  (times: number) =>
  ({ nth }: Call) =>
    nth <= times ? ('pass' as const) : undefined;

/**
 * Adds half a millisecond. This server ignores a deadline that falls on a whole second, and then retries forever
 * (sdk-java, `TestServiceRetryState.getBackoffIntervalInSeconds`). That would happen in one run of a thousand.
 */
const OFF_THE_SECOND = { stepDeadlineMs: 300_000.5, attentionAfterSeconds: 900.0005 };

/** One order of each kind. `place-order.test.ts` runs all combinations on the dev server. */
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
 * The SDK's test server is a different implementation of Temporal than the dev server. All workflows share its clock,
 * which jumps. So the orders run one at a time, and the test asserts no timings.
 */
describe('placeOrder on the time-skipping test server', () => {
  let world: World;
  const taskQueue = 'time-skipping-server-test';
  let environment: TestWorkflowEnvironment;
  let worker: Worker;

  before(async function () {
    this.timeout(180_000); // downloads on a fresh machine
    environment = await createTimeSkippingEnvironment();
    // This server cannot list search attributes, which `registerSearchAttributes` does first.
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

  for (const kind of ['connection', 'nativeConnection'] as const) {
    it(`reconciles on its ${kind}, although it cannot list workflows`, async () => {
      const client = new Client({ connection: environment[kind] });

      assert.deepEqual(await reconcileOnce([boundOrders(world.pool, client, taskQueue)]), {});
    });
  }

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
