import { chmod, mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startChild } from '../../src/launcher/process/child.ts';
import type { Child } from '../../src/launcher/process/child.ts';
import { cacheFolder, findTemporalCli } from '../../src/launcher/temporal/cli.ts';
import { processEnvironment } from '../../src/platform/config/config.ts';
import type { Services } from '../services.ts';

export const ROOT = join(import.meta.dirname, '../..');

/** If the API and the worker are one process, it counts as `api`. */
export const PARTS = ['temporal', 'postgres', 'api', 'worker'] as const;
export type Part = (typeof PARTS)[number];

/** A system that runs and takes orders. */
export interface System {
  readonly url: string;
  readonly token: string;
  /** The PIDs of its root processes. Child processes are found automatically. */
  readonly pids: readonly number[];
  /** The processes whose CPU is also reported separately. */
  readonly parts?: Readonly<Record<Part, readonly number[]>>;
  /** The HTTP addresses of its services. */
  readonly services: Services;
  /** Where its Temporal server, if it has one, serves metrics. */
  readonly temporalMetricsUrl?: string | undefined;
  /** The ledgers of its services. */
  readonly paymentUrl: string;
  readonly inventoryUrl: string;
  /** Resolves when the background work that follows its refunds is done. */
  readonly afterRefunds?: (signal: AbortSignal) => Promise<void>;
}

/** What a system needs to start. `onStop` callbacks run in reverse order. */
export interface SystemContext {
  readonly folder: string;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
  readonly onStop: (stop: () => Promise<unknown>) => void;
}

export type StartSystem = (context: SystemContext) => Promise<System>;

export const TOKEN = 'demo-token';

const START_TIMEOUT_MS = 90_000;
const POLL_INTERVAL_MS = 50;
/** Longer than the slowest process takes to drain. */
const STOP_GRACE_MS = 40_000;

/** Runs a system in a temporary folder, and leaves no process or file behind. */
export async function withSystem<S, T>(
  start: (context: SystemContext) => Promise<S>,
  options: Pick<SystemContext, 'say' | 'signal'>,
  use: (system: S) => Promise<T>,
): Promise<T> {
  const stops: (() => Promise<unknown>)[] = [];
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'order-saga-bench-')));
  try {
    // If root runs the benchmark, Postgres runs as another user and needs to traverse this folder.
    await chmod(folder, 0o711);
    return await use(await start({ ...options, folder, onStop: (stop) => void stops.push(stop) }));
  } finally {
    for (const stop of stops.reverse()) {
      await stop().catch((error: unknown) => options.say(`could not stop: ${String(error)}`));
    }
    await rm(folder, { recursive: true, force: true });
  }
}

export interface ProcessOptions {
  readonly name: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Polled until it returns 200. */
  readonly readyUrl?: string;
  /** `process.execPath` unless given. */
  readonly command?: string;
}

/** Starts a process that is stopped with the system. */
export async function startProcess(
  context: SystemContext,
  options: ProcessOptions,
): Promise<Child> {
  const { name, args, env, readyUrl, command = process.execPath } = options;
  const logFile = join(context.folder, `${name}.log`);
  const child = await startChild({ command, args, env, logFile, cwd: ROOT });
  context.onStop(() => child.stop('SIGTERM', STOP_GRACE_MS));
  if (readyUrl !== undefined) await untilReady(context, child, readyUrl);
  return child;
}

async function untilReady({ signal }: SystemContext, child: Child, url: string): Promise<void> {
  const deadline = Date.now() + START_TIMEOUT_MS;
  while (!(await isReady(url))) {
    signal.throwIfAborted();
    if (!child.running() || Date.now() > deadline) {
      throw new Error(`${url} is not ready; ${child.logFile} says:\n${await child.output()}`);
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

const isReady = (url: string): Promise<boolean> =>
  fetch(url).then(
    ({ status }) => status === 200,
    () => false,
  );

/** Only PATH, and a HOME without user settings. */
export function plainEnvironment(folder: string): Record<string, string> {
  return { PATH: processEnvironment()['PATH'] ?? '', HOME: folder };
}

/** The CLI that `npm start` would use. */
export async function temporalCli(say: (line: string) => void) {
  const env = processEnvironment();
  return findTemporalCli({
    cliPath: env['TEMPORAL_CLI_PATH'],
    env,
    cacheDir: await cacheFolder(env['XDG_CACHE_HOME'], join(ROOT, '.cache')),
    say,
  });
}
