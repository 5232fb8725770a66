import assert from 'node:assert/strict';
import { ApplicationFailure } from '@temporalio/common';
import { paymentStepOf } from '../../src/domain/payment-steps.ts';
import {
  DONE,
  endOf,
  eventsOf,
  progressOf,
  SOLD_OUT,
  startOrderRuns,
} from '../support/order-runs.ts';
import type { OrderHandle, OrderRuns } from '../support/order-runs.ts';
import { anInput, anOlderInput, anOrder } from '../support/orders.ts';
import { replay } from '../support/replay.ts';
import { countOf, effectsHeld, operationsOf } from '../support/world.ts';
import type { Call } from '../support/world.ts';

const pendingFor =
  (calls: number) =>
  ({ operation, nth }: Call) =>
    operation === 'charge' && nth <= calls ? ('pending' as const) : undefined;

async function waitedSeconds(handle: OrderHandle): Promise<number> {
  const { waitingSince, endedAt } = paymentStepOf(await progressOf(handle))!;
  return (Date.parse(endedAt!) - Date.parse(waitingSince!)) / 1_000;
}

describe('an order', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  describe('with a pending payment', () => {
    it('polls under one key if no event comes, for longer than the step deadline', async () => {
      const { ends, seen, handle, id } = await runs.run(
        { ...DONE, instead: pendingFor(10) },
        anOlderInput(),
      );

      assert.deepEqual([ends, operationsOf(seen)], ['confirmed', 'charge reserve save']);
      const charges = seen.calls.filter(({ operation }) => operation === 'charge');
      assert.deepEqual(
        charges.map(({ key }) => key),
        Array<string>(11).fill(`${id}:pay`),
      );
      assert.ok((await waitedSeconds(handle)) > 300);
    });

    it('is cancelled at its deadline, and only the payment is compensated', async () => {
      const input = anInput(anOrder(), { waitDeadlineSeconds: 600 });

      const { ends, seen, handle } = await runs.run(
        { ...DONE, instead: pendingFor(Infinity) },
        input,
      );

      assert.deepEqual(
        [ends, operationsOf(seen)],
        ['payment-expired', 'charge decide refund save'],
      );
      const seconds = await waitedSeconds(handle);
      assert.ok(seconds >= 600 && seconds < 660, String(seconds));
      assert.deepEqual(paymentStepOf(await progressOf(handle))?.details, {
        paymentId: 'pi_1',
        outcome: 'voided',
      });
    });

    describe('with wait checks', () => {
      const checked = () => anInput(anOrder(), { waitDeadlineSeconds: 1_800 });

      it('polls once early and once at its deadline', async () => {
        const scenario = { ...DONE, instead: pendingFor(Infinity) };

        const { ends, seen, handle } = await runs.run(scenario, checked());

        assert.deepEqual([ends, countOf(seen, 'charge')], ['payment-expired', 3]);
        assert.ok((await waitedSeconds(handle)) >= 1_800);
        await replay('untraced', await handle.fetchHistory());
      });

      it('polls again soon if the service was down during a poll', async () => {
        const instead = (call: Call) =>
          pendingFor(1)(call) ??
          (call.operation === 'charge' && call.nth < 30 ? 'down' : undefined);

        const { ends, handle } = await runs.run({ ...DONE, instead }, checked());

        assert.equal(ends, 'confirmed');
        assert.ok((await waitedSeconds(handle)) < 1_800);
      });
    });

    it('polls once more after its deadline, so an approval whose event was lost still counts', async () => {
      const input = anInput(anOrder(), { waitDeadlineSeconds: 1 });

      const { ends, seen } = await runs.run({ ...DONE, instead: pendingFor(1) }, input);

      assert.deepEqual([ends, countOf(seen, 'charge')], ['confirmed', 2]);
    });

    it('outlasts an outage of the payment service that is longer than the step deadline', async () => {
      const instead = (call: Call) =>
        pendingFor(1)(call) ?? (call.operation === 'charge' && call.nth < 30 ? 'down' : undefined);

      const { ends, handle } = await runs.run({ ...DONE, instead });

      assert.equal(ends, 'confirmed');
      assert.ok((await waitedSeconds(handle)) > 300);
    });

    it('compensates every step if the last call has no result', async () => {
      const input = anInput(anOrder(), { waitDeadlineSeconds: 1, stepDeadlineMs: 12_000 });
      const instead = (call: Call) => pendingFor(1)(call) ?? 'down';

      const { ends, seen } = await runs.run({ ...DONE, instead }, input);

      assert.deepEqual(
        [ends, operationsOf(seen)],
        ['payment-expired', 'charge decide release refund save'],
      );
    });

    it('is declined later, and the payment is blocked', async () => {
      const { ends, seen } = await runs.run({
        ...DONE,
        payment: 'refused',
        instead: pendingFor(2),
      });

      assert.deepEqual(
        [ends, operationsOf(seen)],
        ['payment-declined', 'charge decide refund save'],
      );
    });

    it('repeats its call at once after an event that came during the call', async () => {
      const input = anInput();
      const onCall = async ({ operation, nth }: Call) => {
        if (operation !== 'charge' || nth > 1) return;
        for (let count = 0; count < 3; count += 1)
          await runs.handleOf(input.workflowId).signal('wake');
      };

      const { ends, seen, handle } = await runs.run(
        { ...DONE, instead: pendingFor(1), onCall },
        input,
      );

      assert.deepEqual([ends, countOf(seen, 'charge')], ['confirmed', 2]);
      assert.ok(!(await eventsOf(handle)).some((event) => event.timerFiredEventAttributes));
    });

    it('is compensated if a cancel races the approval', async () => {
      const input = anInput();
      const onCall = async ({ operation, nth }: Call) => {
        if (operation === 'charge' && nth === 2) await runs.handleOf(input.workflowId).cancel();
      };

      const { handle, seen } = await runs.start({ ...DONE, instead: pendingFor(1), onCall }, input);

      assert.deepEqual([await endOf(handle), effectsHeld(seen)], ['order-cancelled', 0]);
    });
  });

  it('stays in its review while the service returns only 429 for longer than a step may', async () => {
    const input = anInput(anOrder({ customSteps: ['review'] }), { stepDeadlineMs: 12_000 });
    const overflow = {
      taskQueue: runs.taskQueue,
      delayMs: 60_000,
      stalledMs: 3_600_000,
      earlierAttempts: 0,
    };
    const onCall = ({ operation, nth }: Call) =>
      operation === 'custom' && nth > 1 && nth < 10
        ? Promise.reject(ApplicationFailure.nonRetryable('429', 'StepLimited', overflow))
        : Promise.resolve();
    const instead = ({ operation, nth }: Call) =>
      operation === 'custom' && nth === 1 ? 'pending' : undefined;

    const { ends, seen } = await runs.run({ ...DONE, instead, onCall }, input);

    assert.deepEqual([ends, countOf(seen, 'custom')], ['confirmed', 10]);
  });

  describe('with manual capture', () => {
    for (const [scenario, end, operations] of [
      [DONE, 'confirmed', 'charge reserve capture save'],
      [SOLD_OUT, 'out-of-stock', 'charge reserve decide refund save'],
      [
        { ...DONE, capture: 'refused' },
        'capture-declined',
        'charge reserve capture decide release refund save',
      ],
      [
        { ...DONE, capture: 'unknown-happened' },
        'capture-unavailable',
        'charge reserve capture decide release refund save',
      ],
    ] as const) {
      it(`ends ${end} after: ${operations}`, async () => {
        const input = anInput(anOrder({ capture: 'manual' }), { stepDeadlineMs: 12_000 });

        const { ends, seen, id } = await runs.run(scenario, input);

        assert.deepEqual([ends, operationsOf(seen)], [end, operations]);
        const row = await runs.world.store.read('demo', id);
        const { key, compensationState } = row!.steps!.find(({ name }) => name === 'capture')!;
        assert.deepEqual(
          [row?.input.capture, key, compensationState],
          ['manual', `${id}:cap`, 'none'],
        );
      });
    }
  });
});
