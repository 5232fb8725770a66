import type { Client } from '@temporalio/client';
import proto from '@temporalio/proto';

const { TASK_QUEUE_TYPE_WORKFLOW } = proto.temporal.api.enums.v1.TaskQueueType;
const VERSIONED = proto.temporal.api.enums.v1.WorkerVersioningMode.WORKER_VERSIONING_MODE_VERSIONED;

/** 75 s: a worker polls again after a minute at most, while Temporal lists a dead one for five. */
export const POLLER_AGE_MS = 75_000;

export interface Poller {
  /** By the clock of Temporal, ms since 1970. */
  readonly polledAtMs: number;
  /** False for a worker of a build that is neither the current one nor ramping up: it polls, and is given no orders. */
  readonly isGivenOrders: boolean;
}

/** Who asks a task queue for orders, as far as Temporal remembers. */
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
    isGivenOrders:
      own?.workerVersioningMode === VERSIONED
        ? given.some(
            (build) =>
              build?.deploymentName === own.deploymentName && build?.buildId === own.buildId,
          )
        : !current,
  }));
}

/** What is wrong where workers poll and none of them is given orders. */
export const noneIsCurrent = (taskQueue: string): string =>
  `none of those that poll ${taskQueue} is of the current build, so none is given an order`;
