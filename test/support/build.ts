import { fileURLToPath } from 'node:url';
import { execute } from './process.js';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

export const MOCHA = 'node_modules/mocha/bin/mocha.js';

let building: Promise<unknown> | undefined;

/** Builds the product once per process, unless the runner has built this checkout already. */
export async function built(): Promise<void> {
  if (process.env['TESTS_BUILT'] === ROOT) return;
  building ??= execute('npm', ['run', '--silent', 'build'], { cwd: ROOT });
  await building;
}
