import type { Client } from '@temporalio/client';
import proto from '@temporalio/proto';

const { TASK_QUEUE_TYPE_WORKFLOW } = proto.temporal.api.enums.v1.TaskQueueType;
const VERSIONED = proto.temporal.api.enums.v1.WorkerVersioningMode.WORKER_VERSIONING_MODE_VERSIONED;

/** A live worker polls at least once a minute. Temporal keeps listing a dead one for five minutes. */
export const POLLER_AGE_MS = 75_000;

export interface Poller {
  /** Milliseconds since 1970, by Temporal's clock. */
  readonly polledAtMs: number;
  /** False if the worker's build is neither current nor ramping. Such a worker polls, but gets no new orders. */
  readonly getsNewOrders: boolean;
}

export const isRecent = ({ polledAtMs }: Poller): boolean =>
  Date.now() - polledAtMs <= POLLER_AGE_MS;

/** Lists the workers that have recently polled a task queue for workflow tasks. */
export async function pollersOf(
  client: Client,
  namespace: string,
  taskQueue: string,
): Promise<readonly Poller[]> {
  const { pollers, versioningInfo } = await client.workflowService.describeTaskQueue({
    namespace,
    taskQueue: { name: taskQueue },
    taskQueueType: TASK_QUEUE_TYPE_WORKFLOW,
  });
  const { currentDeploymentVersion: current, rampingDeploymentVersion: next } =
    versioningInfo ?? {};
  const isRamping = (versioningInfo?.rampingVersionPercentage ?? 0) > 0;
  const given = [current, isRamping ? next : undefined];
  return pollers.map(({ lastAccessTime, deploymentOptions: own }) => ({
    polledAtMs: Number(lastAccessTime?.seconds ?? 0) * 1_000,
    getsNewOrders:
      own?.workerVersioningMode === VERSIONED
        ? given.some(
            (build) =>
              build?.deploymentName === own.deploymentName && build?.buildId === own.buildId,
          )
        : !current,
  }));
}

/** The message for a task queue whose workers all poll without getting new orders. */
export const noneIsCurrent = (taskQueue: string): string =>
  `no worker that polls ${taskQueue} is of the current build, so none gets new orders`;
