import assert from 'node:assert/strict';
import type { Order } from '../../src/domain/order.ts';
import { paymentStepOf } from '../../src/domain/payment-steps.ts';
import { pendingSteps } from '../../src/saga/common/index.ts';
import type { SagaStart, StepRecord } from '../../src/saga/common/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import {
  DONE,
  endOf,
  progressOf,
  SOLD_OUT,
  startOrderRuns,
  untilStuck,
} from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';
import { anInput, memoOf, PLAN } from '../support/orders.ts';
import { resetTo, resetToStart } from '../support/reset.ts';
import { until } from '../support/until.ts';
import { startWorkflowWorker } from '../support/workflow-worker.ts';
import { countOf, effectsHeld, operationsOf } from '../support/world.ts';
import type { Call } from '../support/world.ts';

describe('an order that an earlier run may have worked on', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  it('compensates every step after a rejection, if it was started again', async () => {
    const { seen } = await runs.run(
      { ...DONE, payment: 'refused' },
      { ...anInput(), isFirstStart: false },
    );

    assert.equal(operationsOf(seen), 'charge decide release refund save');
  });

  it('compensates a rejected step, if the first task comes late as from a backup of Temporal', async () => {
    const input = anInput();
    const seen = await runs.world.prepare(input, { ...DONE, payment: 'refused' });
    const { workflowId } = input;

    await runs.client.workflow.execute('placeOrder', {
      taskQueue: runs.taskQueue,
      workflowId,
      args: [input],
      startDelay: 61_000,
    });

    assert.equal(operationsOf(seen), 'charge decide refund save');
  });

  it('repeats no compensation that an operator has resolved', async () => {
    const input = anInput();
    const [payment, inventory] = pendingSteps(orderSaga, input.id, PLAN) as [
      StepRecord,
      StepRecord,
    ];
    const at = '2026-01-01T00:00:00.000Z';
    const interventions = [{ action: 'resolve', who: 'ada', why: 'paid', at }] as const;
    const storedSteps = [
      { ...payment, compensationState: 'resolved', interventions } as const,
      inventory,
    ];

    const { ends, seen, handle } = await runs.run(
      { ...DONE, decided: 'out-of-stock', storedSteps },
      input,
    );

    assert.deepEqual([ends, operationsOf(seen)], ['resolved-by-operator', 'decide release save']);
    assert.deepEqual(paymentStepOf(await progressOf(handle))?.interventions, interventions);
  });

  it('calls no service for an order that is committed', async () => {
    const { ends, seen } = await runs.run({ ...SOLD_OUT, decided: 'keep' });

    assert.deepEqual([ends, seen.calls.filter(({ key }) => key !== '')], ['confirmed', []]);
  });

  it('compensates an order whose cancel is only in its row', async () => {
    const input = anInput();
    const onCall = async ({ operation }: Call): Promise<void> => {
      if (operation === 'reserve') await runs.world.store.requestCancel('demo', input.id);
    };

    const { ends, seen } = await runs.run({ ...DONE, onCall }, input);

    assert.deepEqual([ends, effectsHeld(seen)], ['order-cancelled', 0]);
  });

  for (const [scenario, end, held] of [
    [DONE, 'confirmed', 2],
    [SOLD_OUT, 'out-of-stock', 0],
  ] as const) {
    it(`stays ${end} when it is reset to each of its tasks`, async () => {
      const { handle, seen } = await runs.run(scenario);

      for (const index of [2, 1, 0]) {
        await resetTo(runs.client, handle.workflowId, (points) => points[index]);
        assert.deepEqual([await endOf(handle), effectsHeld(seen)], [end, held]);
      }

      assert.deepEqual([countOf(seen, 'charge'), countOf(seen, 'reserve')], [1, 1]);
    });
  }

  it('compensates all steps when it is reset and then rejected earlier than before', async () => {
    const input = anInput();
    const scenario = {
      payment: 'done' as 'done' | 'refused',
      inventory: 'unknown-happened' as const,
    };
    const onCall = async ({ operation, nth }: Call): Promise<void> => {
      if (operation !== 'reserve' || nth !== 2) return;
      scenario.payment = 'refused';
      await resetToStart(runs.client, input.workflowId);
    };
    const { handle, seen } = await runs.start(Object.assign(scenario, { onCall }), input);
    await until(() => countOf(seen, 'charge') === 2);

    assert.equal(await endOf(handle), 'payment-declined');

    assert.equal(seen.effects.get(`${input.id}:inv`), 'undone');
  });

  describe('and whose rows a restored backup has lost or set back,', () => {
    async function restoreBackup(input: SagaStart<Order>, rows: 'lost' | 'open'): Promise<void> {
      await runs.world.pool.query('delete from orders where order_id = $1', [input.id]);
      await runs.world.pool.query('delete from claims where resource_id = $1', [input.id]);
      for (const table of ['operator_actions', 'persistent_calls']) {
        await runs.world.pool.query(`delete from ${table} where saga_id = $1`, [input.id]);
      }
      if (rows === 'open') await runs.world.store.restore(input, input.record);
    }

    /** Confirms an order on a task queue that has no worker afterwards, so a reset run stays open. */
    async function confirmed() {
      const input = anInput();
      const { workflowId, id: taskQueue } = input;
      const seen = await runs.world.prepare(input, DONE);
      const worker = await startWorkflowWorker(taskQueue, runs.world);
      await worker.client.workflow.execute('placeOrder', {
        taskQueue,
        workflowId,
        args: [input],
        memo: memoOf(input),
      });
      await worker.stop();
      await resetToStart(runs.client, workflowId);
      return { input, seen, handle: runs.handleOf(workflowId) };
    }

    it('stays confirmed after a reset and a terminate', async () => {
      const { input, seen, handle } = await confirmed();
      await handle.terminate('by an operator');

      await restoreBackup(input, 'lost');
      await runs.orders.restoreRows(input.workflowId);
      assert.equal(await runs.world.stored(input.id), 'confirmed');
      await restoreBackup(input, 'open');
      const recovered = await runs.orders.recover((await runs.world.store.read('demo', input.id))!);

      assert.deepEqual(
        [recovered, await runs.world.stored(input.id), effectsHeld(seen)],
        ['saved', 'confirmed', 2],
      );
    });

    it('stays confirmed if a repair starts anyway', async () => {
      const { input, seen } = await confirmed();
      await restoreBackup(input, 'open');
      const start = { ...input, isFirstStart: false };
      const args = [start];
      const workflowId = `repair-${input.id}`;

      await runs.client.workflow.execute('repairOrder', {
        taskQueue: runs.taskQueue,
        workflowId,
        args,
        memo: memoOf(input),
      });

      assert.deepEqual([await runs.world.stored(input.id), effectsHeld(seen)], ['confirmed', 2]);
    });

    it('stays confirmed after a reset and a cancel', async () => {
      const { input, seen, handle } = await confirmed();
      await handle.cancel();
      await restoreBackup(input, 'open');

      const worker = await startWorkflowWorker(input.id, runs.world);
      const ends = await endOf(handle).finally(worker.stop);

      assert.deepEqual(
        [ends, await runs.world.stored(input.id), effectsHeld(seen)],
        ['confirmed', 'confirmed', 2],
      );
    });

    for (const [inventory, rejected, states] of [
      ['refused', 'refund', ['resolved', 'none']],
      ['unknown-happened', 'release', ['done', 'resolved']],
    ] as const) {
      it(`says who paid, if an operator resolved its ${rejected}`, async () => {
        const undoFails = ({ operation }: Call) => (operation === rejected ? 'never' : undefined);
        const { input, handle } = await runs.start({ ...DONE, inventory, undoFails });
        await untilStuck(handle);
        const step = rejected === 'refund' ? 'payment' : 'inventory';
        await handle.signal('resolveUndo', { step, who: 'ada', why: 'by hand' });
        await handle.result();
        await restoreBackup(input, 'lost');

        await runs.orders.restoreRows(input.workflowId);

        const { steps } = (await runs.world.store.read('demo', input.id))!;
        assert.deepEqual(
          ['payment', 'inventory'].map(
            (name) => steps?.find((one) => one.name === name)?.compensationState,
          ),
          states,
        );
        assert.equal(steps?.flatMap((one) => one.interventions ?? []).length, 1);
      });
    }

    it('stays resolved after a reset, though the goods are back in stock', async () => {
      const scenario = {
        payment: 'done' as const,
        inventory: 'refused' as 'refused' | 'done',
        undoFails: () => 'never' as const,
      };
      const { input, handle, seen } = await runs.start(scenario);
      await untilStuck(handle);
      await handle.signal('resolveUndo', { step: 'payment', who: 'ada', why: 'paid by hand' });
      await handle.result();
      await restoreBackup(input, 'lost');
      scenario.inventory = 'done';

      await resetToStart(runs.client, input.workflowId);

      assert.equal(await endOf(handle), 'resolved-by-operator');
      assert.deepEqual([countOf(seen, 'reserve'), countOf(seen, 'refund')], [1, 1]);
    });
  });
});
