import assert from 'node:assert/strict';
import { DONE, progressOf, startOrderRuns } from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';

describe('a confirmed order', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  // The library lets a workflow skip a step, so nothing else notices that a fork has forgotten the call.
  it('has run each step of its plan', async () => {
    const { ends, handle, input } = await runs.run(DONE);

    const { steps } = await progressOf(handle);
    const done = steps.filter(({ state }) => state === 'done').map(({ name }) => name);
    const skipped = input.plan.filter((name) => !done.includes(name));
    assert.equal(ends, 'confirmed');
    assert.deepEqual(
      skipped,
      [],
      `Call ${skipped.join(' and ')} in src/workflows/place-order.ts, or declare \`when\` in order-saga.ts.`,
    );
  });
});
