/**
 * `npm run test:watch -- FILE [mocha options]`: runs the files after each edit. Each run has a new process, because
 * `mocha --watch` would keep the old build and the old modules.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cleanUpAtExit } from './support/cleanup.ts';
import { buildProduct } from '../scripts/build-product.ts';
import { buildFailure, runOnEdits } from '../scripts/watch.ts';
import { MOCHA } from './support/build.ts';

const say = (line: string): void => void process.stdout.write(`${line}\n`);

const args = process.argv.slice(2);
if (args.length === 0) {
  say('Name the test files, as in: npm run test:watch -- test/workflows/place-order.test.ts');
  process.exit(2);
}
cleanUpAtExit('runner');

await runOnEdits(['src', 'test', 'migrations', 'examples'], async (edited) => {
  say('Building …');
  const mocha = spawn(process.execPath, [MOCHA, ...args], {
    env: { ...process.env, TESTS_WATCHED: 'on' },
    stdio: ['pipe', 'inherit', 'inherit'],
  });
  const exited = once(mocha, 'exit');
  edited.addEventListener('abort', () => mocha.kill('SIGINT'));
  try {
    await buildProduct(['untraced']);
    mocha.stdin.destroy();
  } catch (error) {
    say(buildFailure(error));
    mocha.kill('SIGINT');
  }
  await exited;
  if (!edited.aborted) say('Waiting for an edit.');
});
