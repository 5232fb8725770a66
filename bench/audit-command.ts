import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';

/** Runs the built `order-saga audit`, and prints its time and its peak memory. */
export async function measureAudit(
  what: string,
  env: Readonly<Record<string, string>>,
  args: readonly string[],
): Promise<void> {
  const begun = performance.now();
  const child = spawn(process.execPath, ['dist/cli/main.js', 'audit', ...args], {
    env,
    stdio: 'inherit',
  });
  let peakKb = 0;
  const sample = async (): Promise<void> => {
    const status = await readFile(`/proc/${child.pid ?? 0}/status`, 'utf8').catch(() => '');
    peakKb = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? peakKb);
  };
  const sampling = setInterval(() => void sample(), 200);
  await once(child, 'exit');
  clearInterval(sampling);
  const seconds = ((performance.now() - begun) / 1_000).toFixed(1);
  process.stdout.write(
    `${what}: ${seconds} s, ${Math.round(peakKb / 1_024)} MiB at most, exit code ${String(child.exitCode)}\n`,
  );
}

/** The numbers of orders that the command line gives. */
export function orderCounts(usual: readonly number[]): readonly number[] {
  const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : usual;
  if (!counts.every((count) => Number.isInteger(count) && count > 0))
    throw new Error('Each argument must be a number of orders.');
  return counts;
}
