/**
 * Standard output for a log: it drops lines rather than block or crash the process. pino's own destination is not used,
 * because its last flush at the exit blocks on a full pipe, and retries a closed pipe or a full disk forever.
 */
import { fstatSync, writeSync } from 'node:fs';
import type { BigIntStats } from 'node:fs';
import type { DestinationStream } from 'pino';

const STDOUT = 1;

/** The buffer for a slow reader of a pipe, in characters. Lines beyond it are dropped. */
const MAX_WAITING = 1_000_000;

/** How long an exit waits for a slow reader to take the last lines. */
const FLUSH_TIMEOUT_MS = 1_000;

/** Without `bigint`, the stats of a pipe stay in a buffer that Node 26.2's `realpathSync` reads. It then skips pnpm's links. */
export const outputStats = (): BigIntStats => fstatSync(STDOUT, { bigint: true });

export function standardOutput(): DestinationStream {
  const kind = outputStats();
  return kind.isFIFO() || kind.isSocket() ? toPipe() : toFile();
}

/** Node writes to a pipe at once if it has room, and otherwise queues the line. */
function toPipe(): DestinationStream {
  const { stdout } = process;
  const { _handle: pipe } = stdout as { _handle?: { setBlocking(isBlocking: boolean): void } };
  stdout.on('error', () => undefined);
  return {
    write: (line) => {
      // Processes that share a pipe share its mode, and Node makes it blocking when one exits. It has no public way back.
      pipe?.setBlocking(false);
      if (stdout.writableLength < MAX_WAITING) stdout.write(line);
    },
  };
}

/** Returns a stream that writes to a file or a terminal. */
function toFile(): DestinationStream {
  let isTorn = false;
  return {
    write: (line) => {
      try {
        const text = Buffer.from(isTorn ? `\n${line}` : line);
        isTorn = writeSync(STDOUT, text) < text.length;
      } catch {
        isTorn = true;
      }
    },
  };
}

/** Ends the process once the queued lines are written, or after a second. */
export function exitAfterOutput(exitCode: number): void {
  const exit = (): never => process.exit(exitCode);
  if (process.stdout.writableLength === 0) exit();
  setTimeout(exit, FLUSH_TIMEOUT_MS);
  process.stdout.write('', exit);
}
