import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

let building: Promise<unknown> | undefined;

/** Builds the product, once per process. */
export async function built(): Promise<void> {
  building ??= promisify(execFile)('npm', ['run', '--silent', 'build'], { cwd: ROOT });
  await building;
}
