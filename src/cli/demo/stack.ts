import { chmod, mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { programOf } from '../../launcher/entry-points.ts';
import { launch } from '../../launcher/launcher.ts';
import { freeStackPorts } from '../../launcher/ports.ts';
import { readStack } from '../../launcher/stack-file.ts';
import type { ProcessName } from '../../launcher/stack-file.ts';
import type { Environment } from '../../platform/config/config.ts';
import { findDeployment, isSet } from '../deployment.ts';
import type { Deployment } from '../deployment.ts';
import { demoSettings, mayMoveMoney } from './settings.ts';

/** Each wait of a scenario normally takes a few seconds. */
const WAIT_TIMEOUT_MS = 60_000;

const POLL_INTERVAL_MS = 50;

/** The demo's stack. It uses free ports and a temporary folder, unless the environment names them. */
export interface DemoStack {
  readonly deployment: Deployment;
  /** Kills a process with SIGKILL. @returns its pid. */
  readonly kill: (role: ProcessName) => Promise<number>;
  /** Stops the stack and removes its temporary folder. @returns the launcher's exit code. */
  readonly close: () => Promise<number>;
}

export interface DemoStackOptions {
  readonly env: Environment;
  readonly say: (line: string) => void;
  /** This signal is aborted by ctrl-c. */
  readonly interrupted: AbortSignal;
}

/** Starts the stack as `npm start` does. @throws Error if that fails, after cleaning up. */
export async function startDemoStack({
  env: given,
  say,
  interrupted,
}: DemoStackOptions): Promise<DemoStack> {
  if (mayMoveMoney(given)) {
    say(
      'The demo uses its own servers and the demo payment service, not those of your environment.',
    );
  }
  const { env, folder } = await environmentOf(given);
  const stopping = new AbortController();
  const signal = AbortSignal.any([stopping.signal, interrupted]);
  let isReady = false;
  const { promise: ready, resolve: markReady }: PromiseWithResolvers<void> =
    Promise.withResolvers();
  const launched = launch({
    env,
    programOf,
    // Shows the launcher's progress, but hides its greeting.
    say: (line) => {
      isReady ||= line === 'Order Saga runs.';
      if (isReady) markReady();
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
    // No timeout here: the launcher has its own, and a first start may have to download a server.
    const failed = launched.then(() => {
      throw new Error('The stack could not be started.');
    });
    await Promise.race([ready, failed]);
    // With these unset, the addresses come from stack.json, even if the shell names some of the servers.
    const own = { ...env, DATABASE_URL: undefined, TEMPORAL_ADDRESS: undefined };
    const deployment = await findDeployment(own);
    return {
      deployment,
      kill: async (role) => {
        const running = await readStack(deployment.stackFolder ?? '');
        const pid = running?.roles[role]?.pid;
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
  // Under root, Postgres runs as another user, who must be able to enter the folder.
  await chmod(folder, 0o711);
  return { env: { ...env, DATA_DIR: resolve(folder, 'data') }, folder };
}

/** @throws Error that names the condition if it is not met in time. */
export async function until(what: string, isMet: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + WAIT_TIMEOUT_MS;
  while (!(await isMet())) {
    if (Date.now() > deadline) throw new Error(`Timed out waiting until ${what}.`);
    await sleep(POLL_INTERVAL_MS);
  }
}
