import assert from 'node:assert/strict';
import { DONE, progressOf, startOrderRuns } from '../support/order-runs.js';
import type { OrderRuns } from '../support/order-runs.js';
import { anInput, anOrder } from '../support/orders.js';
import { BEHAVIOURS, countOf, effectsHeld, operationsOf } from '../support/world.js';

describe('an order with a step of the shop, under time skipping,', () => {
  let runs: OrderRuns;
  const input = () => anInput(anOrder({ customSteps: ['review'] }));

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  for (const custom of BEHAVIOURS) {
    it(`holds every effect or none if the step is ${custom}`, async () => {
      const { ends, seen } = await runs.run({ ...DONE, custom }, input());

      const expected = { done: ['confirmed', 3], refused: ['order-rejected', 0] }[
        custom.replace('-later', '')
      ];
      assert.deepEqual([ends, effectsHeld(seen)], expected ?? ['custom-unavailable', 0]);
    });
  }

  it('polls for a day beside the sweep of payments, and is then compensated in reverse order', async () => {
    const { ends, seen, handle } = await runs.run(
      { ...DONE, instead: ({ operation }) => (operation === 'custom' ? 'pending' : undefined) },
      { ...input(), isSwept: true },
    );

    assert.equal(ends, 'custom-expired');
    assert.equal(
      operationsOf(seen),
      'charge reserve custom decide compensate custom release refund save',
    );
    const { waitingSince, endedAt } = (await progressOf(handle)).steps.at(-1)!;
    assert.equal(Math.round((Date.parse(endedAt!) - Date.parse(waitingSince!)) / 3_600_000), 24);
    assert.ok(countOf(seen, 'custom') > 100 && countOf(seen, 'custom') < 130);
  });
});
