import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ApplicationFailure, defaultPayloadConverter } from '@temporalio/common';
import type { WorkflowHandle } from '@temporalio/client';
import pLimit from 'p-limit';
import { FAILURES } from '../../src/domain/failures.js';
import { stepKeys } from '../../src/saga/common/index.js';
import type { Order } from '../../src/domain/order.js';
import type { StepRecord, SagaOutcome, SagaProgress } from '../../src/saga/common/index.js';
import { ORDER_PROGRESS } from '../../src/domain/place-order.js';
import type { PlaceOrderInput } from '../../src/domain/place-order.js';
import { placeOrder } from '../../src/workflows/place-order.js';
import { resolveUndo, retryUndo } from '../../src/workflows/undo-step.js';
import { failTasks } from '../support/fail-tasks.js';
import { anInput, anOrder, workflowIdOf } from '../support/orders.js';
import { resetToStart } from '../support/reset.js';
import { until } from '../support/until.js';
import { startWorkflowWorker } from '../support/workflow-worker.js';
import type { WorkflowWorker } from '../support/workflow-worker.js';
import { BEHAVIOURS, createWorld, distinctCalls } from '../support/world.js';
import type { Behaviour, Call, Operation, OrderWorld, Scenario } from '../support/world.js';

const TASK_QUEUE = 'place-order-test';

/** Where a cancel comes: at the beginning of a call, before it takes effect. */
type CancelPoint = 'never' | 'charge' | 'reserve' | 'decide' | 'release' | 'refund' | 'save';
const CANCEL_POINTS: readonly CancelPoint[] = [
  'never',
  'charge',
  'reserve',
  'decide',
  'release',
  'refund',
  'save',
];

interface Case {
  readonly payment: Behaviour;
  readonly inventory: Behaviour;
  readonly cancelAt: CancelPoint;
}

interface Run {
  readonly outcome: SagaOutcome;
  readonly seen: OrderWorld;
  readonly id: string;
}

const isDone = (behaviour: Behaviour): boolean => behaviour.startsWith('done');
const isRefused = (behaviour: Behaviour): boolean => behaviour.startsWith('refused');

/** Every combination that differs: a payment that is not done leaves no inventory to vary. */
const CASES: readonly Case[] = BEHAVIOURS.flatMap((payment) =>
  (isDone(payment) ? BEHAVIOURS : (['done'] as const)).flatMap((inventory) =>
    CANCEL_POINTS.map((cancelAt) => ({ payment, inventory, cancelAt })),
  ),
);

/**
 * The contract in one place: what must be called, in which order, and how the order ends. A cancel counts
 * at the step that it meets, unless the step was refused, and not at all once the undo has begun. Without a
 * refusal every step is undone: a task that was lost may have got further than this run. A step that was refused after
 * a call without an answer is undone too: that call may yet arrive.
 */
function expected({ payment, inventory, cancelAt }: Case): { calls: Operation[]; ends: string } {
  const undone = (calls: Operation[], undos: Operation[], reason: string) => ({
    calls: [...calls, 'decide' as const, ...undos, 'save' as const],
    ends: reason,
  });
  if (payment === 'refused') return undone(['charge'], [], 'payment-declined');
  if (payment === 'refused-later') return undone(['charge'], ['refund'], 'payment-declined');
  const both: Operation[] = ['release', 'refund'];
  if (cancelAt === 'charge') return undone(['charge'], both, 'order-cancelled');
  if (!isDone(payment)) return undone(['charge'], both, 'payment-unavailable');
  if (isRefused(inventory)) {
    return undone(
      ['charge', 'reserve'],
      inventory === 'refused' ? ['refund'] : both,
      'out-of-stock',
    );
  }
  if (cancelAt === 'reserve') return undone(['charge', 'reserve'], both, 'order-cancelled');
  if (!isDone(inventory)) return undone(['charge', 'reserve'], both, 'inventory-unavailable');
  return { calls: ['charge', 'reserve', 'save'], ends: 'confirmed' };
}

/**
 * A local attempt runs inside a workflow task, and a cancel is seen only after it: by then the next step may
 * be done, or the order ended. Both ends are right then; what never may be is one in between.
 */
function isSeenLate({ payment, inventory, cancelAt }: Case): boolean {
  const answers: Partial<Record<CancelPoint, Behaviour>> = { charge: payment, reserve: inventory };
  return ['done', 'refused'].includes(answers[cancelAt] ?? '');
}

/** Nothing is in doubt: the order is undone in the workflow task that it was refused in. */
const isRefusedAtOnce = ({ payment, inventory }: Case): boolean =>
  payment === 'refused' || inventory === 'refused';

/** A task that would end the order while a cancel waits is repeated by the server, and its local calls with it. */
function isRepeated(one: Case): boolean {
  return (
    one.cancelAt === 'save' || (['decide', 'refund'].includes(one.cancelAt) && isRefusedAtOnce(one))
  );
}

describe('placeOrder', () => {
  const world = createWorld();
  let workflows: WorkflowWorker;

  before(async function () {
    this.timeout(120_000); // downloads and bundles on a fresh machine
    workflows = await startWorkflowWorker(TASK_QUEUE, world.activities);
  });
  after(() => workflows.stop());

  /** Starts an order in a world that behaves as the scenario says. */
  async function start(scenario: Scenario, input: PlaceOrderInput = anInput()) {
    const { order } = input;
    const seen = world.prepare(order.orderId, scenario);
    const workflowId = workflowIdOf(order);
    const { client } = workflows;
    const args: [PlaceOrderInput] = [input];
    await client.workflow.start(placeOrder, { taskQueue: TASK_QUEUE, workflowId, args });
    // Without a run ID: after a reset the order goes on in another run.
    const handle = client.workflow.getHandle<typeof placeOrder>(workflowId);
    return { handle, seen, id: order.orderId };
  }

  async function run(scenario: Scenario, input?: PlaceOrderInput): Promise<Run> {
    const { handle, seen, id } = await start(scenario, input);
    return { outcome: await handle.result(), seen, id };
  }

  /** Runs an order that is cancelled once, at the first call of an operation that is not shortened away. */
  async function runCase(one: Case): Promise<Run & { readonly isCancelled: boolean }> {
    const { payment, inventory, cancelAt } = one;
    const input = anInput();
    const handle = workflows.client.workflow.getHandle(workflowIdOf(input.order));
    const cancels: Promise<unknown>[] = [];
    const onCall = async ({ operation, isLocal }: Call): Promise<void> => {
      // What is not done at the local attempt is met in its regular activity, where a cancel is seen at once.
      const isMet = operation === cancelAt && isLocal === !isPatient(one, operation);
      if (!isMet || cancels.length > 0) return;
      cancels.push(handle.cancel());
      await cancels[0];
    };
    const ran = await run({ payment, inventory, onCall }, input);
    await Promise.all(cancels);
    return { ...ran, isCancelled: cancels.length > 0 };
  }

  describe('whatever its steps answer and wherever a cancel comes,', () => {
    let runs: ReadonlyMap<Case, ReturnType<typeof runCase>>;

    before(async () => {
      // The first one waits for a cold worker, and what times out is called again.
      await run({ payment: 'done', inventory: 'done' });
      // Side by side, as time is skipped for each workflow by itself; more at once, and activities would time out.
      const inTurn = pLimit(8);
      runs = new Map(CASES.map((one) => [one, inTurn(() => runCase(one))]));
    });

    for (const one of CASES) {
      const { payment, inventory, cancelAt } = one;
      it(`ends right: payment ${payment}, inventory ${inventory}, cancel at ${cancelAt}`, async () => {
        const { outcome, seen, id, isCancelled } = await runs.get(one)!;

        const isThere = seen.calls.some(({ operation }) => operation === cancelAt);
        assert.equal(isCancelled, isThere, 'the cancel was sent');
        const ends = outcome.status === 'confirmed' ? 'confirmed' : outcome.reason;
        assert.equal(seen.saved, ends);
        assertAllOrNothing(outcome, seen);
        assertKeys(seen.calls, id);
        if (isSeenLate(one)) return;
        const right = expected(one);
        assert.equal(ends, right.ends);
        // From the last charge on: a slow machine cuts an attempt, or a task with all its steps, and it begins anew.
        const lastStart = seen.calls.findLastIndex(({ operation }) => operation === 'charge');
        const whole = isRepeated(one) ? seen.calls : seen.calls.slice(lastStart);
        const calls = distinctCalls(whole).map((line) => line.split(' ')[0]);
        assert.deepEqual(isRepeated(one) ? calls.slice(0, right.calls.length) : calls, right.calls);
      });
    }
  });

  describe('when an undo fails,', () => {
    const soldOut = { payment: 'done', inventory: 'refused' } as const;

    for (const failures of [1, 5, 50]) {
      it(`undoes once after ${failures} failures that pass`, async () => {
        const undoFails = (_call: Call, nth: number) => (nth <= failures ? 'pass' : undefined);

        const { outcome, seen } = await run({ ...soldOut, undoFails });

        assert.deepEqual(outcome, {
          answerVersion: 1,
          status: 'cancelled',
          reason: 'out-of-stock',
        });
        assert.equal(countOf(seen, 'refund'), failures + 1);
        // Fifty failures take longer than the 900 s after which a person is asked; five do not.
        assert.equal(countOf(seen, 'attention') > 0, failures === 50);
        assertAllOrNothing(outcome, seen);
      });
    }

    it('goes on with the other undos, and retries the stuck one when an operator asks', async () => {
      let healed = false;
      const undoFails = ({ operation }: Call) =>
        operation === 'release' && !healed ? 'never' : undefined;
      const { handle, seen } = await start({
        payment: 'done',
        inventory: 'unknown-happened',
        undoFails,
      });
      await until(async () => {
        const { status, steps } = await progressOf(handle);
        return status === 'needs_attention' && steps[0]?.compensationState === 'done';
      });

      // Not while the service still refuses: the undo is stuck again, and says who tried.
      await handle.signal(retryUndo, { step: 'inventory', who: 'ada', why: 'try' });
      await until(async () => (await progressOf(handle)).steps[1]?.interventions?.length === 1);
      healed = true;
      await handle.signal(retryUndo, { step: 'inventory', who: 'ada', why: 'healed' });
      const outcome = await handle.result();

      assert.deepEqual(outcome, {
        answerVersion: 1,
        status: 'cancelled',
        reason: 'inventory-unavailable',
      });
      assertAllOrNothing(outcome, seen);
      const undos = seen.calls
        .map(({ operation }) => operation)
        .filter((one) => one.startsWith('re'));
      assert.deepEqual(distinct(undos), ['reserve', 'release', 'refund', 'release']);
    });

    it('goes behind all other calls while it waits for a person, until one asks for it', async () => {
      let healed = false;
      const undoFails = () => (healed ? undefined : 'pass');
      const { handle } = await start({ ...soldOut, undoFails });
      const refunds = async () => {
        const { events } = await handle.fetchHistory();
        return (events ?? []).flatMap(({ activityTaskScheduledEventAttributes: scheduled }) =>
          scheduled?.activityType?.name === 'refundPayment'
            ? [
                {
                  priority: scheduled.priority?.priorityKey ?? 0,
                  longestWait: Number(scheduled.retryPolicy?.maximumInterval?.seconds),
                },
              ]
            : [],
        );
      };
      await until(async () => (await refunds()).length === 2);

      await handle.signal(retryUndo, { step: 'payment', who: 'ada', why: 'try' });
      await until(async () => (await refunds()).length === 3);
      healed = true;
      await handle.result();

      assert.deepEqual(await refunds(), [
        { priority: 0, longestWait: 60 },
        { priority: 5, longestWait: 600 },
        { priority: 0, longestWait: 600 },
      ]);
    });

    it('ends when a person has settled the stuck undo, and says so', async () => {
      const { handle, seen } = await start({ ...soldOut, undoFails: () => 'never' });
      await until(async () => (await progressOf(handle)).status === 'needs_attention');

      await handle.signal(resolveUndo, { step: 'payment', who: 'ada', why: 'refunded by hand' });
      const outcome = await handle.result();

      assert.deepEqual(outcome, {
        answerVersion: 1,
        status: 'cancelled',
        reason: 'resolved-by-operator',
      });
      assert.equal(seen.saved, 'resolved-by-operator');
      const [payment] = (await progressOf(handle)).steps;
      assert.equal(payment?.compensationState, 'resolved');
      assert.deepEqual(
        payment.interventions?.map(({ action, who, why }) => ({ action, who, why })),
        [{ action: 'resolve', who: 'ada', why: 'refunded by hand' }],
      );
    });

    it('keeps what everybody has said, though the undo is done meanwhile', async () => {
      const input = anInput();
      const handle = workflows.client.workflow.getHandle<typeof placeOrder>(
        workflowIdOf(input.order),
      );
      let refunds = 0;
      const onCall = async ({ operation }: Call) => {
        if (operation !== 'refund' || ++refunds !== 2) return;
        await handle.signal(retryUndo, { step: 'payment', who: 'bob', why: 'impatient' });
        await handle.signal(resolveUndo, { step: 'payment', who: 'eve', why: 'refunded by hand' });
      };
      const undoFails = (_call: Call, nth: number) => (nth === 1 ? 'never' : undefined);
      await start({ ...soldOut, undoFails, onCall }, input);
      await until(async () => (await progressOf(handle)).status === 'needs_attention');

      await handle.signal(retryUndo, { step: 'payment', who: 'ada', why: 'healed' });
      const outcome = await handle.result();

      assert.deepEqual(outcome, { answerVersion: 1, status: 'cancelled', reason: 'out-of-stock' });
      const [payment] = (await progressOf(handle)).steps;
      assert.equal(payment?.compensationState, 'done');
      assert.deepEqual(
        payment.interventions?.map(({ who }) => who),
        ['ada', 'bob', 'eve'],
      );
    });

    it('makes the same calls whether a word comes before an attempt has failed or after it', async () => {
      const callsWhere = async (isBefore: boolean) => {
        const input = anInput();
        const handle = workflows.client.workflow.getHandle<typeof placeOrder>(
          workflowIdOf(input.order),
        );
        const say = (who: string) => handle.signal(retryUndo, { step: 'payment', who, why: 'try' });
        const onCall = async ({ operation }: Call) => {
          if (operation === 'refund' && ++refunds === 2 && isBefore) await say('bob');
        };
        let refunds = 0;
        const undoFails = (_call: Call, nth: number) => (nth < 3 ? 'never' : undefined);
        const { seen } = await start({ ...soldOut, undoFails, onCall }, input);
        await until(async () => (await progressOf(handle)).status === 'needs_attention');
        await say('ada');
        if (!isBefore) {
          // Once for the need, once for the word, once for the failure.
          await until(() => countOf(seen, 'attention') === 3);
          await say('bob');
        }
        await handle.result();
        return seen.calls.map(({ operation }) => operation);
      };

      assert.deepEqual(await callsWhere(true), await callsWhere(false));
    });

    it('hears an operator who speaks as soon as the order shows that it needs a person', async () => {
      const input = anInput();
      const handle = workflows.client.workflow.getHandle<typeof placeOrder>(
        workflowIdOf(input.order),
      );
      let asked = 0;
      const onCall = async ({ operation, isLocal }: Call) => {
        if (operation !== 'attention' || ++asked > 1) return;
        await handle.signal(resolveUndo, { step: 'payment', who: 'ada', why: 'refunded by hand' });
        // A worker that is lost here leaves the task to the next one, with the signal before it.
        if (isLocal) await until(() => asked === 2);
      };

      const { outcome } = await run({ ...soldOut, undoFails: () => 'never', onCall }, input);

      const reason = 'resolved-by-operator';
      assert.deepEqual(outcome, { answerVersion: 1, status: 'cancelled', reason });
    });

    it('ignores an operator who resolves what is not stuck, or says nothing', async () => {
      const input = anInput();
      const handle = workflows.client.workflow.getHandle<typeof placeOrder>(
        workflowIdOf(input.order),
      );
      const onCall = async ({ operation }: Call) => {
        if (operation !== 'refund') return;
        await handle.signal(resolveUndo, { step: 'payment', who: 'eve', why: 'too early' });
        await handle.signal(resolveUndo.name, null);
      };

      const { outcome, seen } = await run({ ...soldOut, onCall }, input);

      assert.deepEqual(outcome, { answerVersion: 1, status: 'cancelled', reason: 'out-of-stock' });
      assertAllOrNothing(outcome, seen);
    });
  });

  describe('when an earlier run may have got further,', () => {
    it('undoes every step of an order that is started again', async () => {
      const input = { ...anInput(), isFirstStart: false };

      const { seen, id } = await run({ payment: 'unknown-happened', inventory: 'done' }, input);

      assert.deepEqual(distinctCalls(seen.calls), [
        `charge ${id}:pay`,
        'decide payment-unavailable',
        `release ${id}:comp:inv`,
        `refund ${id}:comp:pay`,
        'save payment-unavailable',
      ]);
    });

    for (const [what, lostTasks, startDelay] of [
      ['a worker was lost with the first task', 1, 0],
      ['the first task comes late, as from a backup of Temporal', 0, 61_000],
    ] as const) {
      it(`undoes also what is refused at once, where ${what}`, async () => {
        const input = anInput();
        const { orderId } = input.order;
        const seen = world.prepare(orderId, { payment: 'refused', inventory: 'done' });
        const taskQueue = randomUUID();
        const handle = await workflows.client.workflow.start(placeOrder, {
          taskQueue,
          workflowId: workflowIdOf(input.order),
          args: [input],
          startDelay,
        });
        await failTasks(handle, lostTasks);

        const nextWorker = await startWorkflowWorker(taskQueue, world.activities);
        await handle.result();
        await nextWorker.stop();

        assert.deepEqual(distinctCalls(seen.calls), [
          `charge ${orderId}:pay`,
          'decide payment-declined',
          `refund ${orderId}:comp:pay`,
          'save payment-declined',
        ]);
      });
    }

    for (const inventory of ['refused', 'done'] as const) {
      it(`makes no undo that a person settled then: inventory ${inventory}`, async () => {
        const input = anInput();
        const why = { who: 'ada', why: 'refunded by hand', at: '2026-01-01T00:00:00.000Z' };
        const settled: StepRecord = {
          name: 'payment',
          ...stepKeys(input.order.orderId).payment,
          state: 'done',
          compensationState: 'resolved',
          interventions: [{ action: 'resolve', ...why }],
        };
        const decided = { decision: 'undo', reason: 'out-of-stock' } as const;
        const scenario = { payment: 'done', inventory, decided, dealtWith: [settled] } as const;
        const { handle, seen } = await start(scenario, input);
        const outcome = await handle.result();

        const reason = 'resolved-by-operator';
        assert.deepEqual(outcome, { answerVersion: 1, status: 'cancelled', reason });
        assert.equal(countOf(seen, 'refund'), 0);
        const [payment] = (await progressOf(handle)).steps;
        assert.deepEqual(payment?.interventions, settled.interventions);
      });
    }

    it('undoes an order that was called off while its confirmation could not be saved', async () => {
      const onCall = ({ operation, isLocal }: Call): Promise<void> =>
        operation === 'save' && isLocal
          ? Promise.reject(ApplicationFailure.retryable('Postgres is away'))
          : Promise.resolve();
      const decided = { decision: 'undo', reason: 'order-cancelled' } as const;

      const { outcome, seen } = await run({ payment: 'done', inventory: 'done', decided, onCall });

      const { reason } = decided;
      assert.deepEqual(outcome, { answerVersion: 1, status: 'cancelled', reason });
      assertAllOrNothing(outcome, seen);
    });

    it('keeps a confirmed order that a service refuses now', async () => {
      const decided = { decision: 'keep' } as const;

      const { outcome, seen } = await run({ payment: 'done', inventory: 'refused', decided });

      assert.equal(outcome.status, 'confirmed');
      assert.equal(countOf(seen, 'refund') + countOf(seen, 'release'), 0);
    });

    it('undoes every step of a refused order that is reset, where people see it', async () => {
      const { handle, seen, id } = await start({ payment: 'done', inventory: 'refused' });
      await handle.result();
      const before = seen.calls.length;
      await resetToStart(workflows.client, handle.workflowId);

      const outcome = await handle.result();

      assertAllOrNothing(outcome, seen);
      assert.equal(seen.saved, 'out-of-stock');
      const undos = seen.calls.slice(before).filter(({ key }) => key.includes(':comp:'));
      assert.deepEqual(
        undos.map(({ key, isLocal }) => [key, isLocal]),
        [
          [`${id}:comp:inv`, false],
          [`${id}:comp:pay`, false],
        ],
      );
    });

    it('keeps a confirmed order that is reset and then cancelled', async () => {
      let isReset = false;
      // Before the second run can end.
      const onCall = async ({ operation }: Call): Promise<void> => {
        if (operation === 'charge' && isReset) await handle.cancel();
      };
      const { handle, seen } = await start({ payment: 'done', inventory: 'done', onCall });
      await handle.result();
      const before = seen.calls.length;
      isReset = true;
      await resetToStart(workflows.client, handle.workflowId);

      const outcome = await handle.result();

      assert.equal(outcome.status, 'confirmed');
      assertAllOrNothing(outcome, seen);
      assert.ok(seen.calls.length > before);
      assert.equal(countOf(seen, 'refund') + countOf(seen, 'release'), 0);
    });

    it('undoes all steps when a reset order is cancelled before it got as far again', async () => {
      const input = anInput();
      const workflowId = workflowIdOf(input.order);
      const handle = workflows.client.workflow.getHandle<typeof placeOrder>(workflowId);
      let asked = 0;
      // The first run stops inside the last write; after the reset the cancel comes before the second step.
      const onCall = async ({ operation, isLocal }: Call): Promise<void> => {
        if (operation === 'save' && asked === 0) {
          if (isLocal)
            throw new Error('so that it goes on as a regular activity, which has the time');
          asked = 1;
          await resetToStart(workflows.client, workflowId);
          throw new Error('the run that was reset writes nothing more');
        }
        if (operation === 'charge' && asked === 1) {
          asked = 2;
          await handle.cancel();
          throw new Error('so that the step goes on as a regular activity');
        }
      };

      const { seen } = await start({ payment: 'done', inventory: 'done-later', onCall }, input);
      // Not before the reset: the first run's result would be that it was reset.
      await until(() => asked === 2);
      const outcome = await handle.result();

      assertAllOrNothing(outcome, seen);
      assert.equal(outcome.status, 'cancelled');
      assert.equal(seen.effects.get(`${input.order.orderId}:inv`), 'undone');
    });
  });

  /** What the Web UI says of each activity of an order. */
  async function summariesOf(id: string) {
    const workflowId = workflowIdOf(anOrder({ orderId: id }));
    const { events } = await workflows.client.workflow.getHandle(workflowId).fetchHistory();
    const summaries = (which: 'marker' | 'scheduled') =>
      (events ?? [])
        .filter((one) =>
          which === 'marker'
            ? one.markerRecordedEventAttributes?.markerName === 'core_local_activity'
            : one.activityTaskScheduledEventAttributes,
        )
        .map(({ userMetadata }) => defaultPayloadConverter.fromPayload(userMetadata!.summary!));
    return { local: summaries('marker'), regular: summaries('scheduled') };
  }

  describe('when a service refuses,', () => {
    const soldOut = { payment: 'done', inventory: 'refused' } as const;
    const toReserve = (id: string): string =>
      `charge 1000 JPY under ${id}:pay, then reserve 1 × DEFAULT under ${id}:inv, then save the outcome: confirmed`;
    const toUndo = (id: string): string =>
      `decide to undo, then refund 1000 JPY under ${id}:comp:pay, then save the outcome: cancelled`;

    it('undoes the order in the local activity that decides it', async () => {
      const { seen, id } = await run(soldOut);

      assert.deepEqual(await summariesOf(id), { local: [toReserve(id), toUndo(id)], regular: [] });
      assert.deepEqual(distinctCalls(seen.calls), [
        `charge ${id}:pay`,
        `reserve ${id}:inv`,
        'decide out-of-stock',
        `refund ${id}:comp:pay`,
        'save out-of-stock',
      ]);
    });

    it('makes an undo that fails there as an activity that people see', async () => {
      const undoFails = ({ isLocal }: Call) => (isLocal ? 'pass' : undefined);

      const { outcome, seen, id } = await run({ ...soldOut, undoFails });

      assert.deepEqual(await summariesOf(id), {
        local: [toReserve(id), toUndo(id), 'save the outcome: cancelled'],
        regular: [`refund 1000 JPY under ${id}:comp:pay`],
      });
      assertAllOrNothing(outcome, seen);
    });

    it('asks for a person at once where the undo is refused there for good, and says why', async () => {
      const undoFails = ({ isLocal }: Call) => (isLocal ? 'never' : undefined);
      const { handle, seen, id } = await start({ ...soldOut, undoFails });
      await until(async () => (await progressOf(handle)).status === 'needs_attention');

      assert.equal(countOf(seen, 'refund'), 1);
      await handle.signal(retryUndo, { step: 'payment', who: 'ada', why: 'healed' });
      const outcome = await handle.result();

      const { regular } = await summariesOf(id);
      assert.deepEqual(regular, [
        'show that a person is needed: never',
        `refund 1000 JPY under ${id}:comp:pay`,
      ]);
      assertAllOrNothing(outcome, seen);
    });

    for (const lostAt of ['decide', 'refund', 'save'] as const) {
      it(`undoes the order all the same when that activity is lost at ${lostAt}`, async () => {
        let calls = 0;
        const onCall = async ({ operation }: Call): Promise<void> => {
          if (operation !== lostAt) return;
          calls += 1;
          if (calls === 1) await until(() => calls === 2);
        };

        const { outcome, seen, id } = await run({ ...soldOut, onCall });

        assertAllOrNothing(outcome, seen);
        assertKeys(seen.calls, id);
        assert.deepEqual(outcome, {
          answerVersion: 1,
          status: 'cancelled',
          reason: 'out-of-stock',
        });
        assert.equal(seen.saved, 'out-of-stock');
      });
    }
  });

  describe('when the first answer says when to come back,', () => {
    for (const [what, details, stepDeadlineMs, waitedMs, status] of [
      ['comes back then', { retryAfterMs: 7_000, isAsked: true }, 20_000, 7_000, 'confirmed'],
      ['comes back in time', { retryAfterMs: 60_000, isAsked: true }, 20_000, 9_500, 'confirmed'],
      ['goes on as an older worker has begun', { retryAfterMs: 2_000 }, 3_000, 2_000, 'cancelled'],
    ] as const) {
      it(what, async () => {
        const busy = { type: FAILURES.stepUnknown, message: 'busy', details: [details] };
        const onCall = ({ operation, isLocal }: Call): Promise<void> =>
          operation === 'charge' && isLocal
            ? Promise.reject(ApplicationFailure.create(busy))
            : Promise.resolve();
        const input = anInput(anOrder(), { stepDeadlineMs });

        const { outcome } = await run({ payment: 'done', inventory: 'done', onCall }, input);

        assert.equal(outcome.status, status);
        assert.deepEqual(await timersOf(input.order), [waitedMs]);
      });
    }

    async function timersOf(order: Order): Promise<readonly number[]> {
      const handle = workflows.client.workflow.getHandle(workflowIdOf(order));
      const { events } = await handle.fetchHistory();
      return (events ?? []).flatMap(({ timerStartedEventAttributes: timer }) => {
        const { seconds, nanos } = timer?.startToFireTimeout ?? {};
        return timer ? [Number(seconds) * 1_000 + Number(nanos) / 1_000_000] : [];
      });
    }
  });

  describe('without trouble,', () => {
    it('makes every call in one local activity, which says what it does', async () => {
      const { seen, id } = await run({ payment: 'done', inventory: 'done' });

      assert.deepEqual(await summariesOf(id), {
        local: [
          `charge 1000 JPY under ${id}:pay, then reserve 1 × DEFAULT under ${id}:inv, then save the outcome: confirmed`,
        ],
        regular: [],
      });
      assert.deepEqual(distinctCalls(seen.calls), [
        `charge ${id}:pay`,
        `reserve ${id}:inv`,
        'save confirmed',
      ]);
    });

    for (const lostAt of ['reserve', 'save'] as const) {
      it(`goes on from the first step when that activity is lost at ${lostAt}`, async () => {
        let isLost = false;
        let charges = 0;
        const onCall = async ({ operation }: Call): Promise<void> => {
          if (operation === 'charge') charges += 1;
          if (operation !== lostAt || isLost) return;
          isLost = true;
          await until(() => charges === 2);
        };

        const { outcome, seen, id } = await run({ payment: 'done', inventory: 'done', onCall });

        assertAllOrNothing(outcome, seen);
        assertKeys(seen.calls, id);
        assert.equal(outcome.status, 'confirmed');
        assert.equal(countOf(seen, 'charge'), 2);
        assert.equal(countOf(seen, 'refund') + countOf(seen, 'release'), 0);
      });
    }
  });

  it('lets a bug of our own fail the workflow task and undoes nothing', async () => {
    const input = anInput();
    const seen = world.prepare(input.order.orderId, { payment: 'done', inventory: 'done' });
    const broken = { ...input, limits: undefined };
    const handle = await workflows.client.workflow.start(placeOrder, {
      taskQueue: TASK_QUEUE,
      workflowId: workflowIdOf(input.order),
      args: [broken as unknown as PlaceOrderInput],
    });

    await until(async () => {
      const { events } = await handle.fetchHistory();
      return (
        events?.some(({ workflowTaskFailedEventAttributes: failed }) => Boolean(failed)) === true
      );
    });

    assert.equal((await handle.describe()).status.name, 'RUNNING');
    assert.deepEqual(seen.calls, []);
    await handle.terminate('the test is over');
  });
});

const progressOf = (handle: WorkflowHandle<typeof placeOrder>): Promise<SagaProgress> =>
  handle.query<SagaProgress>(ORDER_PROGRESS);

const countOf = ({ calls }: OrderWorld, operation: Operation): number =>
  calls.filter((call) => call.operation === operation).length;

const distinct = <T>(list: readonly T[]): T[] =>
  list.filter((one, index) => one !== list[index - 1]);

/** Whether a call ends as a regular activity: a step without an answer, and every undo while something is in doubt. */
function isPatient(one: Case, operation: Operation): boolean {
  if (operation === 'release' || operation === 'refund') return !isRefusedAtOnce(one);
  const behaviours: Partial<Record<Operation, Behaviour>> = {
    charge: one.payment,
    reserve: one.inventory,
  };
  return !['done', 'refused'].includes(behaviours[operation] ?? 'done');
}

/** Money and goods: both effects stand on a confirmed order, none on a cancelled one. */
function assertAllOrNothing(outcome: SagaOutcome, { effects }: OrderWorld): void {
  const standing = [...effects.values()].filter((effect) => effect === 'done').length;
  assert.equal(standing, outcome.status === 'confirmed' ? 2 : 0);
}

/** Every call of an operation carries the one key that the order has for it. */
function assertKeys(calls: readonly Call[], orderId: string): void {
  const keys: Partial<Record<Operation, string>> = {
    charge: `${orderId}:pay`,
    reserve: `${orderId}:inv`,
    release: `${orderId}:comp:inv`,
    refund: `${orderId}:comp:pay`,
  };
  for (const { operation, key } of calls) {
    if (keys[operation] !== undefined) assert.equal(key, keys[operation]);
  }
}
