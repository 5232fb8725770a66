import { randomUUID } from 'node:crypto';
import type { WorkflowHandle } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import type { Order } from '../../src/domain/order.ts';
import type { SagaOutcome, SagaProgress, SagaStart } from '../../src/saga/common/index.ts';
import { anInput, memoOf } from './orders.ts';
import { sharedTemporal } from './temporal.ts';
import { until } from './until.ts';
import { startWorkflowWorker } from './workflow-worker.ts';
import { createWorld } from './world.ts';
import type { Scenario } from './world.ts';

export type OrderHandle = WorkflowHandle<() => Promise<SagaOutcome>>;
export type OrderRuns = Awaited<ReturnType<typeof startOrderRuns>>;

export const DONE = { payment: 'done', inventory: 'done' } as const;
export const SOLD_OUT = { payment: 'done', inventory: 'refused' } as const;

/** A world, and a worker that runs its orders with time skipping. */
export async function startOrderRuns(dataConverter?: DataConverter, otherActivities: object = {}) {
  // The two servers start side by side.
  const [world] = await Promise.all([createWorld(), sharedTemporal()]);
  const taskQueue = randomUUID();
  const { client, orders, stop } = await startWorkflowWorker(
    taskQueue,
    { ...world, activities: { ...world.activities, ...otherActivities } },
    dataConverter,
  );
  // Without a run ID, because a reset continues in another run.
  const handleOf = (workflowId: string): OrderHandle => client.workflow.getHandle(workflowId);

  async function start(scenario: Scenario, input: SagaStart<Order> = anInput()) {
    const seen = await world.prepare(input, scenario);
    const { id, workflowId } = input;
    const args = [input];
    await client.workflow.start('placeOrder', { taskQueue, workflowId, args, memo: memoOf(input) });
    return { handle: handleOf(workflowId), seen, id, input };
  }

  async function run(...args: Parameters<typeof start>) {
    const started = await start(...args);
    return { ...started, ends: await endOf(started.handle) };
  }

  return {
    world,
    taskQueue,
    client,
    orders,
    handleOf,
    start,
    run,
    stop: () => stop().then(world.drop),
  };
}

/** `confirmed`, or the cancel reason. */
export async function endOf(handle: OrderHandle): Promise<string> {
  const outcome = await handle.result();
  return outcome.status === 'confirmed' ? outcome.status : outcome.reason;
}

export const progressOf = (handle: OrderHandle) => handle.query<SagaProgress>('orderProgress');

export const untilStuck = (handle: OrderHandle) =>
  until(async () => (await progressOf(handle)).status === 'needs_attention');

export const eventsOf = async (handle: WorkflowHandle) =>
  (await handle.fetchHistory()).events ?? [];

/** The message with which a workflow's task fails. */
export async function taskFailureOf(handle: WorkflowHandle): Promise<string> {
  const failure = async () =>
    (await eventsOf(handle)).find((event) => event.workflowTaskFailedEventAttributes)
      ?.workflowTaskFailedEventAttributes?.failure?.message ?? '';
  await until(async () => (await failure()) !== '');
  return failure();
}
