import { readFile } from 'node:fs/promises';
import { startChild } from '../../src/launcher/process/child.ts';
import type { Child, Exit } from '../../src/launcher/process/child.ts';
import { until } from '../support/until.ts';

/** Longer than the processes' own shutdown timeout, which logs what blocked the shutdown. */
const STOP_GRACE_MS = 60_000;

export interface ProgramOptions {
  /** The executable, preceded by its wrapper command if it has one. */
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly logFile: string;
  /** Whether the process is ready, given its output since the last start. */
  readonly ready: (output: string) => Promise<boolean> | boolean;
}

/** A process that a test starts, kills, suspends and restarts. It has no supervisor. */
export interface Program {
  readonly pid: () => number;
  readonly running: () => boolean;
  /** Starts the process unless it is running, and waits until it is ready. */
  readonly start: (env?: Readonly<Record<string, string>>) => Promise<void>;
  readonly kill: () => Promise<void>;
  /** Sends SIGTERM and waits for the exit. */
  readonly stop: () => Promise<Exit>;
  readonly suspend: () => void;
  readonly resume: () => void;
  readonly log: () => Promise<string>;
}

export function createProgram(options: ProgramOptions): Program {
  let child: Child | undefined;
  const current = (): Child => {
    if (child === undefined) throw new Error(`${options.args.join(' ')} was never started`);
    return child;
  };
  return {
    pid: () => current().pid,
    running: () => child?.running() ?? false,
    start: async (env = {}) => {
      if (child?.running() === true) return;
      const [command = '', ...args] = [...options.command, ...options.args];
      const { logFile } = options;
      const begun = await startChild({ command, args, logFile, env: { ...options.env, ...env } });
      child = begun;
      await until(async () => {
        if (!begun.running()) throw new Error(`The process exited:\n${await begun.output()}`);
        return options.ready(await begun.output());
      });
    },
    kill: async () => {
      if (current().running()) process.kill(current().pid, 'SIGKILL');
      await current().exited;
    },
    stop: () => current().stop('SIGTERM', STOP_GRACE_MS),
    suspend: () => {
      process.kill(current().pid, 'SIGSTOP');
    },
    resume: () => {
      process.kill(current().pid, 'SIGCONT');
    },
    log: () => readFile(options.logFile, 'utf8'),
  };
}
