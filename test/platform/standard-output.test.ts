import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { built, ROOT } from '../support/build.ts';

/** A server that logs more than a pipe holds, and then gets a signal or crashes. */
const program = (end: string, begin: string) => `
  const { createHttpApp } = await import('./dist/platform/http/app.js');
  const { serve } = await import('./dist/platform/http/serve.js');
  const { createLogger } = await import('./dist/platform/process/logger.js');
  const logger = createLogger('api', 'info');
  const app = createHttpApp(logger, () => undefined);
  await serve(app, { host: '127.0.0.1', port: 0, portVariable: 'PORT', close: async () => undefined });
  ${begin}
  for (let n = 0; n < 800; n += 1) logger.info({ n }, 'x'.repeat(1_000));
  setImmediate(() => { ${end} });`;

const SIGTERM = "process.kill(process.pid, 'SIGTERM')";

const start = (end: string, begin = '') =>
  spawn(process.execPath, ['--input-type=module', '-e', program(end, begin)], {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: 50_000,
    killSignal: 'SIGKILL',
  });

describe('a server', () => {
  before(built);

  for (const [cause, end, exitCode] of [
    ['SIGTERM', SIGTERM, 0],
    ['a crash', "throw new Error('crash')", 1],
  ] as const) {
    for (const reader of ['closed', 'stalled']) {
      it(`exits after ${cause} although the reader of its log is ${reader}`, async () => {
        const child = start(end);
        if (reader === 'closed') child.stdout.destroy();

        assert.deepEqual(await once(child, 'exit'), [exitCode, null]);
        child.stdout.destroy();
      });
    }
  }

  it('exits after SIGTERM although another process has made their stalled pipe blocking', async () => {
    const child = start(
      SIGTERM,
      `const { spawnSync } = await import('node:child_process');
      spawnSync(process.execPath, ['-e', ''], { stdio: 'inherit' });`,
    );

    assert.deepEqual(await once(child, 'exit'), [0, null]);
    child.stdout.destroy();
  });

  it('gives every line to a reader that keeps up, including the last', async () => {
    const lines = (await text(start(SIGTERM).stdout)).trim().split('\n');

    assert.equal(lines.filter((line) => line.includes('"n":')).length, 800);
    assert.match(lines.at(-1) ?? '', /"msg":"stopped"/);
  });
});
