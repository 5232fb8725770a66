import { readFile } from 'node:fs/promises';
import { execute } from './exec.ts';

/**
 * A process's start time, in the system's own unit. Pids are reused, but a pid and a start time identify one process.
 * Undefined if the process does not exist or is a zombie.
 */
export async function startTimeOf(pid: number): Promise<string | undefined> {
  if (process.platform === 'linux') {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => undefined);
    // The name may contain spaces and brackets, so count the fields after it. In proc(5), state is 3 and starttime 22.
    const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields === undefined || fields[0] === 'Z' ? undefined : fields[19];
  }
  return ps(pid, 'lstart=', { ...process.env, TZ: 'UTC', LC_ALL: 'C' });
}

/** Whether the process was started with these consecutive arguments. False for a zombie. */
export async function hasArguments(pid: number, marker: readonly string[]): Promise<boolean> {
  if (process.platform === 'linux') {
    const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
    return `\0${line}`.includes(`\0${marker.join('\0')}\0`);
  }
  return `${(await ps(pid, 'command=')) ?? ''} `.includes(` ${marker.join(' ')} `);
}

async function ps(
  pid: number,
  format: string,
  env: NodeJS.ProcessEnv = process.env,
): Promise<string | undefined> {
  try {
    const { stdout } = await execute('ps', ['-ww', '-o', format, '-p', String(pid)], { env });
    return stdout.trim() === '' ? undefined : stdout.trim();
  } catch {
    return undefined;
  }
}
