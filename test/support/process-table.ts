import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

export interface RunningProcess {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

/** All processes but zombies. On Linux it needs no `ps`, which a slim image lacks. */
export function processTable(): RunningProcess[] {
  const lines =
    process.platform === 'linux'
      ? readdirSync('/proc')
          .filter((name) => /^\d+$/.test(name))
          .map(lineOf)
      : execFileSync('ps', ['-Aww', '-o', 'pid=,ppid=,state=,command='], {
          encoding: 'utf8',
        }).split('\n');
  return lines.flatMap((line) => {
    const [, pid, parent, command = ''] = /^\s*(\d+)\s+(\d+)\s+[^Z\s]\S*\s+(.*)/s.exec(line) ?? [];
    return pid === undefined || command.startsWith('ps -Aww')
      ? []
      : [{ pid: Number(pid), parent: Number(parent), command }];
  });
}

function lineOf(pid: string): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const [state, parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return [pid, parent, state, ...readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')].join(
      ' ',
    );
  } catch {
    // It has ended meanwhile.
    return '';
  }
}

export const descendantsOf = (pid: number, table: readonly RunningProcess[]): RunningProcess[] =>
  table
    .filter(({ parent }) => parent === pid)
    .flatMap((child) => [child, ...descendantsOf(child.pid, table)]);

/** The nearest first. */
export function ancestorsOf(pid: number, table: readonly RunningProcess[]): RunningProcess[] {
  const own = table.find((one) => one.pid === pid);
  const parent = table.find((one) => one.pid === own?.parent && one.pid !== pid);
  return parent === undefined ? [] : [parent, ...ancestorsOf(parent.pid, table)];
}
