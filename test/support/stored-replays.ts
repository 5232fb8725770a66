import assert from 'node:assert/strict';
import type { WorkflowBundleOption } from '@temporalio/worker';
import { loadHistory } from './history-files.ts';
import { replayAll } from './replay.ts';

/** Declares one test for each history file. */
export function itReplays(
  folder: URL,
  files: readonly string[],
  bundle: () => Promise<WorkflowBundleOption>,
): void {
  let results: Awaited<ReturnType<typeof replayAll>>;

  before(async function () {
    this.timeout(180_000); // builds on a fresh machine
    const histories = files.map(
      async (file) => [file, await loadHistory(new URL(file, folder))] as const,
    );
    results = await replayAll(await bundle(), Object.fromEntries(await Promise.all(histories)));
  });

  for (const file of files) {
    it(`replays ${file}`, () => {
      assert.ok(results.has(file), 'it was replayed');
      assert.ifError(results.get(file));
    });
  }
}
