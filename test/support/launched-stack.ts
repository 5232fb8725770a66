import { spawn } from 'node:child_process';
import type { SpawnOptionsWithoutStdio } from 'node:child_process';
import { chmod, mkdtemp, readFile, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freeStackPorts } from '../../src/launcher/ports.js';
import { folderElsewhere } from '../../src/launcher/postgres-place.js';
import { startOf } from '../../src/launcher/process-identity.js';
import type { Stack } from '../../src/launcher/stack-file.js';
import { temporalCli } from './temporal.js';
import { until } from './until.js';

export interface Launcher {
  readonly pid: number;
  readonly output: () => string;
  /** Waits for a line. */
  readonly says: (text: string) => Promise<void>;
  readonly exitCode: Promise<number | null>;
}

export interface LauncherOptions {
  readonly uid?: number;
  readonly gid?: number;
}

/** Starts the launcher with fake app processes, in a process group of its own, as a terminal would. */
export function launchStack(
  env: Readonly<Record<string, string>>,
  options: LauncherOptions = {},
): Launcher {
  const script = fileURLToPath(new URL('./fake-stack.ts', import.meta.url));
  const cwd = fileURLToPath(new URL('../..', import.meta.url));
  return launchProgram(process.execPath, ['--import=tsx', script], { cwd, env, ...options });
}

/** Starts any program in the same way, and collects its output. */
export function launchProgram(
  program: string,
  args: readonly string[],
  options: SpawnOptionsWithoutStdio,
): Launcher {
  const child = spawn(program, args, {
    ...options,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  }
  const exitCode = new Promise<number | null>((resolve) => child.once('close', resolve));
  let ended = false;
  void exitCode.then(() => (ended = true));
  return {
    pid: child.pid!,
    output: () => output,
    exitCode,
    says: (text) =>
      until(() => {
        if (!output.includes(text) && ended) throw new Error(`the launcher ended:\n${output}`);
        return output.includes(text);
      }).catch((error: unknown) => {
        throw new Error(`"${text}" was not said: ${String(error)}\n${output}`);
      }),
  };
}

/** An environment of free ports and a data folder that does not exist yet. */
export async function stackEnvironment(): Promise<Record<string, string> & { DATA_DIR: string }> {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'order-saga-stack-')));
  // Under root, Postgres runs as another user, who must be able to enter.
  await chmod(folder, 0o711);
  const { path } = await temporalCli();
  return {
    ...(await freeStackPorts()),
    PATH: process.env['PATH'] ?? '',
    HOME: folder,
    TEMPORAL_CLI_PATH: path,
    DATA_DIR: join(folder, 'data'),
  };
}

/** What `stackEnvironment` made for this data folder. */
export function folderOf(env: { readonly DATA_DIR: string }): string {
  return dirname(env.DATA_DIR);
}

/** Removes the stack's folders, including a Postgres cluster outside the data folder. */
export async function removeFolders(env: { readonly DATA_DIR: string }): Promise<void> {
  for (const folder of [folderOf(env), folderElsewhere(env.DATA_DIR)]) {
    await rm(folder, { recursive: true, force: true });
  }
}

export async function stackOf(dataDir: string): Promise<Stack> {
  return JSON.parse(await readFile(join(dataDir, 'stack.json'), 'utf8')) as Stack;
}

export function pidsOf(stack: Stack): readonly number[] {
  return Object.values(stack.roles).map(({ pid }) => pid);
}

export async function living(pids: readonly number[]): Promise<readonly number[]> {
  const starts = await Promise.all(pids.map(startOf));
  return pids.filter((_pid, index) => starts[index] !== undefined);
}
