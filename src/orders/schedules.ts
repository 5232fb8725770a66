import { ScheduleAlreadyRunning } from '@temporalio/client';
import type {
  Client,
  ScheduleDescription,
  ScheduleHandle,
  ScheduleOptions,
} from '@temporalio/client';
import { keepDoing } from '../platform/temporal/keep-doing.js';
import { TemporalTimeout, withinTimeLimit } from '../platform/temporal/time-limit.js';

/**
 * 20 s: schedules live in Temporal, so they are lost with its data, and then nobody drives orders on. It costs four
 * calls; much longer, and an order that was lost with them would take longer than its client waits.
 */
const KEEP_INTERVAL_MS = 20_000;

/** 2 s before the next try where Temporal was away. */
const RETRY_MS = 2_000;

/** 10 s: two or three calls. */
const CALL_TIMEOUT_MS = 10_000;

/** 3 intervals without a run: a busy server may be late, and a run that takes long makes the next superfluous. */
const MISSED_RUNS = 3;

/** How often each schedule has run, and since when it has not, by a clock that nobody sets. */
export type SeenRuns = Map<string, { readonly runs: number; readonly sinceMs: number }>;

export interface ScheduleIntervals {
  readonly taskQueue: string;
  readonly reconcileIntervalSeconds: number;
  readonly purgeIntervalSeconds: number;
}

/**
 * Sees to it that both schedules exist, with the intervals of this process: at start, and again and again,
 * as they may be lost or stand still. One each, however many processes do the same.
 *
 * @param signal ends it.
 */
export async function keepSchedules(
  client: Client,
  intervals: ScheduleIntervals,
  onError: (error: unknown) => void,
  signal: AbortSignal,
): Promise<void> {
  const seen: SeenRuns = new Map();
  const putBoth = () => putSchedules(client, intervals, seen);
  await keepDoing(
    () => withinTimeLimit(client.connection, CALL_TIMEOUT_MS, putBoth),
    { intervalMs: KEEP_INTERVAL_MS, retryMs: RETRY_MS },
    (error) => {
      if (!(error instanceof TemporalTimeout)) onError(error);
    },
    signal,
  );
}

/** Makes both schedules, or sees to it that they are right and run. */
export async function putSchedules(
  client: Client,
  intervals: ScheduleIntervals,
  seen: SeenRuns,
): Promise<void> {
  const { taskQueue, reconcileIntervalSeconds, purgeIntervalSeconds } = intervals;
  await put(client, schedule('reconcileOrders', taskQueue, reconcileIntervalSeconds), seen);
  await put(client, schedule('purgeClaims', taskQueue, purgeIntervalSeconds), seen);
}

/** Named after its task queue: two stacks in one namespace must not drive each other's orders. */
function schedule(workflowType: string, taskQueue: string, everySeconds: number): ScheduleOptions {
  return {
    scheduleId: `${workflowType}-${taskQueue}`,
    spec: { intervals: [{ every: everySeconds * 1_000 }] },
    action: {
      type: 'startWorkflow',
      workflowType,
      workflowId: `${workflowType}-${taskQueue}`,
      taskQueue,
    },
    // A round that takes long makes the next superfluous; rounds missed in an outage need not be made up for.
    policies: { overlap: 'SKIP', catchupWindow: '1 minute' },
  };
}

async function put(client: Client, options: ScheduleOptions, seen: SeenRuns): Promise<void> {
  try {
    await client.schedule.create(options);
  } catch (error) {
    if (!(error instanceof ScheduleAlreadyRunning)) throw error;
    const { spec, action, policies } = options;
    const handle = client.schedule.getHandle(options.scheduleId);
    const current = await handle.describe();
    const [interval] = current.spec.intervals ?? [];
    const [wanted] = spec.intervals ?? [];
    if (interval?.every === wanted?.every) {
      await runOverdue(handle, current, (interval?.every ?? Infinity) * MISSED_RUNS, seen);
      return;
    }
    // A schedule that somebody has paused stays paused.
    await handle.update(({ state }) => ({ spec, action, policies: policies ?? {}, state }));
  }
}

/**
 * Runs a schedule that stands still, unless somebody has paused it. Where Temporal's clock was ahead, no timer fires
 * before the true time has caught up (server 1.32); this needs none.
 */
async function runOverdue(
  handle: ScheduleHandle,
  { info, state }: ScheduleDescription,
  patienceMs: number,
  seen: SeenRuns,
): Promise<void> {
  const runs = info.numActionsTaken;
  const now = performance.now();
  const last = seen.get(handle.scheduleId);
  if (last?.runs === runs && !state.paused) {
    if (now - last.sinceMs < patienceMs) return;
    // Not the SDK's default, which would run it beside one that is under way.
    await handle.trigger('SKIP');
  }
  seen.set(handle.scheduleId, { runs, sinceMs: now });
}
