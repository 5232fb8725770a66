import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { MOCHA, ROOT } from '../support/build.ts';
import { runProcess } from '../support/process.ts';

const LOSE = `void Promise.reject(new Error('the cause'))`;

describe('an unhandled rejection fails its test run and is printed', () => {
  async function run(source: string, ...options: string[]) {
    const file = join(temporaryFolder('rejection'), 'planted.test.cjs');
    await writeFile(file, `describe('a suite', function () { ${source} });`);
    const env = { ...process.env, MOCHA_OPTIONS: '--no-color', TESTS_RAN_FILE: undefined };
    const result = await runProcess(process.execPath, [MOCHA, ...options, file], {
      cwd: ROOT,
      env,
    });
    assert.equal(result.exitCode, 1, result.output);
    assert.match(result.output, /Error: the cause/);
    return result.stdout;
  }

  it('in a test, and the other tests still run', async () => {
    const source = `it('loses one', () => { ${LOSE}; }); it('follows', () => undefined);`;

    const report = await run(source, '--reporter', './test/support/progress-reporter.ts');

    assert.match(report, /2 passing .*\n +1 failing/);
  });

  it('while the files load', async () => {
    await run(`${LOSE}; it('passes', () => undefined);`);
  });

  it('in the teardown, which begins by adding a listener', async () => {
    await run(`it('passes', () => {
      process.on('newListener', (event) => { if (event === 'uncaughtException') ${LOSE}; });
    });`);
  });
});
