import { once } from 'node:events';
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import type { SavedAnswer } from '../domain/outcome.js';
import { CONNECT_TIMEOUT_MS } from '../platform/postgres/pool.js';
import { prepared } from '../platform/postgres/prepared.js';
import { within } from '../platform/within.js';

/** The channel on which `tellOfSaved` tells of a saved answer, by a `Word` in JSON. */
export const OUTCOME_CHANNEL = 'saved_outcomes';

/** 7,999 bytes: Postgres refuses longer ones, and the statement with them. */
const MAX_WORD_BYTES = 7_999;

/** What is told of a workflow whose outcome was saved. */
export interface Word {
  readonly workflowId: string;
  /** Left out where no run says so, or it is too long to be told: the row has it. */
  readonly said?: {
    readonly answer: SavedAnswer;
    /**
     * Of the run that made the answer, for who has started it: Postgres lets every login notify, but has no run IDs of
     * orders that are under way.
     */
    readonly runId: string;
  };
}

export const wordOf = (workflowId: string, runId: string | undefined, answer: SavedAnswer): Word =>
  runId === undefined ? { workflowId } : { workflowId, said: { answer, runId } };

/** A word as it goes over the channel, without the answer where that is too long. */
export function textOf(word: Word): string {
  const whole = JSON.stringify(word);
  if (Buffer.byteLength(whole) <= MAX_WORD_BYTES) return whole;
  return JSON.stringify({ workflowId: word.workflowId } satisfies Word);
}

/**
 * Tells of an answer once it is saved, not in the transaction that saves it: Postgres lets one at a time commit a
 * word, in all its databases, and the next would wait until that one is on the disk. What only tells has nothing to put
 * there.
 */
export async function tellOfSaved(pool: pg.Pool, word: Word): Promise<void> {
  for (const hear of listeners) hear(word);
  await pool.query(prepared('select pg_notify($1, $2)', [OUTCOME_CHANNEL, textOf(word)]));
}

type Wake = (word: Word) => void;

/** The feeds of this process. Where API and worker are one, a client need not wait for the way through Postgres. */
const listeners = new Set<Wake>();

/** 1 s before the connection is tried again; meanwhile those who wait look at the row themselves. */
const RECONNECT_MS = 1_000;

/** 10 s between questions whether Postgres is there: until then outcomes are heard of late, by a look at the row. */
const ASK_AFTER_MS = 10_000;

/** 500 ms for Postgres to close a connection: it takes one. */
const GOODBYE_MS = 500;

/** 10 s: far longer than from a start to the moment its request begins to wait. */
const REMEMBER_MS = 10_000;

export interface OutcomeFeed {
  /**
   * Calls back once when a workflow's outcome is saved, at once where it was within the last seconds.
   *
   * It may stay silent while Postgres is away: whoever needs to be sure looks at the row now and then.
   *
   * @returns what ends the interest.
   */
  readonly onSaved: (workflowId: string, wake: Wake) => () => void;
  readonly close: () => Promise<void>;
}

/** Any login may notify: what is no word of ours is passed over. */
function read(payload: string): Word | undefined {
  try {
    const word = JSON.parse(payload) as Partial<Word> | null;
    return typeof word?.workflowId === 'string' ? (word as Word) : undefined;
  } catch {
    return undefined;
  }
}

/** Hears of saved outcomes over one connection, which it opens again whenever it is lost. */
export function listenForOutcomes(
  connectionString: string,
  onError: (error: unknown) => void,
): OutcomeFeed {
  const waiting = new Map<string, Set<Wake>>();
  /** What was heard of, by workflow ID, oldest first. */
  const recent = new Map<string, Word & { readonly heardAt: number }>();
  const closing = new AbortController();

  const hear = (word: Word): void => {
    const { workflowId } = word;
    // Steady: a clock that is set back would keep them for as long as it was set.
    const now = performance.now();
    recent.delete(workflowId);
    recent.set(workflowId, { ...word, heardAt: now });
    for (const [id, { heardAt }] of recent) {
      if (now - heardAt < REMEMBER_MS) break;
      recent.delete(id);
    }
    for (const wake of waiting.get(workflowId) ?? []) wake(word);
  };

  const stayConnected = async (): Promise<void> => {
    while (!closing.signal.aborted) {
      try {
        await listenUntilLost();
      } catch (error) {
        onError(error);
      }
      await sleep(RECONNECT_MS, undefined, { signal: closing.signal }).catch(() => undefined);
    }
  };

  async function listenUntilLost(): Promise<void> {
    const socket = new Socket();
    const one = new pg.Client({
      connectionString,
      application_name: 'order-saga outcomes',
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
      query_timeout: CONNECT_TIMEOUT_MS,
      stream: () => socket,
    });
    const over = new AbortController();
    const end = (): void => over.abort();
    one.on('error', onError);
    one.on('end', end);
    closing.signal.addEventListener('abort', end);
    one.on('notification', ({ payload = '' }) => {
      const word = read(payload);
      if (word !== undefined) hear(word);
    });
    try {
      // `pg` 8 never settles a connect that is ended on its way, as by a stop right after the start.
      await Promise.race([one.connect(), once(over.signal, 'abort')]);
      // Again and again, as a question: a line that is dead, or has a proxy that lives at its other end, stays silent.
      while (!over.signal.aborted) {
        await one.query(`listen ${OUTCOME_CHANNEL}`);
        await sleep(ASK_AFTER_MS, undefined, { signal: over.signal }).catch(() => undefined);
      }
    } finally {
      closing.signal.removeEventListener('abort', end);
      // On a line that is dead nobody answers a goodbye either.
      await within(GOODBYE_MS, one.end()).catch(() => undefined);
      socket.destroy();
    }
  }

  listeners.add(hear);
  const connected = stayConnected();
  return {
    onSaved: (workflowId, wake) => {
      // Not before this returns: the caller has to have what ends its interest.
      const heard = recent.get(workflowId);
      if (heard !== undefined) queueMicrotask(() => wake(heard));
      const wakes = waiting.get(workflowId) ?? new Set();
      waiting.set(workflowId, wakes.add(wake));
      return () => {
        wakes.delete(wake);
        if (wakes.size === 0) waiting.delete(workflowId);
      };
    },
    close: async () => {
      listeners.delete(hear);
      closing.abort();
      await connected;
    },
  };
}
