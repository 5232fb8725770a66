/** The files of recorded workflow histories. */
import { readdirSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import type { WorkflowHandle } from '@temporalio/client';
import { historyToJSON } from '@temporalio/common/proto-utils';

export interface StoredHistory {
  readonly events: Record<string, Record<string, unknown>>[];
}

/** Paths such as `dd6131c/confirmed.json`, for every release and every ending. No code replays those of `version-1`. */
export const historyFiles = (folder: URL): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.json') && !name.startsWith('version-1'))
    .sort();

export const loadHistory = async (file: URL): Promise<StoredHistory> =>
  JSON.parse(await readFile(file, 'utf8')) as StoredHistory;

/**
 * Opens a release's folder in `root`.
 *
 * @returns the function that waits for a workflow's result. It saves the history, unless a stored one of that name has
 * the same flags and the same sequence of events.
 * @throws Error if the folder exists, because a release is recorded only once.
 */
export async function createHistoryFolder(root: URL, release: string) {
  const stored = historyFiles(root);
  await mkdir(new URL(release, root));
  return async (name: string, handle: WorkflowHandle): Promise<void> => {
    await handle.result();
    const history = JSON.parse(historyToJSON(await handle.fetchHistory())) as StoredHistory;
    for (const file of stored.filter((one) => one.endsWith(`/${name}.json`))) {
      if (!isDeepStrictEqual(shapeOf(await loadHistory(new URL(file, root))), shapeOf(history)))
        continue;
      process.stdout.write(`${name}: the same as ${file}\n`);
      return;
    }
    const json = JSON.stringify(history, withoutMachine);
    await writeFile(new URL(`${release}/${name}.json`, root), `${json}\n`);
    process.stdout.write(`${name}: ${history.events.length} events\n`);
  };
}

/** Removes the details of the recording machine. Replay does not use them. */
function withoutMachine(name: string, value: unknown): unknown {
  if (name === 'stackTrace') return '';
  return name === 'identity' ? 'worker' : value;
}

/** The fields of an event that name its workflow, activity, marker or signal. */
const NAMES = ['workflowType', 'activityType', 'markerName', 'signalName'];

/** What tells two histories apart in a replay: the flags of the input and of the SDK, and the sequence of events. */
function shapeOf({ events }: StoredHistory): object {
  const attributes = events.map(
    (event) => Object.entries(event).find(([field]) => field.endsWith('Attributes'))?.[1] ?? {},
  );
  const { payloads: [start] = [] } = (attributes[0]?.['input'] ?? {}) as {
    payloads?: { data: string }[];
  };
  const input = (start === undefined ? {} : JSON.parse(atob(start.data))) as object;
  const sdkFlags = attributes.flatMap(({ sdkMetadata = {} }) =>
    Object.entries(sdkMetadata as Record<string, unknown>).flatMap(([field, flags]) =>
      Array.isArray(flags) ? flags.map((flag) => `${field} ${String(flag)}`) : [],
    ),
  );
  return {
    inputFlags: Object.fromEntries(
      Object.entries(input).filter(
        ([field, value]) => value === true || ['inputVersion', 'stepExecution'].includes(field),
      ),
    ),
    sdkFlags: new Set(sdkFlags),
    sequence: events.map(({ eventType }, n) => [
      eventType,
      ...NAMES.map((field) => attributes[n]?.[field]),
    ]),
  };
}
