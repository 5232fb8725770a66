/** The size limit of env files, secret files and certificates. A wrong path, such as /dev/zero, must not fill the memory. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';

/** About four times a bundle of all public root certificates. */
const MAX_BYTES = 1024 * 1024;

export const TOO_LARGE = 'is larger than 1 MiB, the limit for env and secret files';

/** Reads a file, a device or a pipe. @returns undefined as soon as it passes the limit. */
export function readSmallFile(path: string): Buffer | undefined {
  const buffer = Buffer.allocUnsafe(MAX_BYTES + 1);
  const descriptor = openSync(path, 'r');
  try {
    let length = 0;
    while (length <= MAX_BYTES) {
      const count = readSync(descriptor, buffer, length, buffer.length - length, null);
      if (count === 0) return Buffer.from(buffer.subarray(0, length));
      length += count;
    }
    return undefined;
  } finally {
    closeSync(descriptor);
  }
}

/** Checks a file that a library will read. A pipe passes, because the check would drain it. */
export function isTooLarge(path: string): boolean {
  try {
    const stats = statSync(path);
    return stats.isCharacterDevice() ? readSmallFile(path) === undefined : stats.size > MAX_BYTES;
  } catch {
    // The library reports a file that it cannot open.
    return false;
  }
}
