import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { built } from '../support/build.ts';

const LOGGER = join(import.meta.dirname, '../../dist/platform/process/logger.js');

/** Like every process, this one logs events, and logs an uncaught error as fatal. */
const PROGRAM = `
  const { createLogger } = await import(${JSON.stringify(LOGGER)});
  const logger = createLogger('api', 'info');
  process.on('uncaughtException', (error) => logger.fatal(error));
  for (let n = 0; n < 5_000; n += 1) logger.info({ n }, 'an order ended');
  logger.fatal('lost');
  setTimeout(() => process.exit(7), 50);`;

describe('the log', () => {
  it('does not block the process when the disk is full', async () => {
    await built();
    const full = await open('/dev/full', 'w');
    const stdio = ['ignore', full.fd, 'inherit'] as const;
    const child = spawn(process.execPath, ['--input-type=module', '-e', PROGRAM], {
      stdio: [...stdio],
      timeout: 60_000,
      killSignal: 'SIGKILL',
    });

    assert.deepEqual(await once(child, 'exit'), [7, null]);
    await full.close();
  });
});
