import assert from 'node:assert/strict';
import { freeEventsAt, wakePeriodAt } from '../../src/saga/client/temporal/wakes.ts';
import { DONE, eventsOf, progressOf, startOrderRuns } from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';
import { anInput, anOrder } from '../support/orders.ts';
import { BEHAVIOURS, countOf, effectsHeld, operationsOf } from '../support/world.ts';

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
      input(),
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

  it('waits for its own 14 days, and stays far below the history limit with every wake that can get through', async () => {
    const seconds = 14 * 86_400;
    const { ends, seen, handle } = await runs.run(
      { ...DONE, instead: ({ operation }) => (operation === 'custom' ? 'pending' : undefined) },
      { ...input(), waitSecondsByStep: { custom: seconds } },
    );

    assert.equal(ends, 'custom-expired');
    const { waitingSince, expiresAt, endedAt } = (await progressOf(handle)).steps.at(-1)!;
    assert.equal(Date.parse(expiresAt!) - Date.parse(waitingSince!), seconds * 1_000);
    assert.equal(Math.round((Date.parse(endedAt!) - Date.parse(expiresAt!)) / 3_600_000), 0);
    const events = (await eventsOf(handle)).length;
    assert.ok(events + 400 < freeEventsAt(seconds * 1_000), `its polls leave no room: ${events}`);
    const withWakes = events * (1 + wakePeriodAt(seconds * 1_000) / countOf(seen, 'custom'));
    assert.ok(withWakes < 51_200 / 5, `${withWakes} events`);
  });
});
