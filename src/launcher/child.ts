import { spawn } from 'node:child_process';
import { open } from 'node:fs/promises';
import { cutLog } from './data-folder.js';

export interface ChildCommand {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Standard output and error are appended here; a child thus outlives its launcher unharmed. */
  readonly logFile: string;
  readonly cwd?: string;
  readonly uid?: number;
  readonly gid?: number;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A process we started, in a process group of its own. */
export interface Child {
  readonly pid: number;
  readonly logFile: string;
  /** Resolves when it has ended, however. */
  readonly exited: Promise<Exit>;
  readonly running: () => boolean;
  /** What it has written since it was started, the last 64 kB of it. */
  readonly output: () => Promise<string>;
  /** Empties its log where that has grown large; an older one is kept. */
  readonly cutLog: (maxBytes?: number) => Promise<void>;
  /** Asks it to end and waits; after the grace it is killed. */
  readonly stop: (signal: NodeJS.Signals, graceMs: number) => Promise<Exit>;
}

/** 64 kB hold what a process says at its start and its last words; a log of weeks does not fit into a string. */
const MAX_OUTPUT_BYTES = 65_536;

async function endOf(path: string, begin: number): Promise<string> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const from = Math.max(begin, size - MAX_OUTPUT_BYTES);
    const { buffer, bytesRead } = await file.read({
      buffer: Buffer.alloc(MAX_OUTPUT_BYTES),
      position: from,
    });
    return buffer.toString('utf8', 0, bytesRead);
  } finally {
    await file.close();
  }
}

/**
 * Starts a process in a group of its own: a terminal's ctrl-c goes to the whole foreground group, and
 * only the launcher must hear it, which then stops the roles in their order.
 *
 * @throws Error where the program can't be run at all.
 */
export async function startChild(options: ChildCommand): Promise<Child> {
  const log = await open(options.logFile, 'a', 0o600);
  let { size: logBegin } = await log.stat();
  const child = spawn(options.command, options.args, {
    detached: true,
    env: options.env,
    stdio: ['ignore', log.fd, log.fd],
    ...(options.cwd !== undefined && { cwd: options.cwd }),
    ...(options.uid !== undefined && { uid: options.uid }),
    ...(options.gid !== undefined && { gid: options.gid }),
  });
  let ended: Exit | undefined;
  const exited = new Promise<Exit>((resolve) =>
    child.once('exit', (code, signal) => {
      ended = { code, signal };
      resolve(ended);
    }),
  );
  try {
    await new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve);
      child.once('error', reject);
    });
  } finally {
    await log.close();
  }
  const running = (): boolean => ended === undefined;
  return {
    // A process that was spawned has a pid.
    pid: child.pid ?? 0,
    logFile: options.logFile,
    exited,
    running,
    // Deleted under it, with the whole folder perhaps: no reason to leave the other roles alone.
    output: () => endOf(options.logFile, logBegin).catch(() => ''),
    cutLog: async (maxBytes) => {
      if (await cutLog(options.logFile, maxBytes)) logBegin = 0;
    },
    stop: async (signal, graceMs) => {
      if (running()) child.kill(signal);
      const timer = setTimeout(() => child.kill('SIGKILL'), graceMs);
      const exit = await exited;
      clearTimeout(timer);
      return exit;
    },
  };
}
