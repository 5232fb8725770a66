/** What `npm run dev` and `npm run test:watch` share. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { join } from 'node:path';
import { watch } from 'chokidar';
import { isScratchFile } from '../bin/checkout.js';
import { reasonOf } from '../src/util/reason-of.ts';

/** An editor or git writes several files within this time. */
const SETTLE_MS = 100;

/**
 * Calls `act` now, and again after each edit. Calls never overlap, and an edit during one leads to another.
 *
 * @param folders from the root of the checkout.
 * @param act gets a signal that the next edit aborts.
 */
export async function runOnEdits(
  folders: readonly string[],
  act: (edited: AbortSignal) => Promise<void>,
): Promise<never> {
  let edited = new AbortController();
  const paths = folders.map((folder) => join(import.meta.dirname, '..', folder));
  // Node's own recursive watch on Linux loses a file that an editor replaces.
  const watcher = watch(paths, { ignoreInitial: true, ignored: isScratchFile });
  watcher.on('all', () => edited.abort());
  await once(watcher, 'ready');
  watcher.on('error', (error) => {
    process.stderr.write(`Some edits may go unnoticed: ${reasonOf(error)}\n`);
  });
  for (;;) {
    await act(edited.signal);
    if (!edited.signal.aborted) await once(edited.signal, 'abort');
    await sleep(SETTLE_MS);
    edited = new AbortController();
  }
}

/** esbuild has printed its own errors already, with their lines. */
export const buildFailure = (error: unknown): string =>
  error instanceof Error && 'errors' in error
    ? 'The build failed.'
    : `${reasonOf(error)}\nThe build failed.`;
