import { once } from 'node:events';
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { within } from '../../util/within.ts';
import { isBehindPooler, prepared } from './prepared.ts';
import type { StoredResponse } from './records.ts';

export const OUTCOME_CHANNEL = 'saved_outcomes';

/** Postgres rejects a longer notification. */
const MAX_NOTICE_BYTES = 7_999;

/** Says that a workflow's outcome or wait is stored. Processes of different releases exchange it, so the fields are fixed. */
export interface Notice {
  readonly workflowId: string;
  /** The response, unless it is too long or no run wrote it. Any login can notify, but none can guess the run ID. */
  readonly said?: { readonly answer: StoredResponse; readonly runId: string };
}

/**
 * Tells waiting requests of a stored response. Call it after the commit. Postgres commits notifying transactions one at
 * a time, which would serialize all sagas.
 */
export function announceOutcome(
  pool: pg.Pool,
  workflowId: string,
  runId: string | undefined,
  response: StoredResponse,
): Promise<void> {
  return announce(pool, {
    workflowId,
    ...(runId !== undefined && { said: { answer: response, runId } }),
  });
}

/** Makes whoever waits for the workflow read its row. */
export const announceProgress = (pool: pg.Pool, workflowId: string): Promise<void> =>
  announce(pool, { workflowId });

async function announce(pool: pg.Pool, notice: Notice): Promise<void> {
  const { workflowId } = notice;
  for (const receive of listeners) receive(notice);
  const text = JSON.stringify(notice);
  const payload =
    Buffer.byteLength(text) > MAX_NOTICE_BYTES ? JSON.stringify({ workflowId }) : text;
  await pool.query(prepared('select pg_notify($1, $2)', [OUTCOME_CHANNEL, payload]));
}

type Wake = (notice: Notice) => void;

/** The feeds of this process, which need not wait for the round trip through Postgres. */
const listeners = new Set<Wake>();

/** The connection's name must differ from "order-saga outcomes", for which `order-saga migrate` may refuse to run. */
const DEFAULT_NAME = 'saga outcomes';

/** Leaves time for the login after an address that does not respond. */
const CONNECT_TIMEOUT_MS = 5_000;
const PING_TIMEOUT_MS = 3_000;
const RECONNECT_MS = 1_000;
const PING_INTERVAL_MS = 10_000;
const CLOSE_TIMEOUT_MS = 500;

/** A notice is remembered far longer than the time between a workflow's start and the moment its request begins to wait. */
const REMEMBER_MS = 10_000;

export interface OutcomeFeed {
  /**
   * Calls back when a workflow's outcome is stored, or at once if that happened in the last seconds.
   * It misses notices while Postgres is down, so callers also poll.
   *
   * @returns the function that unsubscribes.
   */
  readonly onSaved: (workflowId: string, wake: Wake) => () => void;
  /** True behind a pooler, where the feed has only this process's notices. */
  readonly isDeaf?: boolean;
  readonly close: () => Promise<void>;
}

function read(payload: string): Notice | undefined {
  try {
    const notice = JSON.parse(payload) as Partial<Notice> | null;
    return typeof notice?.workflowId === 'string' ? (notice as Notice) : undefined;
  } catch {
    return undefined;
  }
}

const poolFeeds = new WeakMap<pg.Pool, OutcomeFeed>();

/** The feed of a pool, opened at its first use. It keeps no process alive, and closes soon after the pool. */
export function outcomeFeedOf(pool: pg.Pool): OutcomeFeed {
  const known = poolFeeds.get(pool);
  if (known !== undefined) return known;
  // Waiting requests poll while the connection is lost.
  const feed = listenForOutcomes(pool.options, () => undefined, DEFAULT_NAME, { ref: false });
  const watch = setInterval(() => {
    if (!pool.ending) return;
    clearInterval(watch);
    void feed.close();
  }, RECONNECT_MS).unref();
  poolFeeds.set(pool, feed);
  return feed;
}

/** Listens for stored outcomes on one connection, and reconnects when it is lost. With `ref` it keeps the process alive. */
export function listenForOutcomes(
  connection: string | pg.ClientConfig,
  onError: (error: unknown) => void,
  applicationName: string = DEFAULT_NAME,
  { ref = true } = {},
): OutcomeFeed {
  const config = typeof connection === 'string' ? { connectionString: connection } : connection;
  const waiting = new Map<string, Set<Wake>>();
  /** Recent notices by workflow ID, oldest first. */
  const recent = new Map<string, Notice & { readonly receivedAt: number }>();
  const closing = new AbortController();
  let isDeaf = false;

  const receive = (notice: Notice): void => {
    const { workflowId } = notice;
    // This clock is monotonic, because the wall clock can be set back.
    const now = performance.now();
    recent.delete(workflowId);
    recent.set(workflowId, { ...notice, receivedAt: now });
    for (const [id, { receivedAt }] of recent) {
      if (now - receivedAt < REMEMBER_MS) break;
      recent.delete(id);
    }
    for (const wake of waiting.get(workflowId) ?? []) wake(notice);
  };

  const stayConnected = async (): Promise<void> => {
    while (!closing.signal.aborted && !isDeaf) {
      try {
        await listenUntilLost();
      } catch (error) {
        onError(error);
      }
      await sleep(RECONNECT_MS, undefined, { signal: closing.signal, ref }).catch(() => undefined);
    }
  };

  async function listenUntilLost(): Promise<void> {
    const socket = new Socket();
    if (!ref) socket.unref();
    const one = new pg.Client({
      // The settings are read for each connection, because a getter may return a new password.
      ...config,
      // A pool's options hide the password from a spread.
      password: config.password,
      application_name: applicationName,
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
      query_timeout: PING_TIMEOUT_MS,
      stream: () => socket,
    });
    const over = new AbortController();
    const end = (): void => over.abort();
    one.on('error', onError);
    one.on('end', end);
    closing.signal.addEventListener('abort', end);
    one.on('notification', ({ payload = '' }) => {
      const notice = read(payload);
      if (notice !== undefined) receive(notice);
    });
    try {
      // `pg` 8 never settles a connect that is ended on its way, as by a stop right after the start.
      await Promise.race([one.connect(), once(over.signal, 'abort')]);
      // A LISTEN would stay on a server session that the pooler lends to others.
      isDeaf = !over.signal.aborted && (await isBehindPooler(one));
      // The LISTEN is repeated as a ping, because a dead connection behind a proxy stays silent.
      while (!over.signal.aborted && !isDeaf) {
        await one.query(`listen ${OUTCOME_CHANNEL}`);
        await sleep(PING_INTERVAL_MS, undefined, { signal: over.signal, ref }).catch(
          () => undefined,
        );
      }
    } finally {
      closing.signal.removeEventListener('abort', end);
      // A dead connection never confirms its end.
      await within(CLOSE_TIMEOUT_MS, one.end()).catch(() => undefined);
      socket.destroy();
    }
  }

  listeners.add(receive);
  const connected = stayConnected();
  return {
    get isDeaf() {
      return isDeaf;
    },
    onSaved: (workflowId, wake) => {
      // The callback is deferred, so that the caller has the unsubscribe function first.
      const received = recent.get(workflowId);
      if (received !== undefined) queueMicrotask(() => wake(received));
      const wakes = waiting.get(workflowId) ?? new Set();
      waiting.set(workflowId, wakes.add(wake));
      return () => {
        wakes.delete(wake);
        if (wakes.size === 0) waiting.delete(workflowId);
      };
    },
    close: async () => {
      listeners.delete(receive);
      closing.abort();
      await connected;
    },
  };
}
