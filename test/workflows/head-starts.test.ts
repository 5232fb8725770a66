import assert from 'node:assert/strict';
import type { StepRecord } from '../../src/saga/common/index.ts';
import { isBuiltIn } from '../support/added-steps.ts';
import { DONE, eventsOf, progressOf, startOrderRuns } from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';
import { anInput, anOlderInput, anOrder, LIMITS } from '../support/orders.ts';
import { effectsHeld } from '../support/world.ts';
import type { Call, Operation } from '../support/world.ts';

const TEN_STEPS = Array.from({ length: 10 }, (_, index) => `s${index}`);

describe('the compensations of an order in an outage', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  /** Runs an order whose capture is declined. Each compensation of these operations first fails so many times. */
  async function compensate(
    customSteps: string[],
    down: readonly Operation[],
    times: number,
    inputOf = anInput,
  ) {
    const failures = new Map<string, number>();
    const undoFails = ({ operation, key }: Call) => {
      failures.set(key, (failures.get(key) ?? 0) + 1);
      return down.includes(operation) && failures.get(key)! <= times ? 'pass' : undefined;
    };
    const input = inputOf(anOrder({ customSteps, capture: 'manual' }));
    const { ends, seen, handle } = await runs.run(
      { ...DONE, capture: 'refused', undoFails },
      input,
    );
    assert.deepEqual([ends, effectsHeld(seen)], ['capture-declined', 0]);
    const steps = (await progressOf(handle)).steps.slice(0, -1).toReversed();
    const secondsTo = (time: string | undefined) =>
      (Date.parse(time!) - Date.parse(steps[0]!.compensationStartedAt!)) / 1_000;
    const begins = steps.map((step: StepRecord) => secondsTo(step.compensationStartedAt));
    const stuckWrites = (await eventsOf(handle)).filter(
      (event) =>
        event.activityTaskScheduledEventAttributes?.activityType?.name ===
        'recordStuckCompensation',
    );
    return { steps, begins, secondsTo, stuckWrites };
  }

  for (const [what, customSteps, down] of [
    ['the inventory service', [], ['release']],
    ['one step', ['points'], ['compensate custom']],
    ['ten steps and the inventory service', TEN_STEPS, ['compensate custom', 'release']],
  ] as const) {
    it(`begin in reverse order, and refund within 30 s, if ${what} is down`, async () => {
      const { begins, stuckWrites } = await compensate([...customSteps], down, 9);

      assert.deepEqual(
        begins,
        begins.toSorted((one, other) => one - other),
      );
      assert.ok(begins.at(-1)! < 30, `the refund began after ${begins.at(-1)!} s`);
      assert.equal(stuckWrites.length, 0);
    });
  }

  it('release the stock before the refund begins if only a step is down', async () => {
    const { steps, secondsTo } = await compensate(['points'], ['compensate custom'], 9);

    const [points, inventory, payment] = steps.filter(({ name }) => isBuiltIn(name));
    assert.ok(inventory!.compensationEndedAt! <= payment!.compensationStartedAt!);
    assert.ok(secondsTo(payment!.compensationEndedAt) < secondsTo(points!.compensationEndedAt));
  });

  it('each become stuck only after their own deadline, and then still end', async () => {
    const { steps, stuckWrites } = await compensate(['a', 'b', 'c'], ['compensate custom'], 25);

    const begunMs = Date.parse(steps[0]!.compensationStartedAt!);
    const seconds = stuckWrites.map(
      ({ eventTime }) => Number(eventTime!.seconds) - begunMs / 1_000,
    );
    assert.equal(seconds.length, 3);
    // Temporal gives up when the next retry would come too late.
    assert.ok(Math.min(...seconds) > LIMITS.attentionAfterSeconds - 61, seconds.join());
  });

  it('wait for each other without the flag, as those of a library user and of an older order do', async () => {
    const { begins } = await compensate([], ['release'], 9, anOlderInput);

    assert.ok(begins.at(-1)! > 120);
  });
});
