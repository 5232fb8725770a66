import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { temporalDatabase } from '../data-folder.ts';
import { readStack, removeStack, PROCESSES } from '../stack-file.ts';
import type { ProcessName, Stack } from '../stack-file.ts';
import { hasArguments, startTimeOf } from './identity.ts';

/** How long an orphan may drain before it is killed. */
const GRACE_MS = 20_000;

const POLL_INTERVAL_MS = 50;

/** The arguments that identify a process as part of this data folder's stack. Keep them, because another build may have left the process. */
function markerOf(name: ProcessName, dataDir: string, postgresFolder: string): readonly string[] {
  if (name === 'temporal') return ['--db-filename', temporalDatabase(dataDir)];
  if (name === 'postgres') return ['-D', join(postgresFolder, 'data')];
  return [`--data-dir=${dataDir}`];
}

/**
 * Stops the processes that a killed launcher left running. It checks the arguments of each process in `stack.json`,
 * because the system may have reused the pid.
 */
export async function stopOrphans(dataDir: string, say: (line: string) => void): Promise<void> {
  const stack = await readStack(dataDir);
  if (stack === undefined) return;
  for (const name of PROCESSES) await stopOrphan(stack, name, say);
  await removeStack(dataDir);
}

async function stopOrphan(
  stack: Stack,
  name: ProcessName,
  say: (line: string) => void,
): Promise<void> {
  const pid = stack.roles[name]?.pid;
  if (pid === undefined) return;
  const marker = markerOf(name, stack.dataDir, stack.postgresFolder ?? '');
  const started = await startTimeOf(pid);
  if (started === undefined || !(await hasArguments(pid, marker))) return;
  say(`Stopping ${name} (pid ${pid}), left over by a launcher that was killed.`);
  // SIGINT is Postgres' fast shutdown; its SIGTERM waits for every client to leave.
  kill(pid, name === 'postgres' ? 'SIGINT' : 'SIGTERM');
  const deadline = Date.now() + GRACE_MS;
  // Watch the start time, because a process loses its arguments shortly before it exits.
  while ((await startTimeOf(pid)) === started) {
    if (Date.now() > deadline) kill(pid, 'SIGKILL');
    await sleep(POLL_INTERVAL_MS);
  }
}

function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}
