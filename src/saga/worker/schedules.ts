import { ScheduleAlreadyRunning, ScheduleNotFoundError } from '@temporalio/client';
import type { Client, ScheduleOptions } from '@temporalio/client';
import { keepDoing } from '../../util/keep-doing.ts';
import { withinTimeLimit } from '../client/temporal/calls.ts';
import { TemporalTimeout } from '../client/temporal/errors.ts';

/** Schedules are lost with Temporal's data. */
const PACE = { intervalMs: 20_000, retryMs: 2_000 };

const CALL_TIMEOUT_MS = 10_000;

/** A busy server may be late, and a long run makes Temporal skip the next one. */
const MISSED_RUNS = 3;

/** How often each Schedule has run, and since when that has not changed, by a monotonic clock. */
export type SeenRuns = Map<string, { readonly runs: number; readonly sinceMs: number }>;

export interface ScheduleSettings {
  /** Seconds between runs, by the name under which `reconcileSagas` and `purgeRecords` are exported. */
  readonly everySeconds: Readonly<Record<string, number>>;
  readonly onError?: (error: unknown) => void;
}

/** Keeps one Schedule per workflow type and task queue, however many workers do the same. */
export function keepSchedules(
  client: Client,
  taskQueue: string,
  { everySeconds, onError }: ScheduleSettings,
  isRunning: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  const seen: SeenRuns = new Map();
  const putAll = async (): Promise<void> => {
    if (isRunning()) await putSchedules(client, taskQueue, everySeconds, seen);
  };
  return keepDoing(
    () => withinTimeLimit(client.connection, CALL_TIMEOUT_MS, putAll),
    PACE,
    (error) => {
      if (!(error instanceof TemporalTimeout)) onError?.(error);
    },
    signal,
  );
}

export async function putSchedules(
  client: Client,
  taskQueue: string,
  everySeconds: ScheduleSettings['everySeconds'],
  seen: SeenRuns,
): Promise<void> {
  for (const [workflowType, seconds] of Object.entries(everySeconds)) {
    const scheduleId = `${workflowType}-${taskQueue}`;
    const options = {
      spec: { intervals: [{ every: seconds * 1_000 }] },
      action: { type: 'startWorkflow', workflowType, workflowId: scheduleId, taskQueue },
      policies: { overlap: 'SKIP', catchupWindow: '1 minute' },
    } satisfies Omit<ScheduleOptions, 'scheduleId'>;
    const handle = client.schedule.getHandle(scheduleId);
    const found = await handle.describe().catch(ignoring(ScheduleNotFoundError));
    if (found === undefined) {
      const first = { scheduleId, ...options, state: { triggerImmediately: true } };
      await client.schedule.create(first).catch(ignoring(ScheduleAlreadyRunning));
      seen.set(scheduleId, { runs: 0, sinceMs: performance.now() });
      continue;
    }
    const { spec, info, state } = found;
    if (spec.intervals?.[0]?.every !== seconds * 1_000) {
      // A paused Schedule stays paused.
      await handle.update((current) => ({ ...options, state: current.state }));
      continue;
    }
    // After Temporal's clock was ahead, no timer fires until the true time catches up (server 1.32). A trigger needs none.
    const now = performance.now();
    const last = seen.get(scheduleId);
    const isStill = last?.runs === info.numActionsTaken;
    if (isStill && now - last.sinceMs < seconds * 1_000 * MISSED_RUNS) continue;
    // A new worker also triggers a run, so that its metrics show one without waiting for the interval.
    if ((isStill || last === undefined) && !state.paused) await handle.trigger('SKIP');
    seen.set(scheduleId, { runs: info.numActionsTaken, sinceMs: now });
  }
}

const ignoring =
  (type: new (...args: never[]) => Error) =>
  (error: unknown): undefined => {
    if (!(error instanceof type)) throw error;
  };
