import { chmod, copyFile, readdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileOfPackage } from '../support/debian-package.ts';

/** The multi-threaded variant, which Node needs. */
const LIBRARY = 'libfaketimeMT.so.1';

/** A fake clock for a process. A test can set it while the process runs. */
export interface Clock {
  /** The environment to start the process with. */
  readonly env: Readonly<Record<string, string>>;
  /** @param offset in the format of `faketime`: `+25h`, `-90m`, `+0`. */
  readonly set: (offset: string) => Promise<void>;
}

/**
 * Creates a clock that starts at the real time.
 *
 * @param folder holds the clock's file. The process must have access to it.
 * @throws Error if libfaketime is missing and its Debian package is unavailable.
 */
export async function createClock(folder: string, name: string): Promise<Clock> {
  const library = join(folder, LIBRARY);
  // Copy the library, because the Postgres user can't read the test user's cache folder.
  await copyFile(await findLibrary(), library);
  await chmod(library, 0o755);
  const file = join(folder, `clock-${name}`);
  const set = async (offset: string): Promise<void> => {
    // Write and rename, so that the process never reads a partial offset.
    await writeFile(`${file}.new`, `${offset}\n`, { mode: 0o644 });
    await rename(`${file}.new`, file);
  };
  await set('+0');
  return {
    env: {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: file,
      FAKETIME_NO_CACHE: '1',
      // Timeouts use the monotonic clock, which a real clock change does not affect.
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    },
    set,
  };
}

const findLibrary = (): Promise<string> =>
  fileOfPackage('libfaketime', (root) => findBelow(join(root, 'usr/lib')));

/** Debian installs the library in a subfolder that is named after the architecture. */
async function findBelow(folder: string): Promise<string | undefined> {
  for (const architecture of await readdir(folder).catch(() => [])) {
    const found = join(folder, architecture, 'faketime', LIBRARY);
    if (
      await readdir(join(found, '..')).then(
        (names) => names.includes(LIBRARY),
        () => false,
      )
    ) {
      return found;
    }
  }
  return undefined;
}
