/** Shared by the benchmark programs: timestamped output, and a clean shutdown on a signal. */
const begun = performance.now();

export function say(line: string): void {
  const seconds = ((performance.now() - begun) / 1_000).toFixed(0).padStart(4);
  process.stdout.write(`[${seconds} s] ${line}\n`);
}

const stopping = new AbortController();

/**
 * Aborted by SIGINT and SIGTERM. Work in flight is abandoned, and all started processes are
 * stopped.
 */
export const { signal } = stopping;

for (const name of ['SIGINT', 'SIGTERM'] as const) {
  process.on(name, () => {
    if (!signal.aborted) say(`${name}: stopping …`);
    stopping.abort(new Error(`Stopped by ${name}.`));
  });
}
