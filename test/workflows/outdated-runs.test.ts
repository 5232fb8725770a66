/** Runs of version 1 that no worker has begun. `e2e/upgrade/first-format.ts` has those that its own code has left open. */
import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import type { Order } from '../../src/domain/order.ts';
import { reconcileOnce } from '../../src/saga/client/index.ts';
import { OUTDATED_RUN } from '../../src/saga/common/index.ts';
import type { SagaStart } from '../../src/saga/common/index.ts';
import { refuseOutdatedCalls } from '../../src/worker/outdated-calls.ts';
import { DONE, endOf, startOrderRuns, taskFailureOf, untilStuck } from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';
import { anInput, boundOrders, memoOf } from '../support/orders.ts';
import { QUIET } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';
import { countOf, effectsHeld, operationsOf } from '../support/world.ts';
import type { Scenario } from '../support/world.ts';

describe('an open run of workflow version 1', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  const rowOf = async ({ id }: SagaStart) => (await runs.world.store.read('demo', id))!;
  const recover = async (input: SagaStart, orders = runs.orders) =>
    orders.recover(await rowOf(input), true);

  async function startOutdated(input: SagaStart<Order>, type = 'placeOrder') {
    const isRepair = type === 'repairOrder';
    const { workflowId, record: claim, limits } = input;
    const { firstExecutionRunId } = await runs.client.workflow.start(type, {
      taskQueue: runs.taskQueue,
      workflowId: isRepair ? `repair-${input.id}` : workflowId,
      args: [
        { inputVersion: 1, order: input.input, claim, limits, ...(isRepair && { workflowId }) },
      ],
      memo: memoOf(input),
    });
    const run = runs.client.workflow.getHandle(
      isRepair ? `repair-${input.id}` : workflowId,
      firstExecutionRunId,
    );
    assert.equal(await taskFailureOf(run), OUTDATED_RUN);
    return { run, status: async () => (await run.describe()).status.name };
  }

  /** An order whose row has no plan. */
  async function outdated(scenario: Scenario = DONE) {
    const input = anInput();
    const seen = await runs.world.prepare(input, scenario);
    await runs.world.pool.query('update orders set plan = null where order_id = $1', [input.id]);
    return {
      input,
      seen,
      latest: runs.handleOf(input.workflowId),
      ...(await startOutdated(input)),
    };
  }

  /** The orders of another process. @param onCall runs before each of its calls to Temporal. */
  function otherProcess(onCall: (method: string, request: Record<string, unknown>) => unknown) {
    const { connection } = runs.client;
    const workflowService = new Proxy(connection.workflowService, {
      get: (service, method: 'getSystemInfo') => async (request: Record<string, unknown>) => {
        await onCall(method, request);
        return service[method](request);
      },
    });
    const client = new Client({
      connection: Object.create(connection, {
        workflowService: { value: workflowService },
      }) as typeof connection,
    });
    return boundOrders(runs.world.pool, client, runs.taskQueue);
  }

  it('makes no call, and its undecided order starts again with both steps', async () => {
    const { input, seen, latest, status } = await outdated();
    assert.deepEqual([await status(), seen.calls], ['RUNNING', []]);

    assert.equal(await recover(input), 'started');

    assert.deepEqual(
      [await endOf(latest), operationsOf(seen), await status()],
      ['confirmed', 'charge reserve save', 'TERMINATED'],
    );
  });

  it('may have made any call, so its order compensates every step after a rejection', async () => {
    const { input, seen, latest } = await outdated({ ...DONE, payment: 'refused' });

    await recover(input);

    assert.equal(await endOf(latest), 'payment-declined');
    assert.equal(operationsOf(seen), 'charge decide release refund save');
  });

  for (const where of ['its row', 'Temporal']) {
    it(`keeps a cancel that only ${where} has`, async () => {
      const { input, seen, run, latest } = await outdated();
      await (where === 'Temporal'
        ? run.cancel()
        : runs.world.store.requestCancel('demo', input.id));

      await recover(input);

      assert.deepEqual([await endOf(latest), effectsHeld(seen)], ['order-cancelled', 0]);
    });
  }

  it('is terminated, and its order is repaired, once it has decided to compensate', async () => {
    const { input, seen, status } = await outdated({ ...DONE, decided: 'out-of-stock' });

    assert.equal(await recover(input), 'repairing');

    assert.deepEqual(
      [await endOf(runs.handleOf(`repair-${input.id}`)), operationsOf(seen), await status()],
      ['out-of-stock', 'decide release refund save', 'TERMINATED'],
    );
  });

  it('is terminated and repaired again if it is a repair', async () => {
    const { input, seen, run } = await outdated();
    await run.terminate();
    const { status } = await startOutdated(input, 'repairOrder');

    assert.equal(await recover(input), 'repairing');

    assert.deepEqual(
      [await endOf(runs.handleOf(`repair-${input.id}`)), countOf(seen, 'charge'), await status()],
      ['order-cancelled', 0, 'TERMINATED'],
    );
  });

  it('is terminated if its order is confirmed, also without wait checks', async () => {
    const { input, seen, status } = await outdated({ ...DONE, decided: 'keep' });
    assert.equal(runs.orders.options.sweep, undefined);

    await until(async () => {
      await reconcileOnce([runs.orders], QUIET);
      return (await status()) === 'TERMINATED';
    });

    assert.deepEqual([await runs.world.stored(input.id), seen.calls], ['confirmed', []]);
  });

  describe('that two processes recover', () => {
    it('is replaced once, if one has looked it up before the other replaces it', async () => {
      const { promise: held, resolve: release }: PromiseWithResolvers<void> =
        Promise.withResolvers();
      const { input, seen, latest } = await outdated({ ...DONE, onCall: () => held });
      let first: Promise<string> | undefined;
      const slow = otherProcess((method) =>
        method === 'getWorkflowExecutionHistory' ? (first ??= recover(input)) : undefined,
      );

      const second = await recover(input, slow);
      release();

      assert.deepEqual([await first, second], ['started', 'running']);
      assert.deepEqual([await endOf(latest), countOf(seen, 'charge')], ['confirmed', 1]);
    });

    for (const [when, isOver] of [
      ['runs', false],
      ['has completed', true],
    ] as const) {
      it(`buys once, if the second start arrives when the first new run ${when}`, async () => {
        const { input, seen, latest } = await outdated();
        const slow = otherProcess(async (method) => {
          if (method !== 'startWorkflowExecution') return;
          await recover(input);
          if (isOver) await latest.result();
        });

        const second = await recover(input, slow);

        assert.deepEqual([await endOf(latest), effectsHeld(seen)], ['confirmed', 2]);
        if (isOver) assert.deepEqual([second, countOf(seen, 'save')], ['running', 1]);
      });
    }
  });

  describe('is told from a current one', () => {
    const STUCK: Scenario = { ...DONE, inventory: 'refused', undoFails: () => 'never' };

    async function firstEventReads(input: SagaStart<Order>): Promise<number> {
      await untilStuck(runs.handleOf(input.workflowId));
      let reads = 0;
      const orders = otherProcess((_method, { maximumPageSize }) => {
        if (maximumPageSize === 1) reads += 1;
      });
      for (let round = 0; round < 3; round += 1) await recover(input, orders);
      return reads;
    }

    it('by one read of its first event, if its memo has no version', async () => {
      assert.equal(await firstEventReads((await runs.start(STUCK)).input), 1);
    });

    it('without a read, if this build has started it', async () => {
      const input = anInput();
      await runs.world.prepare(input, STUCK);
      assert.equal(await recover(input), 'started');

      assert.equal(await firstEventReads(input), 0);
    });

    it('and from a later one, which is left to a newer worker', async () => {
      const input = anInput();
      await runs.world.prepare(input, DONE);
      await runs.client.workflow.start('placeOrder', {
        taskQueue: 'a newer worker',
        workflowId: input.workflowId,
        args: [{ ...input, inputVersion: 3 }],
        memo: memoOf(input),
      });

      assert.equal(await recover(input), 'running');
    });
  });

  for (const activityType of [
    'chargePayment',
    'reserveInventory',
    'refundPayment',
    'releaseInventory',
  ]) {
    it(`has its pending ${activityType} refused with a retryable failure`, async () => {
      const environment = new MockActivityEnvironment(
        { activityType },
        { interceptors: [refuseOutdatedCalls] },
      );
      const call = (input: object) =>
        environment.run((given: object) => Promise.resolve(given), input);

      await assert.rejects(
        call({ orderId: 'ORD-1' }),
        (error) => error instanceof ApplicationFailure && !error.nonRetryable,
      );
      assert.deepEqual(await call({ sagaStep: {} }), { sagaStep: {} });
    });
  }
});
