import { text } from 'node:stream/consumers';
import { join } from 'node:path';
import { execute } from './process.ts';

export const ROOT = join(import.meta.dirname, '../..');

export const MOCHA = 'node_modules/mocha/bin/mocha.js';

/**
 * `test:watch` builds all but the traced bundle while the tests load, and then closes their input. Undefined in any other
 * run, also in one that a test starts.
 */
export const watchedBuild = process.env['TESTS_WATCHED'] ? text(process.stdin) : undefined;
delete process.env['TESTS_WATCHED'];

let building: Promise<unknown> | undefined;

/** Builds the product once per process, unless the runner has built this checkout already. */
export async function built(): Promise<void> {
  if (process.env['TESTS_BUILT'] === ROOT) return;
  building ??= execute('npm', ['run', '--silent', 'build'], { cwd: ROOT });
  await building;
}
