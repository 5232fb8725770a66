import { Client } from '@temporalio/client';
import type { WorkflowClientInterceptor } from '@temporalio/client';
import type { ActivityInterceptorsFactory, NativeConnection } from '@temporalio/worker';
import { createPlaces } from './places.js';
import { clientInterceptors } from '../platform/temporal/connect.js';

/**
 * 16 workflows on their way to their first calls keep two cores busy; more only slow each other down. The next one
 * waits before it is started, up to 10 s, which is 200 orders on a slow machine: the way through the task queue costs a
 * fifth more, and those in it would see each new one go first. Where Temporal gives the task to another worker, after
 * 5 s, the place is free as well.
 */
const PLACES = { inFlight: 16, waiting: 5_000, waitMs: 10_000, holdMs: 5_000 };

/**
 * 4 s without an answer to a start, a second less than the call may take: most likely the worker's line is silent, and
 * the SDK notices that after some 45 s (1.24). Orders go by the other one for a minute then.
 */
const SILENT_AFTER_MS = 4_000;
const AVOID_MS = 60_000;

export type EagerStart = ReturnType<typeof createEagerStart>;

/**
 * Starts workflows whose first task Temporal hands to the worker of this process at once, on the worker's own
 * connection. Each has a place from before its start until its first activity begins: slow services hold no places.
 */
export function createEagerStart() {
  const places = createPlaces('places at the worker', PLACES);
  let client: Client | undefined;
  let avoidedUntilMs = 0;

  const startInterceptor: WorkflowClientInterceptor = {
    startWithDetails: async (input, next) => {
      let isHere = false;
      const begunMs = performance.now();
      try {
        const started = await next(input);
        isHere = started.eagerlyStarted;
        return started;
      } catch (error) {
        const nowMs = performance.now();
        if (nowMs - begunMs > SILENT_AFTER_MS) avoidedUntilMs = nowMs + AVOID_MS;
        throw error;
      } finally {
        if (!isHere) places.giveBack(input.options.workflowId);
      }
    },
  };
  const activityInterceptors: ActivityInterceptorsFactory = ({ info }) => ({
    inbound: {
      execute: (input, next) => {
        if (info.workflowExecution !== undefined)
          places.giveBack(info.workflowExecution.workflowId);
        return next(input);
      },
    },
  });

  return {
    /** To be among those of the worker. */
    activityInterceptors,
    open: (connection: NativeConnection, namespace: string): void => {
      const interceptors = { workflow: [startInterceptor, ...clientInterceptors()] };
      client = new Client({ connection, namespace, interceptors });
    },
    close: (): void => {
      client = undefined;
    },
    /**
     * Waits until there is a place for a workflow.
     *
     * @param patienceMs how long, where its client is in a hurry.
     * @returns the client to start it with; undefined where it gets none, and while there is no worker.
     */
    clientFor: async (workflowId: string, patienceMs?: number): Promise<Client | undefined> => {
      if (client === undefined || performance.now() < avoidedUntilMs) return undefined;
      return (await places.take(workflowId, patienceMs)) ? client : undefined;
    },
  };
}
