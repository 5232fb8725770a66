import { rename, rm, writeFile } from 'node:fs/promises';
import { ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE } from '../../domain/order.ts';
import { exists } from '../exists.ts';
import { acceptsConnections } from '../ports.ts';
import { startChild } from '../process/child.ts';
import type { Child } from '../process/child.ts';
import { startFailure, waitForStart } from '../process/readiness.ts';
import { hasServerFlag, versionsOf } from './cli-version.ts';
import { oldestServerFor, recordServer, unfinishedMark, versionFile } from './database-version.ts';
import { makePrivate } from './private-database.ts';

/** A clean shutdown takes about a second. A kill loses no data, because the database has a WAL. */
const STOP_GRACE_MS = 10_000;

/**
 * By default the dev server has one shard whose queues poll 20 times a second, which delays each step of an order.
 *
 * The visibility queue is read only once a second, up to 1,000 tasks at a time. An order that has finished by then is
 * written once instead of twice, and each write costs a fifth of the server's CPU per order. With eight orders in
 * flight, one takes 300 ms on two slow cores. The tasks run one at a time, because all writes share one connection and
 * orders would otherwise wait for the whole batch. The search attributes are registered before the server is ready, so
 * it need not reload them for every call.
 *
 * Each read of a queue scans all tasks since its last checkpoint, so checkpoints come every 2 s instead of every 30 s.
 *
 * The server caches 2,000 workflows instead of 128,000. Eager starts and activities skip the task queue.
 * With fairness, tenants take turns in a backlog.
 */
const TUNING = [
  'history.transferProcessorMaxPollRPS=2000',
  'history.timerProcessorMaxPollRPS=2000',
  'history.transferProcessorUpdateAckInterval="2s"',
  'history.timerProcessorUpdateAckInterval="2s"',
  'history.visibilityProcessorMaxPollRPS=1',
  'history.visibilityTaskBatchSize=1000',
  'history.visibilityProcessorSchedulerWorkerCount=1',
  'history.hostLevelCacheMaxSize=2000',
  'system.forceSearchAttributesCacheRefreshOnRead=false',
  'system.enableEagerWorkflowStart=true',
  'system.enableActivityEagerExecution=true',
  'matching.enableFairness=true',
];

/** Trades memory for speed. At Go's default of 100, garbage collection takes a fifth of the server's time. */
const SERVER_ENVIRONMENT = { GOGC: '200' };

const SEARCH_ATTRIBUTES = [ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE];

export interface TemporalOptions {
  readonly cliPath: string;
  readonly port: number;
  /** Omit it to run without the Web UI. */
  readonly uiPort?: number;
  readonly namespace: string;
  /** The SQLite file. Omit it to keep the data in memory. */
  readonly dbFilename?: string;
  readonly logFile: string;
  readonly dynamicConfig?: readonly string[];
  /** Aborts the start, and leaves nothing running. */
  readonly signal?: AbortSignal;
  /** This callback gets the process as soon as it exists, before it is ready. */
  readonly onChild?: (child: Child) => Promise<void>;
  /** The server's environment. `GOGC` is added to it. */
  readonly env: Readonly<Record<string, string>>;
}

export interface TemporalServer {
  readonly address: string;
  readonly child: Child;
  readonly stop: () => Promise<void>;
}

/**
 * Starts a tuned Temporal dev server on 127.0.0.1 with the search attributes of orders, and waits until it is ready.
 * With a database file, a kill loses no acknowledged write.
 *
 * @throws Error with the end of the server's log if it exits or does not respond.
 */
export async function startTemporal(options: TemporalOptions): Promise<TemporalServer> {
  const finishDatabase = await prepareDatabase(options);
  const child = await startChild({
    command: options.cliPath,
    args: await serverArguments(options),
    env: { ...options.env, ...SERVER_ENVIRONMENT },
    logFile: options.logFile,
  });
  const stop = async (): Promise<void> => {
    await child.stop('SIGTERM', STOP_GRACE_MS);
  };
  try {
    await options.onChild?.(child);
    await untilServing(child, options);
    await finishDatabase();
  } catch (error) {
    await stop();
    throw error;
  }
  return { address: `127.0.0.1:${options.port}`, child, stop };
}

/**
 * The server creates its schema at the first start, in about a hundred steps, and cannot resume after an interruption.
 * So a new database has a marker file until the server is ready. A database that still has the marker holds no data,
 * and is created again.
 *
 * @returns a function to call once the server is ready. It makes a new database private, and removes the marker.
 * @throws Error if a newer server wrote the database.
 */
async function prepareDatabase(options: TemporalOptions): Promise<() => Promise<void>> {
  const { dbFilename: path } = options;
  if (path === undefined) return () => Promise.resolve();
  await makePrivate(path);
  // This check runs at each restart too, because the binary may have been replaced.
  const oldest = await oldestServerFor(path, options.logFile);
  const { serverVersion } = await versionsOf(options.cliPath, oldest);
  const mark = unfinishedMark(path);
  if (await exists(mark)) {
    // Rename instead of deleting, because the user may have restored a backup there.
    for (const end of ['', '-wal', '-shm']) {
      await rename(`${path}${end}`, `${path}.old${end}`).catch(() => undefined);
    }
  }
  if (!(await exists(path))) await writeFile(mark, '');
  await recordServer(path, serverVersion);
  return async () => {
    // The file cannot be created in advance, because the server then skips the schema.
    await makePrivate(path);
    await rm(mark, { force: true });
  };
}

/** Advice for a database from another release. The server creates tables only in a new database. */
async function databaseAdvice(path: string | undefined): Promise<string> {
  if (path === undefined || (await exists(unfinishedMark(path)))) return '';
  return (
    `\nIf another release of the Temporal CLI created ${path}, set TEMPORAL_CLI_PATH to that one, ` +
    `or move ${path}* away: open orders then resume from Postgres. ` +
    `To allow an older server, write its version into ${versionFile(path)}.`
  );
}

/**
 * The server prints its banner once the namespace and search attributes exist. The banner also proves that the port is
 * its own, because it exits if it cannot bind. The connection checks that no firewall blocks the port.
 */
async function untilServing(child: Child, options: TemporalOptions): Promise<void> {
  const { port, signal, dbFilename } = options;
  const isServing = async (): Promise<boolean> =>
    /^Temporal Server:/m.test(await child.output()) && (await acceptsConnections(port));
  if (await waitForStart(child, isServing, signal)) return;
  throw new Error(
    (await startFailure('The Temporal server', child)) + (await databaseAdvice(dbFilename)),
  );
}

async function serverArguments(options: TemporalOptions): Promise<readonly string[]> {
  const dynamicConfig = [...TUNING, ...(options.dynamicConfig ?? [])];
  const store =
    options.dbFilename === undefined
      ? []
      : [
          ...['--db-filename', options.dbFilename],
          // These settings are as durable as the default journal, at half the cost.
          ...['--sqlite-pragma', 'journal_mode=WAL', '--sqlite-pragma', 'synchronous=FULL'],
          // An order changes dozens of B-trees and pages are written whole, so use 1 kB pages instead of 4 kB. The
          // driver applies pragmas in name order, and the quotes sort this one before journal_mode. An existing
          // database keeps its page size.
          ...['--sqlite-pragma', '"page_size"=1024'],
          // Checkpoint after 40 MB of WAL instead of 1 MB, because each checkpoint pauses all orders.
          ...['--sqlite-pragma', 'wal_autocheckpoint=40000'],
        ];
  return [
    ...['server', 'start-dev', '--ip', '127.0.0.1', '--port', String(options.port)],
    ...(await uiArguments(options)),
    ...['--namespace', options.namespace],
    ...store,
    ...SEARCH_ATTRIBUTES.flatMap((name) => ['--search-attribute', `${name}=Keyword`]),
    ...dynamicConfig.flatMap((value) => ['--dynamic-config-value', value]),
    ...['--log-level', 'warn', '--color', 'never'],
    // A profile in the home folder or the shell is meant for another server.
    ...['--disable-config-file', '--disable-config-env'],
  ];
}

async function uiArguments({ cliPath, uiPort }: TemporalOptions): Promise<readonly string[]> {
  if (uiPort === undefined) return ['--headless'];
  const noNews = '--ui-disable-news-fetch';
  return ['--ui-port', String(uiPort), ...((await hasServerFlag(cliPath, noNews)) ? [noNews] : [])];
}
