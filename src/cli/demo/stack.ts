import { chmod, mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Environment } from '../../platform/config.js';
import { findSurroundings, isSet } from '../deployment.js';
import type { Surroundings } from '../deployment.js';
import { launch } from '../../launcher/launcher.js';
import { freeStackPorts } from '../../launcher/ports.js';
import { programOf } from '../../launcher/programs.js';
import { readStack } from '../../launcher/stack-file.js';
import type { RoleName } from '../../launcher/stack-file.js';
import { demoSettings, mayMoveMoney } from './settings.js';

/** 60 s for what the story waits for: each takes some seconds. */
const PATIENCE_MS = 60_000;

const LOOK_INTERVAL_MS = 50;

/** A whole stack for the demo, on free ports and a folder of its own unless the environment names them. */
export interface Stage {
  readonly surroundings: Surroundings;
  /** Kills a role outright. @returns its pid. */
  readonly kill: (role: RoleName) => Promise<number>;
  /** Stops all that was started. @returns the launcher's exit code. */
  readonly close: () => Promise<number>;
}

export interface StageOptions {
  readonly env: Environment;
  readonly say: (line: string) => void;
  /** Comes with ctrl-c. */
  readonly interrupted: AbortSignal;
}

/** Starts the stack as `npm start` does. @throws Error where it can't be started; nothing is left then. */
export async function openStage({ env: given, say, interrupted }: StageOptions): Promise<Stage> {
  if (mayMoveMoney(given)) {
    say(
      'The demo uses its own servers and the demo payment service, not those of your environment.',
    );
  }
  const { env, folder } = await environmentOf(given);
  const stopping = new AbortController();
  const signal = AbortSignal.any([stopping.signal, interrupted]);
  let isReady = false;
  let tellReady: () => void = () => undefined;
  const ready = new Promise<void>((resolve) => (tellReady = resolve));
  const launched = launch({
    env,
    programOf,
    // The launcher's greeting is for who stays; of what comes before it only what may take long.
    say: (line) => {
      isReady ||= line === 'Order Saga runs.';
      if (isReady) tellReady();
      if (isReady ? !/^( |Order Saga|Place an|Ctrl-c|$)/.test(line) : line !== '') say(line);
    },
    signal,
  });
  const close = async (): Promise<number> => {
    stopping.abort();
    const exitCode = await launched;
    if (folder !== undefined) await rm(folder, { recursive: true, force: true });
    return exitCode;
  };
  try {
    // The launcher has limits of its own, and a first start may have to download a server.
    const failed = launched.then(() => {
      throw new Error('The stack could not be started.');
    });
    await Promise.race([ready, failed]);
    // Its own file says where all is, whichever of it the shell names.
    const own = { ...env, DATABASE_URL: undefined, TEMPORAL_ADDRESS: undefined };
    const surroundings = await findSurroundings(own);
    return {
      surroundings,
      kill: async (role) => {
        const stack = await readStack(surroundings.stackFolder ?? '');
        const pid = stack?.roles[role]?.pid;
        if (pid === undefined) throw new Error(`${role} has no process.`);
        process.kill(pid, 'SIGKILL');
        return pid;
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function environmentOf(
  given: Environment,
): Promise<{ readonly env: Environment; readonly folder: string | undefined }> {
  const env = demoSettings(given);
  for (const [name, port] of Object.entries(await freeStackPorts()))
    if (!isSet(env, name)) env[name] = port;
  if (isSet(env, 'DATA_DIR')) return { env, folder: undefined };
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'order-saga-demo-')));
  // Where root runs it, Postgres runs as another user and must get through.
  await chmod(folder, 0o711);
  return { env: { ...env, DATA_DIR: resolve(folder, 'data') }, folder };
}

/** Waits for a condition. @throws Error that names it where a minute is not enough. */
export async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + PATIENCE_MS;
  while (!(await holds())) {
    if (Date.now() > deadline) throw new Error(`Timed out waiting until ${what}.`);
    await sleep(LOOK_INTERVAL_MS);
  }
}
