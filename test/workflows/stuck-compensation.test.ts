import assert from 'node:assert/strict';
import { paymentStepOf } from '../../src/domain/payment-steps.ts';
import {
  DONE,
  endOf,
  eventsOf,
  progressOf,
  SOLD_OUT,
  startOrderRuns,
  untilStuck,
} from '../support/order-runs.ts';
import type { OrderRuns } from '../support/order-runs.ts';
import { anInput } from '../support/orders.ts';
import { until } from '../support/until.ts';
import { countOf, effectsHeld } from '../support/world.ts';
import type { Call } from '../support/world.ts';

const ADA = { step: 'payment', who: 'ada', why: 'refunded by hand' };

describe('a compensation that fails', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns();
  });
  after(() => runs.stop());

  for (const failures of [1, 5, 50]) {
    it(`takes effect once after ${failures} transient failures`, async () => {
      const undoFails = ({ nth }: Call) => (nth <= failures ? 'pass' : undefined);

      const { ends, seen } = await runs.run({ ...SOLD_OUT, undoFails });

      assert.deepEqual(
        [ends, effectsHeld(seen), countOf(seen, 'refund')],
        ['out-of-stock', 0, failures + 1],
      );
      // Fifty failures take longer than the 900 s after which an operator is needed. Five do not.
      assert.equal(countOf(seen, 'attention') > 0, failures === 50);
    });
  }

  it('does not hold up the others, and is retried when an operator asks', async () => {
    const undoFails = ({ operation, nth }: Call) =>
      operation === 'release' && nth < 3 ? 'never' : undefined;
    const { handle, seen } = await runs.start({
      ...DONE,
      inventory: 'unknown-happened',
      undoFails,
    });
    await until(async () => paymentStepOf(await progressOf(handle))?.compensationState === 'done');
    assert.equal((await progressOf(handle)).status, 'needs_attention');
    const webUi = await handle.query<{ currentDetails: string }>('__temporal_workflow_metadata');
    assert.match(webUi.currentDetails, /^\*\*needs an operator\*\*/);
    assert.match(webUi.currentDetails, /\*\*stuck\*\* \(`never`\)/);

    await handle.signal('retryUndo', { ...ADA, step: 'inventory' });
    await until(() => countOf(seen, 'release') === 2);
    await handle.signal('retryUndo', { ...ADA, step: 'inventory' });

    assert.deepEqual([await endOf(handle), effectsHeld(seen)], ['inventory-unavailable', 0]);
    const compensations = seen.calls.filter(({ key }) => key.includes(':comp:'));
    assert.deepEqual(
      compensations.map(({ operation }) => operation),
      ['release', 'refund', 'release', 'release'],
    );
  });

  it('gets the lowest priority while it is stuck, until an operator retries it', async () => {
    let isFixed = false;
    const { handle } = await runs.start({
      ...SOLD_OUT,
      undoFails: () => (isFixed ? undefined : 'pass'),
    });
    const refunds = async () =>
      (await eventsOf(handle)).flatMap(({ activityTaskScheduledEventAttributes: one }) =>
        one?.activityType?.name === 'refundPayment'
          ? {
              priority: one.priority?.priorityKey ?? 0,
              longestWait: Number(one.retryPolicy?.maximumInterval?.seconds),
            }
          : [],
      );
    await until(async () => (await refunds()).length === 2);

    await handle.signal('retryUndo', ADA);
    await until(async () => (await refunds()).length === 3);
    isFixed = true;
    await handle.result();

    assert.deepEqual(await refunds(), [
      { priority: 2, longestWait: 60 },
      { priority: 5, longestWait: 600 },
      { priority: 2, longestWait: 600 },
    ]);
  });

  it('ends when an operator resolves it, and stores both names', async () => {
    const { handle, id } = await runs.start({ ...SOLD_OUT, undoFails: () => 'never' });
    await untilStuck(handle);

    await handle.signal('resolveUndo', { ...ADA, operator: 'ops' });

    assert.equal(await endOf(handle), 'resolved-by-operator');
    assert.equal(await runs.world.stored(id), 'resolved-by-operator');
    const payment = paymentStepOf((await runs.world.store.read('demo', id))!);
    assert.equal(payment?.compensationState, 'resolved');
    const [{ at, ...intervention } = { at: '' }] = payment.interventions ?? [];
    assert.deepEqual(intervention, {
      action: 'resolve',
      terms: { view: null },
      who: 'ada',
      operator: 'ops',
      why: ADA.why,
    });
    assert.ok(Date.parse(at) > 0);
  });

  it('keeps every operator action, even if the call succeeds meanwhile', async () => {
    const input = anInput();
    const handle = runs.handleOf(input.workflowId);
    const onCall = async ({ operation, nth }: Call) => {
      if (operation !== 'refund' || nth !== 2) return;
      await handle.signal('retryUndo', { ...ADA, who: 'bob' });
      await handle.signal('resolveUndo', { ...ADA, who: 'eve' });
    };
    await runs.start(
      { ...SOLD_OUT, undoFails: ({ nth }) => (nth === 1 ? 'never' : undefined), onCall },
      input,
    );
    await untilStuck(handle);

    await handle.signal('retryUndo', ADA);

    assert.equal(await endOf(handle), 'out-of-stock');
    const payment = paymentStepOf(await progressOf(handle));
    assert.equal(payment?.compensationState, 'done');
    assert.deepEqual(
      payment.interventions?.map(({ who }) => who),
      ['ada', 'bob', 'eve'],
    );
  });

  it('accepts a resolve as soon as the row can show that it is stuck, with any text', async () => {
    const input = anInput();
    const onCall = async ({ operation, nth }: Call) => {
      if (operation !== 'attention' || nth > 1) return;
      await runs
        .handleOf(input.workflowId)
        .signal('resolveUndo', { ...ADA, who: 7, why: 'a\0\ud800' });
    };

    const { id } = await runs.run({ ...SOLD_OUT, undoFails: () => 'never', onCall }, input);

    assert.equal(await runs.world.stored(id), 'resolved-by-operator');
  });

  it('ignores a resolve before it is stuck, and a signal without a known step', async () => {
    const input = anInput();
    const onCall = async ({ operation }: Call) => {
      if (operation !== 'refund') return;
      for (const payload of [ADA, null, 7, { step: 'constructor' }]) {
        await runs.handleOf(input.workflowId).signal('resolveUndo', payload);
      }
    };

    const { ends, seen } = await runs.run({ ...SOLD_OUT, onCall }, input);

    assert.deepEqual([ends, effectsHeld(seen)], ['out-of-stock', 0]);
  });
});
