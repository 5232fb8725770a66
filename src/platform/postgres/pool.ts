import type { EventLoopUtilization } from 'node:perf_hooks';
import pg from 'pg';
import { isTransientPgError, Overloaded } from '../../saga/postgres/index.js';
import { PooledClient, STATEMENT_TIMEOUT_MS } from './pooled-client.js';

/** Three seconds to get a connection: a client behind an idle pool must hear "503, try again", not hang. */
export const CONNECT_TIMEOUT_MS = 3_000;

/** 5,000 waiting for a connection, some 10 MB: more would run into the three seconds in any case. */
const MAX_WAITING = 5_000;

export interface PoolOptions {
  readonly connectionString: string;
  /** Connections at most. */
  readonly max: number;
  /** Shown in `pg_stat_activity`. */
  readonly applicationName: string;
  /** Told of the error of an idle connection, which `pg` throws nowhere else. */
  readonly onIdleError: (error: Error) => void;
  /** How many may wait for a connection; the default fits every role. */
  readonly maxWaiting?: number;
  /** How long each waits for one at most; the default fits every role. */
  readonly connectTimeoutMs?: number;
}

/**
 * Opens a pool whose waits all end: on a connection, on a statement, on a dead peer.
 *
 * Who can't get a connection is told `Overloaded` where the connections are in use and come back, and else that
 * the database can't be reached.
 */
export function createPool(options: PoolOptions): pg.Pool {
  const pool = new BoundedPool(options.maxWaiting ?? MAX_WAITING, {
    connectionString: options.connectionString,
    max: options.max,
    application_name: options.applicationName,
    connectionTimeoutMillis: options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS,
    query_timeout: STATEMENT_TIMEOUT_MS + 1_000,
    keepAlive: true,
    Client: PooledClient,
  });
  // Without a listener an idle connection that the server closes ends the process.
  pool.on('error', options.onIdleError);
  // Nor is a connection that is lost in use the end: its query is rejected, and the pool drops it. The
  // listener is there from the start, as a connection may be lost before whoever asked for it runs again.
  pool.on('connect', (client) => client.on('error', (error) => connectionErrors.add(error)));
  return pool;
}

/**
 * What kept a connection from opening, or ended it, be it a refusal, a login or a certificate: Node, `pg` and Postgres
 * have too many such errors to be listed.
 */
const connectionErrors = new WeakSet<Error>();

/** What `pg` 8 throws at who waited for a connection in use, and at who waited for a new one to open. */
const WAITED_IN_VAIN = 'timeout exceeded when trying to connect';
const OPENED_IN_VAIN = 'Connection terminated due to connection timeout';

/** Whether Postgres is down or busy, so that the same call may succeed later. Any other error is a bug. */
export const isDatabaseUnavailable = (error: unknown): boolean =>
  isTransientPgError(error) || (error instanceof Error && connectionErrors.has(error));

/** Tells whether a table or column is not there: the database is not migrated, or not as far as this release needs. */
export const isNotMigrated = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === '42P01' || error.code === '42703');

/** Tells whether Postgres takes no writes: it is a standby, or was made read-only. */
export const isReadOnly = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === '25006';

const CONNECTIONS = 'connections to Postgres';

/** Nine tenths of its wait: a process that waits for a database alone is idle nearly all the time. */
const DEAF_UTILIZATION = 0.9;

type OnConnect = (
  error: Error | undefined,
  client: pg.PoolClient | undefined,
  done: (release?: boolean | Error) => void,
) => void;

/** `pg` bounds how long each waits for a connection, but not how many; nor does it tell busy from away. */
class BoundedPool extends pg.Pool {
  private readonly maxWaiting: number;
  /** By the process's own clock, which begins with it. */
  private returnedAtMs = -Infinity;
  private failedAtMs = -Infinity;

  constructor(maxWaiting: number, config: pg.PoolConfig) {
    super(config);
    this.maxWaiting = maxWaiting;
    this.on('release', (error: unknown) => {
      // `pg` says null, undefined or false.
      if (!error) this.returnedAtMs = performance.now();
    });
  }

  /** Also the way of every `query`. */
  override connect(): Promise<pg.PoolClient>;
  override connect(callback: OnConnect): void;
  override connect(callback?: OnConnect): Promise<pg.PoolClient> | undefined {
    if (callback === undefined) {
      return new Promise((resolve, reject) => {
        this.connect((error, client) => {
          if (client === undefined) reject(error ?? new Error(WAITED_IN_VAIN));
          else resolve(client);
        });
      });
    }
    if (this.waitingCount >= this.maxWaiting) {
      const isAway = this.failedAtMs > this.returnedAtMs;
      const error = isAway ? new Error(WAITED_IN_VAIN) : new Overloaded(CONNECTIONS);
      process.nextTick(callback, error, undefined, () => undefined);
      return undefined;
    }
    const before = performance.eventLoopUtilization();
    super.connect((error, client, done) =>
      callback(error && this.told(error, before), client, done),
    );
    return undefined;
  }

  /**
   * Of a wait in vain, whether it was for a database that is there: its connections are in use, and come back. On a
   * machine that has too much to do a new one may take longer to open than anybody waits. And a process that was busy
   * all the while has not heard whether the database answers.
   */
  private told(error: Error, before: EventLoopUtilization): Error {
    const isWait = error.message === WAITED_IN_VAIN || error.message === OPENED_IN_VAIN;
    const isReturned =
      performance.now() - this.returnedAtMs < (this.options.connectionTimeoutMillis ?? 0);
    const isDeaf = performance.eventLoopUtilization(before).utilization > DEAF_UTILIZATION;
    if (isWait && (isReturned || isDeaf)) return new Overloaded(CONNECTIONS);
    if (error.message !== WAITED_IN_VAIN) this.failedAtMs = performance.now();
    connectionErrors.add(error);
    return error;
  }
}
