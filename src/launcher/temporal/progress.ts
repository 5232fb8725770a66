import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** Often enough to show progress, and rarely enough for a CI log. */
const PROGRESS_INTERVAL_MS = 2_000;

/** Runs a download into a folder, and reports its size as it grows. */
export async function withProgress<T>(
  label: string,
  folder: string,
  say: (line: string) => void,
  work: () => Promise<T>,
): Promise<T> {
  const started = Date.now();
  const before = await sizeOf(folder);
  say(`${label}: downloading …`);
  const timer = setInterval(() => {
    void sizeOf(folder).then((size) => {
      const megabytes = Math.max(0, size - before) / 1e6;
      say(`${label}: ${megabytes.toFixed(0)} MB after ${seconds(started)} s …`);
    });
  }, PROGRESS_INTERVAL_MS);
  try {
    const result = await work();
    say(`${label}: done in ${seconds(started)} s.`);
    return result;
  } catch (error) {
    say(`${label}: failed.`);
    throw error;
  } finally {
    clearInterval(timer);
  }
}

function seconds(since: number): string {
  return ((Date.now() - since) / 1_000).toFixed(1);
}

/** The total size of the files in a folder. A file that disappears meanwhile counts as 0. */
async function sizeOf(folder: string): Promise<number> {
  const entries = await readdir(folder, { recursive: true }).catch(() => []);
  const sizes = await Promise.all(
    entries.map((entry) =>
      stat(join(folder, entry)).then(
        (found) => (found.isFile() ? found.size : 0),
        () => 0,
      ),
    ),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}
