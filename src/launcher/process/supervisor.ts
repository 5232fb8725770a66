import { setTimeout as sleep } from 'node:timers/promises';
import { reasonOf } from '../../util/reason-of.ts';
import type { ProcessName } from '../stack-file.ts';
import type { Child, Exit } from './child.ts';
import { exitReason } from './exit-reason.ts';

/** The delay is short enough for a quick recovery, and long enough that a crash loop uses little CPU. */
const RESTART_DELAY_MS = 1_000;

/** Caps the backoff, so that a process returns soon after the cause is fixed. */
const MAX_RESTART_DELAY_MS = 30_000;

/** The restart delay doubles after each crash. It resets if the process ran this long, exited with 0 or was killed. */
const HEALTHY_AFTER_MS = 10_000;

/** A restart for new code does not wait for slow calls, which Temporal repeats, or for a debugger to detach. */
const RESTART_GRACE_MS = 3_000;

/** How often the size of a log is checked. It grows by a few MB at most in that time. */
const LOG_INTERVAL_MS = 60_000;

/** Postgres and Temporal get this long for a clean shutdown. A later kill loses no data. */
export const SERVER_STOP_GRACE_MS = 20_000;

export interface ProcessSpec {
  readonly name: string;
  /** Its entries in `stack.json`. `app` has two: `api` and `worker`. */
  readonly entries: readonly ProcessName[];
  /** Starts the process and waits until it listens. Calls `onChild` as soon as the process exists. */
  readonly start: (onChild: (child: Child) => Promise<void>, signal: AbortSignal) => Promise<void>;
  /** The signal for a clean shutdown. */
  readonly stopSignal: NodeJS.Signals;
  readonly stopGraceMs: number;
}

export interface Supervised {
  readonly name: string;
  readonly child: () => Child | undefined;
  /** Starts the process, and restarts it whenever it exits. */
  readonly start: () => Promise<void>;
  /** Stops the process, and skips the delay before its next start. */
  readonly restart: () => Promise<void>;
  readonly stop: () => Promise<void>;
}

/**
 * Keeps one process running until the signal is aborted.
 *
 * @param onPid called with each new pid, before the process is ready.
 */
export function supervise(
  spec: ProcessSpec,
  signal: AbortSignal,
  onPid: (pid: number) => Promise<void>,
  say: (line: string) => void,
): Supervised {
  let child: Child | undefined;
  let watching: Promise<void> = Promise.resolve();
  let restartRequest = new AbortController();
  // A failed rotation, as on a full disk, is retried at the next interval.
  setInterval(() => void child?.rotateLog().catch(() => undefined), LOG_INTERVAL_MS).unref();
  const startProcess = async (): Promise<void> => {
    signal.throwIfAborted();
    await spec.start(async (started) => {
      child = started;
      await onPid(started.pid);
    }, signal);
  };
  const backOff = async (ended: Child, exit: Exit, delayMs: number): Promise<void> => {
    say(`${spec.name} ${describe(exit)}. Restarting in ${delayMs / 1_000} s.`);
    for (const line of exit.signal === null ? await exitReason(ended) : []) say(`    ${line}`);
    const early = AbortSignal.any([signal, restartRequest.signal]);
    await sleep(delayMs, undefined, { signal: early }).catch(() => undefined);
  };
  const keepAlive = async (): Promise<void> => {
    let delayMs = RESTART_DELAY_MS;
    while (!signal.aborted && child !== undefined) {
      const since = Date.now();
      const exit = await child.exited;
      if (isAborted(signal)) return;
      const wasStopped = exit.signal === 'SIGKILL' || exit.code === 0;
      const wasHealthy = wasStopped || Date.now() - since >= HEALTHY_AFTER_MS;
      delayMs = wasHealthy ? RESTART_DELAY_MS : Math.min(delayMs, MAX_RESTART_DELAY_MS);
      if (!restartRequest.signal.aborted) await backOff(child, exit, delayMs);
      restartRequest = new AbortController();
      delayMs *= 2;
      try {
        await startProcess();
        say(`${spec.name} was restarted (pid ${child.pid}).`);
      } catch (error) {
        if (isAborted(signal)) return;
        if (!restartRequest.signal.aborted) say(`${spec.name} did not start: ${reasonOf(error)}`);
      }
    }
  };
  return {
    name: spec.name,
    child: () => child,
    start: async () => {
      await startProcess();
      watching = keepAlive();
    },
    restart: async () => {
      restartRequest.abort();
      await child?.stop(spec.stopSignal, RESTART_GRACE_MS);
    },
    stop: async () => {
      await child?.stop(spec.stopSignal, spec.stopGraceMs);
      await watching;
    },
  };
}

/** A function, because TypeScript would keep `signal.aborted` narrowed across an await. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}

function describe({ code, signal }: Exit): string {
  return signal === null ? `ended with exit code ${code ?? '?'}` : `was ended by ${signal}`;
}
