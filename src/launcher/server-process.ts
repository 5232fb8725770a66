import { startChild } from './child.js';
import type { Child } from './child.js';
import { START_TIMEOUT_MS, waitForUrl } from './readiness.js';

/** A process that never listened has nothing to drain. */
const STOP_GRACE_MS = 2_000;

/** A program of ours: what `node` is to run. */
export interface Program {
  readonly script: string;
  readonly nodeOptions: readonly string[];
  readonly args?: readonly string[];
}

export interface ServerRole {
  readonly program: Program;
  readonly dataDir: string;
  readonly env: Readonly<Record<string, string>>;
  readonly logFile: string;
  /** Its address; undefined where it has none. */
  readonly url: string | undefined;
}

/**
 * Starts a role as a process of its own and waits until it listens.
 *
 * @throws Error with the role's last words when it ends or stays silent; nothing is left running then.
 */
export async function startRole(
  role: ServerRole,
  onChild: (child: Child) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { program, dataDir, url } = role;
  const child = await startChild({
    command: process.execPath,
    // The role doesn't read the last argument: by it the process is known as one of this data folder.
    args: [
      ...program.nodeOptions,
      program.script,
      ...(program.args ?? []),
      `--data-dir=${dataDir}`,
    ],
    env: role.env,
    logFile: role.logFile,
  });
  try {
    await onChild(child);
    if (url !== undefined) await waitForUrl(child, `${url}/healthz`, START_TIMEOUT_MS, signal);
  } catch (error) {
    await child.stop('SIGTERM', STOP_GRACE_MS);
    throw error;
  }
}
