import type { OutcomeFeed } from '../../postgres/outcome-feed.ts';
import type { Records, RequestRef, StoredResponse } from '../../postgres/records.ts';

/** The feed misses notices after a lost connection or a failover, so each request also polls its record. */
const POLL_INTERVAL_MS = 1_000;

/** Behind a pooler, polling is all there is. A request then waits a tenth of the time so far, and at least this long. */
const MIN_POLL_INTERVAL_MS = 50;

/** This many waits take about 100 MB. Further requests get 202 at once. */
const MAX_WAITS = 5_000;

interface Sources {
  readonly feed: OutcomeFeed;
  readonly records: Pick<Records, 'find'>;
  /** Each poll calls this, and ends the wait if it returns true. */
  readonly shouldEnd?: () => Promise<boolean>;
}

/** Waits for a request's stored response. @param runId the workflow's run, if this request started it. */
export type UntilStored = (
  sources: Sources,
  request: RequestRef,
  runId: string | undefined,
  seconds: number,
  signal: AbortSignal | undefined,
) => Promise<StoredResponse | undefined>;

/**
 * Makes the function that waits for a stored response. That comes before the workflow's result, and costs Temporal
 * nothing. The wait ends with undefined after `seconds`, in a drain, when `signal` aborts, and if
 * `shouldEnd` says so.
 */
export function createWaiting(draining?: AbortSignal, maxWaits = MAX_WAITS): UntilStored {
  const waits = new Set<() => void>();
  draining?.addEventListener('abort', () => {
    for (const end of waits) end();
  });

  return ({ feed, records, shouldEnd }, request, runId, seconds, signal) => {
    const isPointless = seconds === 0 || draining?.aborted === true || signal?.aborted === true;
    if (isPointless || waits.size >= maxWaits) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      let polling = 0;
      const endWith = (stored: StoredResponse | undefined): void => {
        clearTimeout(timeout);
        clearTimeout(pollTimer);
        waits.delete(end);
        signal?.removeEventListener('abort', end);
        unsubscribe();
        resolve(stored);
      };
      const end = (): void => endWith(undefined);
      const poll = async (): Promise<void> => {
        polling += 1;
        // If Postgres is down, the wait goes on until its timeout.
        const record = await records.find(request).catch(() => undefined);
        if (record?.kind === 'completed') endWith(record.response);
        else if (record && (await shouldEnd?.().catch(() => false))) end();
        polling -= 1;
      };
      const timeout = setTimeout(end, seconds * 1_000);
      const begunMs = performance.now();
      const schedulePoll = (): NodeJS.Timeout => {
        const nowMs = performance.now();
        const fastMs = Math.min(
          Math.max(MIN_POLL_INTERVAL_MS, (nowMs - begunMs) / 10),
          POLL_INTERVAL_MS,
        );
        const [delayMs, gridMs] = feed.isDeaf
          ? [fastMs, MIN_POLL_INTERVAL_MS]
          : [POLL_INTERVAL_MS, POLL_INTERVAL_MS / 2];
        return setTimeout(
          () => {
            pollTimer = schedulePoll();
            if (polling === 0) void poll();
          },
          // Polls that fall on the same moment share a statement, so they do not crowd out the writes.
          Math.round((nowMs + delayMs) / gridMs) * gridMs - nowMs,
        );
      };
      let pollTimer = schedulePoll();
      waits.add(end);
      signal?.addEventListener('abort', end);
      const unsubscribe = feed.onSaved(request.workflowId, ({ said }) => {
        // Another run's notice may be about an earlier saga under the same key.
        if (runId !== undefined && said?.runId === runId) endWith(said.answer);
        else void poll();
      });
    });
  };
}
