import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { keepDoing } from '../util/keep-doing.ts';

const PACE = { intervalMs: 1_000, retryMs: 1_000 };

/** Passes on a log's new lines each second, from its current end until the signal aborts. The file need not exist yet. */
export async function followLog(
  logFile: string,
  onLines: (lines: readonly string[]) => void,
  signal: AbortSignal,
): Promise<void> {
  let { size: offset } = await stat(logFile).catch(() => ({ size: 0 }));

  async function readOn(): Promise<void> {
    const isRotated = (await stat(logFile)).size < offset;
    if (isRotated) offset = 0;
    const added = await buffer(createReadStream(logFile, { start: offset }));
    const complete = added.subarray(0, added.lastIndexOf('\n') + 1);
    offset += complete.length;
    onLines(complete.toString().split('\n'));
  }

  // A log that cannot be read must not disturb the stack.
  void keepDoing(readOn, PACE, () => undefined, signal);
}
