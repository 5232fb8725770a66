import { rename, writeFile } from 'node:fs/promises';

/** Writes a line that only its owner can read. The rename keeps a full disk or a kill from leaving a partial file. */
export async function writeSecret(path: string, secret: string): Promise<void> {
  await writeFile(`${path}.new`, `${secret}\n`, { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
}
