/** The files of recorded workflow histories. */
import { readdirSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import type { WorkflowHandle } from '@temporalio/client';
import { historyToJSON } from '@temporalio/common/proto-utils';

export interface StoredHistory {
  readonly events: Record<string, Record<string, unknown>>[];
}

/** Paths such as `0.1.0/confirmed.json`, for every release and every ending. */
export const historyFiles = (folder: URL): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.json'))
    .sort();

export const loadHistory = async (file: URL): Promise<StoredHistory> =>
  JSON.parse(await readFile(file, 'utf8')) as StoredHistory;

/**
 * @returns the function that waits for a workflow's result and saves its history.
 * @throws Error if the folder exists, because a release is recorded only once.
 */
export async function createHistoryFolder(folder: URL) {
  await mkdir(folder);
  return async (name: string, handle: WorkflowHandle): Promise<void> => {
    await handle.result();
    const history = await handle.fetchHistory();
    const json = JSON.stringify(JSON.parse(historyToJSON(history)), withoutMachine, 2);
    await writeFile(new URL(`${name}.json`, folder), `${json}\n`);
    process.stdout.write(`${name}: ${history.events?.length ?? 0} events\n`);
  };
}

/** Removes the details of the recording machine. Replay does not use them. */
function withoutMachine(name: string, value: unknown): unknown {
  if (name === 'stackTrace') return '';
  return name === 'identity' ? 'worker' : value;
}
