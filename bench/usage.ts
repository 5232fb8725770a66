import { readdir, readFile, stat } from 'node:fs/promises';

/** What a system's processes have used since they were started, and the memory that they hold. Linux only. */
export interface Usage {
  readonly cpuMs: number;
  readonly memoryMb: number;
  /** The part of `memoryMb` that Node processes hold. */
  readonly nodeMemoryMb: number;
}

/** The unit of /proc/<pid>/stat, which is the same on every Linux that Node supports. */
const TICK_MS = 10;

/**
 * Sums over whole process trees. The CPU time of reaped children counts toward their parents.
 *
 * @param roots the PIDs of a system's root processes.
 */
export async function usageOf(roots: readonly number[]): Promise<Usage> {
  const stats = await allStats();
  const tree = new Set(roots);
  for (let grown = true; grown;) {
    grown = false;
    for (const { pid, parent } of stats) {
      if (tree.has(parent) && !tree.has(pid)) {
        tree.add(pid);
        grown = true;
      }
    }
  }
  const members = stats.filter(({ pid }) => tree.has(pid));
  // PSS splits shared pages between their processes. Postgres shares most of its pages.
  const memory = await Promise.all(
    members.map(async ({ pid }) => ({
      kb: Number(/^Pss:\s+(\d+) kB/m.exec(await text(pid, 'smaps_rollup'))?.[1] ?? 0),
      isNode: /^node\0|\/node\0/.test(await text(pid, 'cmdline')),
    })),
  );
  const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);
  return {
    cpuMs: sum(members.map(({ ticks }) => ticks)) * TICK_MS,
    memoryMb: sum(memory.map(({ kb }) => kb)) / 1_024,
    nodeMemoryMb: sum(memory.filter(({ isNode }) => isNode).map(({ kb }) => kb)) / 1_024,
  };
}

interface Stat {
  readonly pid: number;
  readonly parent: number;
  readonly ticks: number;
}

async function allStats(): Promise<readonly Stat[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const stats = await Promise.all(
    pids.map(async (pid) => {
      const stat = await text(pid, 'stat');
      // The name in parentheses can contain anything. After it come the state, the parent and, from
      // the 12th field, the CPU times.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      const ticks = fields.slice(11, 15).reduce((all, field) => all + Number(field), 0);
      return { pid, parent: Number(fields[1]), ticks };
    }),
  );
  return stats.filter(({ ticks }) => !Number.isNaN(ticks));
}

/** Returns an empty string if the process has exited or belongs to another user. */
const text = (pid: number, file: string): Promise<string> =>
  readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '');

/** The unit of /proc/diskstats, regardless of the disk's sector size. */
const SECTOR_BYTES = 512;

/**
 * Returns the bytes that all processes have written to a folder's disk, so the system under test
 * should be its only user. The kernel's per-process count is unusable, because one byte in a large
 * folio counts as the whole folio.
 *
 * @returns undefined if the kernel does not count the folder's disk.
 */
export async function writtenBytes(folder: string): Promise<number | undefined> {
  const { dev } = await stat(folder);
  // Decodes the device number like glibc's major() and minor(), for common device numbers.
  const [major, minor] = [Math.floor(dev / 256) % 4_096, dev % 256];
  const line = (await readFile('/proc/diskstats', 'utf8'))
    .split('\n')
    .map((row) => row.trim().split(/\s+/))
    .find((fields) => Number(fields[0]) === major && Number(fields[1]) === minor);
  return line === undefined ? undefined : Number(line[9]) * SECTOR_BYTES;
}
