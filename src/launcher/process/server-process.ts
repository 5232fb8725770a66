import { startChild } from './child.ts';
import type { Child } from './child.ts';
import { START_TIMEOUT_MS, waitForUrl } from './readiness.ts';

/** A process that never listened has nothing to drain. */
const STOP_GRACE_MS = 2_000;

/** What `node` runs. */
export interface Program {
  readonly script: string;
  readonly nodeOptions: readonly string[];
  readonly args?: readonly string[];
}

export interface AppCommand {
  readonly program: Program;
  readonly dataDir: string;
  readonly env: Readonly<Record<string, string>>;
  readonly logFile: string;
  /** The process's base URL, or undefined if it has none. */
  readonly url: string | undefined;
}

/**
 * Starts one of the app's processes and waits until it listens.
 *
 * @throws Error with the end of its log if it exits or does not respond. The process is then stopped.
 */
export async function startAppProcess(
  command: AppCommand,
  onChild: (child: Child) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { program, dataDir, url } = command;
  const child = await startChild({
    command: process.execPath,
    // The process ignores the last argument. `orphans.ts` uses it to recognize this data folder's processes.
    args: [
      ...program.nodeOptions,
      program.script,
      ...(program.args ?? []),
      `--data-dir=${dataDir}`,
    ],
    env: command.env,
    logFile: command.logFile,
  });
  try {
    await onChild(child);
    if (url !== undefined) await waitForUrl(child, `${url}/healthz`, START_TIMEOUT_MS, signal);
  } catch (error) {
    await child.stop('SIGTERM', STOP_GRACE_MS);
    throw error;
  }
}
