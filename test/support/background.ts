/** Waits for the work that goes on after a response. A test that skips the wait races that work. */
import { ScheduleNotFoundError } from '@temporalio/client';
import type { Client, ScheduleDescription } from '@temporalio/client';
import { deleteWorkflow } from './delete-workflow.ts';
import { isIdle, lookUp } from '../../src/saga/client/temporal/runs.ts';
import { until } from './until.ts';

/** Waits until no run of the workflow is open. A saga's final response leaves before its workflow closes. */
export const untilClosed = (client: Client, workflowId: string): Promise<void> =>
  until(async () => (await lookUp(client, workflowId)).kind !== 'running');

/** Waits until an open workflow has no task and no activity, so that only a signal or a timer moves it. */
export const untilIdle = (client: Client, workflowId: string): Promise<void> =>
  until(async () => {
    const run = await lookUp(client, workflowId);
    return run.kind === 'running' && isIdle(run);
  });

/** Deletes a workflow, and waits until it is gone. Temporal deletes in the background. */
export async function loseWorkflow(client: Client, workflowId: string): Promise<void> {
  await deleteWorkflow(client, workflowId);
  await until(async () => (await lookUp(client, workflowId)).kind === 'unknown');
}

/** Waits until a Schedule exists and meets a condition. A worker creates its Schedules after it is ready. */
export async function untilScheduled(
  client: Client,
  scheduleId: string,
  condition: (info: ScheduleDescription['info']) => boolean = () => true,
): Promise<ScheduleDescription> {
  const describe = () => client.schedule.getHandle(scheduleId).describe();
  await until(async () => {
    const found = await describe().catch((error: unknown) => {
      if (!(error instanceof ScheduleNotFoundError)) throw error;
    });
    return found !== undefined && condition(found.info);
  });
  return describe();
}

/** Waits until a Schedule has started this many more runs. */
export async function untilMoreRuns(
  client: Client,
  scheduleId: string,
  runs: number,
): Promise<void> {
  const wanted = (await untilScheduled(client, scheduleId)).info.numActionsTaken + runs;
  await untilScheduled(client, scheduleId, ({ numActionsTaken }) => numActionsTaken >= wanted);
}
