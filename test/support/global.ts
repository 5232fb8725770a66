import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import type { Context, Runner } from 'mocha';
import { cleanUpAtExit } from './cleanup.ts';
import { stopRigs } from '../faults/rig.ts';
import { watchedBuild } from './build.ts';
import { loadApiStart } from './orders.ts';
import { noteTest } from './ran-tests.ts';
import { stopPostgres } from './postgres.ts';
import { SEED } from './seed.ts';
import { failRunning, noteRunner } from './runner.ts';
import { stopStack } from './stack.ts';
import { stopTemporal } from './temporal.ts';

cleanUpAtExit('tests');
fc.configureGlobal({ seed: SEED });

export async function mochaGlobalSetup(this: Runner): Promise<void> {
  noteRunner(this);
  failOnUnhandledRejections();
  await Promise.all([loadApiStart(), watchedBuild]);
}

/** Mocha ignores an unhandled rejection, which in production ends the process. */
function failOnUnhandledRejections(): void {
  // Mocha emits each one a second time.
  const seen = new WeakSet<Promise<unknown>>();
  process.on('unhandledRejection', (reason, promise) => {
    if (seen.has(promise)) return;
    seen.add(promise);
    failRunning(
      new Error(`An unhandled rejection, of this test or an earlier one: ${inspect(reason)}`),
    );
  });
}

/** Runs once after the last test file. The servers are started by the first test that asks for one. */
export async function mochaGlobalTeardown(): Promise<void> {
  // Mocha now rethrows an uncaught error, and Node would then exit without the cleanup.
  process.prependListener('uncaughtException', (error) => {
    process.stderr.write(`An error after the last test: ${inspect(error)}\n`);
    process.exit(1);
  });
  await Promise.all([stopStack(), stopRigs(), stopPostgres(), stopTemporal()]);
  // Node reports an unhandled rejection only after this tick, and Mocha would exit within it.
  await setImmediate();
}

/** If TESTS_RAN_FILE is set, each test is recorded in that file, for `npm test -- named`. */
export const mochaHooks = {
  afterEach(this: Context): void {
    const report = process.env['TESTS_RAN_FILE'];
    if (report !== undefined && this.currentTest !== undefined) noteTest(report, this.currentTest);
  },
};
