/**
 * One task queue per service, for the steps that wait because it is at its limit. A worker cannot choose among the tasks
 * of one queue, so slowing down the main queue would also hold up webhooks, refunds and the other services.
 */
import { EventEmitter, once } from 'node:events';
import type {
  ActivitySlotInfo,
  CustomSlotSupplier,
  LogMetadata,
  WorkerOptions,
} from '@temporalio/worker';
import type { Service } from '../platform/config/config.ts';
import type { Limit, PacedService } from './paced-call.ts';
import { createThrottle } from './throttle.ts';
import type { PacingOptions, Throttle } from './throttle.ts';

/** The alerts and the dashboard find the queues by it. */
const INFIX = '/overflow/';

/** The number of concurrent polls per queue. */
const POLLS = 3;
const SLOTS = 300;

/** A tuner must name every kind of slot. These workers run only activities. */
const UNUSED = { type: 'fixed-size', numSlots: 2 } as const;

export interface OverflowQueues {
  /** Gives a service its throttle and its queue. @param name must be the same on all workers. */
  readonly add: <S extends Service>(
    name: string,
    service: S,
    options?: PacingOptions,
  ) => S & PacedService;
  /** @param common the options that the workers of all queues share. */
  readonly workerOptions: (common: WorkerOptions) => WorkerOptions[];
}

export function createOverflowQueues(taskQueue: string): OverflowQueues {
  const limits = new Map<string, Limit>();
  return {
    add(name, service, options) {
      const overflowQueue = `${taskQueue}${INFIX}${name}`;
      const limit = limits.get(name) ?? { throttle: createThrottle(options), overflowQueue };
      limits.set(name, limit);
      return { ...service, limit };
    },
    workerOptions: (common) =>
      [...limits.values()].map(({ throttle, overflowQueue }) => ({
        ...common,
        taskQueue: overflowQueue,
        maxConcurrentActivityTaskPolls: POLLS,
        tuner: {
          activityTaskSlotSupplier: pacedSlots(throttle),
          workflowTaskSlotSupplier: UNUSED,
          localActivityTaskSlotSupplier: UNUSED,
          nexusTaskSlotSupplier: UNUSED,
        },
      })),
  };
}

/** Whether a warning of the SDK says only that an overflow queue's worker has no workflows, as intended. */
export const isExpectedWarning = (message: string, meta: LogMetadata): boolean =>
  message.startsWith('No workflows registered') && String(meta['taskQueue']).includes(INFIX);

/** Each poll waits for a turn, so a task leaves Temporal's queue only when its call can be made. */
function pacedSlots(throttle: Throttle): CustomSlotSupplier<ActivitySlotInfo> {
  const events = new EventEmitter();
  let running = 0;
  return {
    type: 'custom',
    async reserveSlot(_context, signal) {
      while (running >= SLOTS) await once(events, 'released', { signal });
      await throttle.takePollTurn(signal);
      return {};
    },
    tryReserveSlot: () => null,
    markSlotUsed: () => void (running += 1),
    releaseSlot({ slotInfo }) {
      if (slotInfo !== undefined) running -= 1;
      events.emit('released');
    },
  };
}
