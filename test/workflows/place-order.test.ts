import assert from 'node:assert/strict';
import { ApplicationFailure, defaultPayloadConverter } from '@temporalio/common';
import pLimit from 'p-limit';
import { stoppedAdvice } from '../../src/client/advice.ts';
import { hasCompensation } from '../../src/workflows/order-saga.ts';
import { isAddedActivity } from '../support/added-steps.ts';
import { expectBug } from '../support/bugs.ts';
import { DONE, eventsOf, SOLD_OUT, startOrderRuns, taskFailureOf } from '../support/order-runs.ts';
import type { OrderHandle, OrderRuns } from '../support/order-runs.ts';
import { anInput, anOlderInput, anOrder } from '../support/orders.ts';
import { replay } from '../support/replay.ts';
import { isSelected } from '../support/runner.ts';
import { until } from '../support/until.ts';
import { BEHAVIOURS, effectsHeld, operationsOf } from '../support/world.ts';
import type { Behaviour, Call, Operation } from '../support/world.ts';

/** A cancel comes during the call of this operation. */
const CANCEL_POINTS = [
  'never',
  'charge',
  'reserve',
  'decide',
  'release',
  'refund',
  'save',
] as const;

interface Case {
  readonly payment: Behaviour;
  readonly inventory: Behaviour;
  readonly cancelAt: (typeof CANCEL_POINTS)[number];
}

const isDone = (behaviour: Behaviour): boolean => behaviour.startsWith('done');

/** Every combination that differs: a payment that is not done leaves no inventory to vary. */
const CASES: readonly Case[] = BEHAVIOURS.flatMap((payment) =>
  (isDone(payment) ? BEHAVIOURS : (['done'] as const)).flatMap((inventory) =>
    CANCEL_POINTS.map((cancelAt) => ({ payment, inventory, cancelAt })),
  ),
);

/**
 * The contract: the calls in their order, and the order's end. A rejection outranks a cancel, and a cancel during the
 * commit or a compensation changes nothing. A step that was rejected on a retry is compensated, because its first call
 * may still arrive.
 */
function expected(
  { payment, inventory, cancelAt }: Case,
  lastStep: string,
): readonly [string, string] {
  if (payment === 'refused') return ['charge decide save', 'payment-declined'];
  if (payment === 'refused-later') return ['charge decide refund save', 'payment-declined'];
  const afterCharge = 'charge decide release refund save';
  if (cancelAt === 'charge') return [afterCharge, 'order-cancelled'];
  if (!isDone(payment)) return [afterCharge, 'payment-unavailable'];
  const afterReserve = 'charge reserve decide release refund save';
  if (inventory === 'refused') return ['charge reserve decide refund save', 'out-of-stock'];
  if (inventory === 'refused-later') return [afterReserve, 'out-of-stock'];
  // If a cancel arrives during a successful last step, the commit detects it.
  if (cancelAt === 'reserve' && isDone(inventory) && lastStep === 'inventory')
    return ['charge reserve save decide release refund', 'order-cancelled'];
  if (cancelAt === 'reserve') return [afterReserve, 'order-cancelled'];
  if (!isDone(inventory)) return [afterReserve, 'inventory-unavailable'];
  return ['charge reserve save', 'confirmed'];
}

/** For older code paths, whose cancel points the stored histories cover. */
const WITHOUT_CANCELS = CASES.filter(({ cancelAt }) => cancelAt === 'never');

const KEYS: Partial<Record<Operation, string>> = {
  charge: 'pay',
  reserve: 'inv',
  release: 'comp:inv',
  refund: 'comp:pay',
};

describe('placeOrder', () => {
  let runs: OrderRuns;

  before(async () => {
    runs = await startOrderRuns();
    // The first order waits for a cold worker.
    await runs.run(DONE);
  });
  after(() => runs.stop());

  async function runCase({ cancelAt, ...services }: Case, inputOf: typeof anInput) {
    const input = inputOf();
    const handle = runs.handleOf(input.workflowId);
    const step = { charge: services.payment, reserve: services.inventory }[cancelAt as string];
    const onCall = async ({ operation, nth }: Call): Promise<void> => {
      if (operation !== cancelAt || nth !== (step?.endsWith('-later') ? 2 : 1)) return;
      await handle.cancel();
      if (step === undefined) return;
      await until(async () =>
        (await eventsOf(handle)).some((event) => event.activityTaskCancelRequestedEventAttributes),
      );
    };
    return runs.run({ ...services, onCall }, input);
  }

  for (const [kind, cases, inputOf] of [
    ['a new order', CASES, anInput],
    ['an older order or a library user', WITHOUT_CANCELS, anOlderInput],
  ] as const) {
    describe(`of ${kind}, whatever its steps return and wherever a cancel comes,`, () => {
      const tests = new Map<Case, Mocha.Test>();
      let started: ReadonlyMap<Case, ReturnType<typeof runCase>>;

      before(() => {
        // The cases run concurrently, because each workflow skips time by itself.
        const limit = pLimit(6);
        const selected = cases.filter((one) => isSelected(tests.get(one)!));
        started = new Map(selected.map((one) => [one, limit(() => runCase(one, inputOf))]));
      });
      // With `--bail`, some are still running.
      after(() => Promise.allSettled(started.values()));

      for (const one of cases) {
        const test =
          it(`ends correctly: payment ${one.payment}, inventory ${one.inventory}, cancel at ${one.cancelAt}`, async () => {
            const { ends, seen, id, input } = await started.get(one)!;
            const lastStep = input.plan.at(-1)!;

            assert.deepEqual([operationsOf(seen), ends], expected(one, lastStep));
            assert.equal(await runs.world.stored(id), ends);
            assert.equal(effectsHeld(seen), ends === 'confirmed' ? 2 : 0);
            for (const { operation, key } of seen.calls) {
              assert.equal(key, operation in KEYS ? `${id}:${KEYS[operation]}` : '');
            }
          });
        tests.set(one, test);
      }
    });
  }

  describe('shows in the Web UI', () => {
    const order = () => anInput(anOrder({ amountMinor: 4_500, currency: 'USD' }));

    /** The regular activities of the built-in steps, as `type | ID | summary`. */
    async function activitiesOf(handle: OrderHandle, id: string): Promise<string[]> {
      return (await eventsOf(handle)).flatMap(
        ({ activityTaskScheduledEventAttributes: one, userMetadata }) => {
          if (!one || isAddedActivity(one.activityType!.name!)) return [];
          const summary = defaultPayloadConverter.fromPayload<string>(userMetadata!.summary!);
          return [one.activityType?.name, one.activityId, summary].join(' | ').replaceAll(id, 'ID');
        },
      );
    }

    it('each call of a sold-out order, with its key and its amount', async () => {
      const { handle, id } = await runs.run(SOLD_OUT, order());

      assert.deepEqual(await activitiesOf(handle, id), [
        'chargePayment | ID:pay | Charge $45.00 · …:pay',
        'reserveInventory | ID:inv | Reserve 1 × DEFAULT · …:inv',
        'refundPayment | ID:comp:pay | Refund $45.00 · …:comp:pay',
      ]);
    });

    it('that a compensation may find nothing, if its step had no result', async () => {
      const { handle, id } = await runs.run({ ...DONE, payment: 'unknown-not-happened' }, order());

      assert.deepEqual((await activitiesOf(handle, id)).slice(1), [
        'releaseInventory | ID:comp:inv | Release 1 × DEFAULT, if needed · …:comp:inv',
        'refundPayment | ID:comp:pay | Refund $45.00, if needed · …:comp:pay',
      ]);
    });

    it('a hold as authorized and released, and its polls and timers as such', async () => {
      const input = anInput(anOrder({ amountMinor: 4_500, currency: 'USD', capture: 'manual' }));
      const { handle, id } = await runs.run(
        {
          ...SOLD_OUT,
          instead: ({ operation, nth }) =>
            operation === 'charge' && nth < 3 ? 'pending' : undefined,
        },
        input,
      );

      const calls = (await activitiesOf(handle, id)).filter((call) => call.includes('Payment'));
      const timers = (await eventsOf(handle))
        .filter((event) => event.timerStartedEventAttributes)
        .map(({ userMetadata }) =>
          defaultPayloadConverter.fromPayload<string>(userMetadata!.summary!),
        );
      assert.deepEqual(calls, [
        'chargePayment | ID:pay | Authorize $45.00 · …:pay',
        ...Array<string>(2).fill(
          'chargePayment | ID:pay | Poll: is payment still pending? · …:pay',
        ),
        'refundPayment | ID:comp:pay | Release hold $45.00 · …:comp:pay',
      ]);
      // Each compensation but the last.
      const withHeadStart = input.plan
        .slice(0, input.plan.indexOf('inventory'))
        .filter(hasCompensation)
        .slice(1)
        .reverse();
      assert.deepEqual(timers, [
        'Deadline: payment',
        ...Array<string>(2).fill('Until the next poll: payment'),
        ...withHeadStart.map((name) => `Head start: ${name}`),
      ]);
    });

    it('that the compensation of a hold may refund, once a capture may have happened', async () => {
      const input = anInput(anOrder({ amountMinor: 4_500, currency: 'USD', capture: 'manual' }));
      const { handle, id } = await runs.run({ ...DONE, capture: 'unknown-happened' }, input);

      assert.match((await activitiesOf(handle, id)).at(-1)!, /Release hold or refund \$45/);
    });

    it('the end of the key, however long the SKU is', async () => {
      const items = [{ sku: `${'A'.repeat(250)}-BLUE`, quantity: 1 }];
      const { handle, id } = await runs.run(
        { ...DONE, inventory: 'unknown-happened' },
        anInput(anOrder({ items })),
      );

      assert.equal(
        (await activitiesOf(handle, id)).find((call) => call.startsWith('releaseInventory')),
        'releaseInventory | ID:comp:inv | Release 1 × AAAAAAAAAAAA…AAAAAAAA-BLUE, if needed · …:comp:inv',
      );
    });

    it('a summary that Temporal accepts, whatever the SKU', async () => {
      for (const sku of ['\u0001'.repeat(255), '😀'.repeat(255)]) {
        const { ends } = await runs.run(
          SOLD_OUT,
          anInput(anOrder({ items: [{ sku, quantity: 1 }] })),
        );

        assert.equal(ends, 'out-of-stock');
      }
    });
  });

  it('compensates in reverse order, each step under its own key', async () => {
    const { seen, id } = await runs.run({ ...DONE, inventory: 'unknown-happened' });

    const calls = seen.calls
      .filter(({ key }) => key !== '')
      .map(({ operation, key }) => `${operation} ${key}`);
    assert.deepEqual(
      [...new Set(calls)],
      [`charge ${id}:pay`, `reserve ${id}:inv`, `release ${id}:comp:inv`, `refund ${id}:comp:pay`],
    );
  });

  it('makes no forward call for an order that was cancelled before its start', async () => {
    const { seen, ends } = await runs.run(DONE, { ...anInput(), isCancelled: true });

    assert.deepEqual([operationsOf(seen), ends], ['decide release refund save', 'order-cancelled']);
  });

  for (const operation of ['decide', 'save'] as const) {
    it(`retries a write until Postgres is back: ${operation}`, async () => {
      const onCall = (call: Call): Promise<void> =>
        call.operation === operation && call.nth < 4
          ? Promise.reject(ApplicationFailure.retryable('Postgres is down'))
          : Promise.resolve();

      const { id, seen } = await runs.run({ ...SOLD_OUT, onCall });

      assert.deepEqual([await runs.world.stored(id), effectsHeld(seen)], ['out-of-stock', 0]);
    });
  }

  it('replays an order whose cancel came while its commit outlasted a workflow task', async () => {
    const input = anInput();
    const handle = runs.handleOf(input.workflowId);
    const onCall = async ({ operation, nth }: Call): Promise<void> => {
      if (operation !== 'save' || nth > 1) return;
      await handle.cancel();
      // The event is buffered until the task ends.
      await until(async () =>
        (await eventsOf(handle)).some(
          (event) => event.workflowExecutionCancelRequestedEventAttributes,
        ),
      );
    };
    const seen = await runs.world.prepare(input, { ...DONE, onCall });
    const { workflow } = runs.client;
    const { workflowId } = input;
    await workflow.start('placeOrder', {
      taskQueue: runs.taskQueue,
      workflowId,
      args: [input],
      workflowTaskTimeout: '2s',
    });

    const { status } = await handle.result();

    assert.equal(effectsHeld(seen), status === 'confirmed' ? 2 : 0);
    await replay('untraced', await handle.fetchHistory());
  });

  for (const [what, change, message] of [
    [
      'a step in its plan',
      { plan: ['payment', 'of-a-newer-build', 'inventory'] },
      /has no step "of-a-newer-build"/,
    ],
    ['its input version', { inputVersion: 3 }, /has no input version 3/],
  ] as const) {
    for (const type of ['placeOrder', 'repairOrder']) {
      it(`leaves ${type} to a newer worker if it does not know ${what}`, async () => {
        expectBug(message);
        const input = anInput();
        const seen = await runs.world.prepare(input, DONE);
        const options = { taskQueue: runs.taskQueue, workflowId: input.workflowId };
        const handle = await runs.client.workflow.start(type, {
          ...options,
          args: [{ ...input, ...change }],
        });

        const workflowError = await taskFailureOf(handle);

        assert.match(workflowError, message);
        assert.deepEqual(seen.calls, []);
        // The repair stops too, so support must not be told that a cancel refunds the customer.
        const advice = stoppedAdvice({ status: 'processing', cancelRequest: null, workflowError });
        assert.doesNotMatch(advice, /cancel/);
        await handle.terminate('the test is over');
      });
    }
  }

  it('skips a step that is not in the plan of an older order, and its compensation', async () => {
    const { seen, ends } = await runs.run(
      { ...DONE, inventory: 'unknown-happened' },
      { ...anInput(), plan: ['inventory'] },
    );

    assert.deepEqual(
      [operationsOf(seen), ends],
      ['reserve decide release save', 'inventory-unavailable'],
    );
  });
});
