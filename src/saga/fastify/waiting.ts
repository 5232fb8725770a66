import type { ServerResponse } from 'node:http';
import pLimit from 'p-limit';
import type { KeyedRequest, OutcomeFeed, Records, StoredResponse } from '../postgres/index.js';

/** The feed misses notices after a lost connection or a failover, so each request also polls its record. */
const POLL_INTERVAL_MS = 1_000;

/** Behind a pooler, polling is all there is. It waits a tenth of the time so far, and at least this long. */
const MIN_POLL_INTERVAL_MS = 50;

/** Polling must not crowd out the writes that it waits for. */
const MAX_POLLS = 10;

/** About 100 MB. Further requests get 202 at once. */
const MAX_WAITS = 5_000;

export type InTurn = <T>(read: () => Promise<T>) => Promise<T>;

interface Sources {
  readonly feed: OutcomeFeed;
  readonly records: Pick<Records, 'find'>;
  /** Asked with each poll. It must make its reads of Postgres through `inTurn`. */
  readonly shouldEnd?: (inTurn: InTurn) => Promise<boolean>;
}

/**
 * Makes the function that waits for a stored response. That comes before the workflow's result, and costs Temporal
 * nothing. The wait ends with undefined after `seconds`, in a drain, when the client disconnects, and if
 * `shouldEnd` says so.
 */
export function createWaiting(draining?: AbortSignal, maxWaits = MAX_WAITS) {
  const polls = pLimit(MAX_POLLS);
  const waits = new Set<() => void>();
  draining?.addEventListener('abort', () => {
    for (const end of waits) end();
  });

  /** @param runId of the workflow, if this request started it. */
  return (
    { feed, records, shouldEnd }: Sources,
    request: KeyedRequest,
    runId: string | undefined,
    seconds: number,
    response: ServerResponse,
  ): Promise<StoredResponse | undefined> => {
    const isPointless = seconds === 0 || draining?.aborted === true || response.destroyed;
    if (isPointless || waits.size >= maxWaits) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      let polling = 0;
      const settle = (stored: StoredResponse | undefined): void => {
        clearTimeout(timeout);
        clearTimeout(pollTimer);
        waits.delete(end);
        response.off('close', end);
        unsubscribe();
        resolve(stored);
      };
      const end = (): void => settle(undefined);
      const poll = async (): Promise<void> => {
        polling += 1;
        // If Postgres is down, the wait goes on until its timeout.
        const record = await polls(() =>
          waits.has(end) ? records.find(request) : undefined,
        ).catch(() => undefined);
        if (record?.kind === 'completed') settle(record.response);
        else if (record && (await shouldEnd?.(polls).catch(() => false))) end();
        polling -= 1;
      };
      const timeout = setTimeout(end, seconds * 1_000);
      const begunMs = performance.now();
      const schedulePoll = (): NodeJS.Timeout => {
        const brisk = Math.max(MIN_POLL_INTERVAL_MS, (performance.now() - begunMs) / 10);
        return setTimeout(
          () => {
            pollTimer = schedulePoll();
            if (polling === 0) void poll();
          },
          Math.min(feed.isDeaf ? brisk : Infinity, POLL_INTERVAL_MS),
        );
      };
      let pollTimer = schedulePoll();
      waits.add(end);
      response.on('close', end);
      const unsubscribe = feed.onSaved(request.workflowId, ({ said }) => {
        // Another run's notice may be about an earlier saga under the same key.
        if (runId !== undefined && said?.runId === runId) settle(said.answer);
        else void poll();
      });
    });
  };
}
