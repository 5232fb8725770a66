import { rename, rm, writeFile } from 'node:fs/promises';
import { ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE } from '../domain/order.js';
import { startChild } from './child.js';
import type { Child } from './child.js';
import { exists } from './exists.js';
import { answers } from './ports.js';
import { startFailure, waitForStart } from './readiness.js';
import { hasServerFlag, versionsOf } from './temporal-cli-version.js';
import {
  oldestServerFor,
  recordServer,
  unfinishedMark,
  versionFile,
} from './temporal-database-version.js';

/** Ten seconds for a clean stop; it takes one. Killed later it loses nothing, its store being a WAL. */
const STOP_GRACE_MS = 10_000;

/**
 * The dev server's queues poll 20 times a second by default, one shard for all, which delays each step of an order.
 *
 * The queue that feeds the Web UI and lists is read each second only, up to 1,000 tasks at a time: an order that has
 * ended by then is written there once instead of twice, and each writing is a fifth of the server's CPU an order. With
 * eight in flight two slow cores take 300 ms for one. One after another, as all writes share one connection, and orders
 * would wait for the whole batch. Nor are the search attributes, which are registered before it serves, read anew for
 * every call.
 *
 * A queue goes through all tasks since its last checkpoint whenever it reads new ones, so an order costs the more the
 * more there were: each 2 s, not each 30.
 *
 * It keeps 2,000 workflows in memory instead of 128,000. Eager starts and activities skip the task queue.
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
];

/** Memory for speed: at Go's default of 100 the collector takes a fifth of the server's time. */
const SERVER_ENVIRONMENT = { GOGC: '200' };

const SEARCH_ATTRIBUTES = [ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE];

export interface TemporalOptions {
  readonly cliPath: string;
  readonly port: number;
  /** No Web UI when left out. */
  readonly uiPort?: number;
  readonly namespace: string;
  /** Kept in this file; in memory when left out. */
  readonly dbFilename?: string;
  readonly logFile: string;
  readonly dynamicConfig?: readonly string[];
  /** Gives the start up: nothing is left running. */
  readonly signal?: AbortSignal;
  /** Told of the server's process before it is waited for. */
  readonly onChild?: (child: Child) => Promise<void>;
  /** Environment of the server, to which what it needs is added. */
  readonly env: Readonly<Record<string, string>>;
}

export interface TemporalServer {
  readonly address: string;
  readonly child: Child;
  readonly stop: () => Promise<void>;
}

/**
 * Starts a Temporal dev server on 127.0.0.1, tuned, with the search attributes of orders registered, and
 * waits until it takes calls. On disk it is as durable as Postgres: nothing acknowledged is lost when killed.
 *
 * @throws Error with the server's own last words when it ends or doesn't answer.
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
 * The server makes its schema at the first start, in a hundred steps, and can't complete one that was cut short. So a
 * new database has a mark beside it until the server serves; one that still has it holds nothing yet, and is made anew.
 *
 * @returns what removes the mark once the server serves.
 * @throws Error if a newer server wrote the database.
 */
async function prepareDatabase(options: TemporalOptions): Promise<() => Promise<void>> {
  const { dbFilename: path } = options;
  if (path === undefined) return () => Promise.resolve();
  // At each restart too, because the binary may have been replaced.
  const oldest = await oldestServerFor(path, options.logFile);
  const { serverVersion } = await versionsOf(options.cliPath, oldest);
  const mark = unfinishedMark(path);
  if (await exists(mark)) {
    // Aside, not away: somebody may have put a backup there since.
    for (const end of ['', '-wal', '-shm']) {
      await rename(`${path}${end}`, `${path}.old${end}`).catch(() => undefined);
    }
  }
  if (!(await exists(path))) await writeFile(mark, '');
  await recordServer(path, serverVersion);
  return () => rm(mark, { force: true });
}

/** For a database that another release has made: the server makes tables for a new one only. */
async function waysOut(path: string | undefined): Promise<string> {
  if (path === undefined || (await exists(unfinishedMark(path)))) return '';
  return (
    `\nIf another release of the Temporal CLI created ${path}, set TEMPORAL_CLI_PATH to that one, ` +
    `or move ${path}* away: open orders then resume from Postgres. ` +
    `To allow an older server, write its version into ${versionFile(path)}.`
  );
}

/**
 * The server itself says when it serves, once its namespace and search attributes are there; that it says so is
 * proof that the port is its own, for it ends when it can't have it. The connection is for the firewall's sake.
 */
async function untilServing(child: Child, options: TemporalOptions): Promise<void> {
  const { port, signal, dbFilename } = options;
  const isServing = async (): Promise<boolean> =>
    /^Temporal Server:/m.test(await child.output()) && (await answers(port));
  if (await waitForStart(child, isServing, signal)) return;
  throw new Error((await startFailure('The Temporal server', child)) + (await waysOut(dbFilename)));
}

/** How the server is called: with all that makes it fast, and as durable as Postgres. */
async function serverArguments(options: TemporalOptions): Promise<readonly string[]> {
  const dynamicConfig = [...TUNING, ...(options.dynamicConfig ?? [])];
  const store =
    options.dbFilename === undefined
      ? []
      : [
          ...['--db-filename', options.dbFilename],
          // As durable as the default journal, at half the cost.
          ...['--sqlite-pragma', 'journal_mode=WAL', '--sqlite-pragma', 'synchronous=FULL'],
          // An order changes a row in dozens of trees, and a page is written whole: 1 kB instead of 4. In quotes, as
          // the driver sets them by name, and it must come before the journal. A database that is there keeps its own.
          ...['--sqlite-pragma', '"page_size"=1024'],
          // 40 MB of log between checkpoints instead of 1: at each one every order stands still.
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
    // A profile in the home folder, or in the shell, is about some other server.
    ...['--disable-config-file', '--disable-config-env'],
  ];
}

async function uiArguments({ cliPath, uiPort }: TemporalOptions): Promise<readonly string[]> {
  if (uiPort === undefined) return ['--headless'];
  const noNews = '--ui-disable-news-fetch';
  return ['--ui-port', String(uiPort), ...((await hasServerFlag(cliPath, noNews)) ? [noNews] : [])];
}
