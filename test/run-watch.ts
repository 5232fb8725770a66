/**
 * `npm run test:watch -- FILE [mocha options]`: runs the files after each edit. Each run has a new process, because
 * `mocha --watch` would keep the old build and the old modules.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { buildProduct } from '../scripts/build-product.js';
import { buildFailure, runOnEdits } from '../scripts/watch.js';
import { MOCHA, ROOT } from './support/build.js';
import { cleanUpAtExit } from './support/cleanup.js';

const say = (line: string): void => void process.stdout.write(`${line}\n`);

const args = process.argv.slice(2);
if (args.length === 0) {
  say('Name the test files, as in: npm run test:watch -- test/workflows/place-order.test.ts');
  process.exit(2);
}
cleanUpAtExit('runner');

await runOnEdits(['src', 'test', 'migrations', 'examples'], async (edited) => {
  say('Building …');
  try {
    await buildProduct();
  } catch (error) {
    say(`${buildFailure(error)} Waiting for an edit.`);
    return;
  }
  if (edited.aborted) return;
  const env = { ...process.env, TESTS_BUILT: ROOT };
  const mocha = spawn(process.execPath, [MOCHA, ...args], { env, stdio: 'inherit' });
  edited.addEventListener('abort', () => mocha.kill('SIGINT'));
  await once(mocha, 'exit');
  if (!mocha.killed) say('Waiting for an edit.');
});
