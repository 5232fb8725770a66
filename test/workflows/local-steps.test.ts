import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import { ApplicationFailure, defaultPayloadConverter } from '@temporalio/common';
import { isAddedActivity, isBuiltIn } from '../support/added-steps.ts';
import { anInput, memoOf } from '../support/orders.ts';
import { DONE, endOf, eventsOf, SOLD_OUT, startOrderRuns } from '../support/order-runs.ts';
import type { OrderHandle, OrderRuns } from '../support/order-runs.ts';
import { replayAll } from '../support/replay.ts';
import { until } from '../support/until.ts';
import { BEHAVIOURS, countOf, effectsHeld, operationsOf } from '../support/world.ts';
import type { Call } from '../support/world.ts';

const aLocalInput = () => ({ ...anInput(), stepExecution: 'local' as const });

const regularActivitiesOf = async (handle: OrderHandle) =>
  (await eventsOf(handle))
    .flatMap((event) => event.activityTaskScheduledEventAttributes?.activityType?.name ?? [])
    .filter((name) => !isAddedActivity(name));

describe('local steps', () => {
  let runs: OrderRuns;
  const ended: OrderHandle[] = [];

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  async function run(
    scenario: Parameters<OrderRuns['run']>[0],
    input: Parameters<OrderRuns['run']>[1] = aLocalInput(),
  ) {
    const result = await runs.run(scenario, input);
    ended.push(result.handle);
    return result;
  }

  it('confirm an order in one workflow task, without a regular activity', async () => {
    const { ends, seen, handle } = await run(DONE);

    assert.equal(ends, 'confirmed');
    assert.equal(operationsOf(seen), 'charge reserve save');
    assert.deepEqual(await regularActivitiesOf(handle), []);
  });

  it('are compensated by regular activities, and a step that was rejected at its only call is not', async () => {
    const { ends, handle } = await run(SOLD_OUT);

    assert.equal(ends, 'out-of-stock');
    assert.deepEqual(await regularActivitiesOf(handle), ['refundPayment']);
  });

  it('hand a failed call over to a regular activity, and count both attempts', async () => {
    const { ends, handle, id } = await run({ ...DONE, payment: 'done-later' });

    assert.equal(ends, 'confirmed');
    assert.deepEqual(await regularActivitiesOf(handle), ['chargePayment']);
    const { steps } = (await runs.world.store.read('demo', id))!;
    assert.deepEqual(
      steps?.filter(({ name }) => isBuiltIn(name)).map(({ attempts }) => attempts),
      [2, 1],
    );
  });

  it('compensate the whole plan if a rejected call was not the only one', async () => {
    const { ends, seen } = await run({ ...DONE, payment: 'refused-later' });

    assert.equal(ends, 'payment-declined');
    assert.equal(operationsOf(seen), 'charge decide release refund save');
  });

  it('compensate the whole plan after a rejection if a workflow task was lost', async () => {
    const input = aLocalInput();
    const seen = await runs.world.prepare(input, { ...DONE, payment: 'refused' });

    // The response carries the first task, and nobody runs it.
    const { eagerWorkflowTask } = await runs.client.workflowService.startWorkflowExecution({
      namespace: 'default',
      workflowId: input.workflowId,
      requestId: randomUUID(),
      workflowType: { name: 'placeOrder' },
      taskQueue: { name: runs.taskQueue },
      input: { payloads: [defaultPayloadConverter.toPayload(input)] },
      workflowTaskTimeout: { nanos: 999_000_000 },
      requestEagerExecution: true,
    });

    assert.ok(eagerWorkflowTask);
    assert.equal(await endOf(runs.handleOf(input.workflowId)), 'payment-declined');
    assert.equal(operationsOf(seen), 'charge decide release refund save');
  });

  it('wait as long as the service asks before the regular activity', async () => {
    const onCall = ({ operation, nth }: Call) =>
      operation === 'charge' && nth === 1
        ? Promise.reject(ApplicationFailure.create({ message: 'busy', nextRetryDelay: '3s' }))
        : Promise.resolve();

    const { ends, handle } = await run({ ...DONE, onCall });

    const timers = (await eventsOf(handle)).flatMap((one) => one.timerStartedEventAttributes ?? []);
    assert.equal(ends, 'confirmed');
    assert.deepEqual(
      timers.map(
        ({ startToFireTimeout: after }) =>
          Number(after?.seconds) * 1_000 + (after?.nanos ?? 0) / 1e6,
      ),
      [500, 2_500],
    );
  });

  it('leave both effects or none, whatever the services do', async () => {
    const scenarios = BEHAVIOURS.flatMap((one) => [
      { ...DONE, payment: one },
      { ...DONE, inventory: one },
    ]);

    for (const { ends, seen } of await Promise.all(scenarios.map((one) => run(one)))) {
      assert.equal(effectsHeld(seen), ends === 'confirmed' ? 2 : 0, JSON.stringify(seen.scenario));
    }
  });

  it('make no further call after a cancel that is in the row', async () => {
    const input = aLocalInput();
    const onCall = async ({ operation }: Call) => {
      if (operation === 'charge') await runs.world.store.requestCancel('demo', input.id);
    };

    const { ends, seen } = await run({ ...DONE, onCall }, input);

    assert.equal(ends, 'order-cancelled');
    assert.deepEqual([countOf(seen, 'reserve'), effectsHeld(seen)], [0, 0]);
  });

  it('stop retrying at a cancel that comes through Temporal alone', async () => {
    const input = aLocalInput();
    const onCall = async ({ operation, nth }: Call) => {
      if (operation === 'charge' && nth === 1) await runs.handleOf(input.workflowId).cancel();
    };

    const { ends, seen } = await run({ ...DONE, payment: 'unknown-happened', onCall }, input);

    assert.equal(ends, 'order-cancelled');
    assert.deepEqual([countOf(seen, 'charge'), effectsHeld(seen)], [1, 0]);
  });

  describe('of an order that is over five seconds old', () => {
    const anOldInput = () => ({
      ...aLocalInput(),
      requestedAt: new Date(Date.now() - 6_000).toISOString(),
    });
    const atCharge =
      (act: () => Promise<unknown>) =>
      async ({ operation }: Call) => {
        if (operation === 'charge') await act();
      };
    const rowOf = ({ id }: { id: string }) => runs.world.store.read('demo', id);
    const decisionOf = async (input: { id: string }) => (await rowOf(input))?.decision ?? null;
    const lookUps = () =>
      mock.method(
        runs.client.workflowService as { describeWorkflowExecution: (request: never) => unknown },
        'describeWorkflowExecution',
      );
    afterEach(() => mock.restoreAll());

    it('ask Temporal once before the commit, and those of a quick order do not', async () => {
      const { mock: asked } = lookUps();

      const quick = await run(DONE, {
        ...aLocalInput(),
        requestedAt: new Date(Date.now() + 86_400_000).toISOString(),
      });
      assert.deepEqual([quick.ends, asked.callCount()], ['confirmed', 0]);
      const old = await run(DONE, anOldInput());
      assert.deepEqual([old.ends, asked.callCount()], ['confirmed', 1]);
    });

    it('are not committed after a termination', async () => {
      const input = anOldInput();
      const onCall = atCharge(() => runs.handleOf(input.workflowId).terminate());

      await runs.start({ ...DONE, onCall }, input);

      await until(async () => (await decisionOf(input)) !== null);
      assert.partialDeepStrictEqual(await rowOf(input), {
        decision: 'undo',
        reason: 'order-cancelled',
      });
    });

    it('are not committed while Temporal does not say whether the order was stopped', async () => {
      const input = anOldInput();
      const { mock: asked } = lookUps();
      const decisions: unknown[] = [];
      for (const call of [0, 1]) {
        asked.mockImplementationOnce(async () => {
          decisions.push(await decisionOf(input));
          throw new Error('no response');
        }, call);
      }

      const { ends } = await run(DONE, input);

      assert.deepEqual([decisions, ends], [[null, null], 'confirmed']);
    });
  });

  it('show their input in the history', async () => {
    const { handle, id } = await run(DONE);

    const inputs = (await eventsOf(handle))
      .flatMap((one) => one.markerRecordedEventAttributes?.details?.['input']?.payloads ?? [])
      .map((payload) => defaultPayloadConverter.fromPayload<{ key: string }>(payload).key);

    assert.deepEqual(
      inputs.filter((key) => /:(pay|inv)$/.test(key)),
      [`${id}:pay`, `${id}:inv`],
    );
  });

  it('wait for a pending payment, and resume', async () => {
    const instead = ({ operation, nth }: Call) =>
      operation === 'charge' && nth === 1 ? ('pending' as const) : undefined;

    const { ends, seen } = await run({ ...DONE, instead });

    assert.deepEqual([ends, countOf(seen, 'charge'), effectsHeld(seen)], ['confirmed', 2, 2]);
  });

  it('let a call outlast its workflow task, and see a cancel that came meanwhile', async () => {
    const input = aLocalInput();
    const handle = runs.handleOf(input.workflowId);
    const isCancelSeen = async () => {
      const events = await eventsOf(handle);
      const cancel = events.findIndex((one) => one.workflowExecutionCancelRequestedEventAttributes);
      return (
        cancel >= 0 && events.slice(cancel).some((one) => one.workflowTaskCompletedEventAttributes)
      );
    };
    const onCall = async ({ operation }: Call) => {
      if (operation !== 'charge') return;
      await handle.cancel();
      await until(isCancelSeen);
    };
    const limits = { ...input.limits, stepTimeoutMs: 20_000, stepDeadlineMs: 60_000 };
    const seen = await runs.world.prepare(input, { ...DONE, onCall });
    await runs.client.workflow.start('placeOrder', {
      taskQueue: runs.taskQueue,
      workflowId: input.workflowId,
      args: [{ ...input, limits }],
      memo: memoOf(input),
      workflowTaskTimeout: '1s',
    });
    ended.push(handle);

    assert.equal(await endOf(handle), 'order-cancelled');
    assert.deepEqual([countOf(seen, 'reserve'), effectsHeld(seen)], [0, 0]);
  });

  it('replay', async () => {
    const histories = await Promise.all(
      ended.map(async (one) => [one.workflowId, await one.fetchHistory()] as const),
    );

    const errors = [...(await replayAll('untraced', Object.fromEntries(histories))).values()];

    assert.ok(errors.length > 0);
    assert.deepEqual(errors.filter(Boolean), []);
  });
});
