import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { built } from '../support/build.js';

const LOGGER = fileURLToPath(new URL('../../dist/platform/logger.js', import.meta.url));

/** What every role does: it logs, and logs an uncaught error as fatal. */
const ROLE = `
  const { createLogger } = await import(${JSON.stringify(LOGGER)});
  const logger = createLogger('api', 'info');
  process.on('uncaughtException', (error) => logger.fatal(error));
  for (let n = 0; n < 5_000; n += 1) logger.info({ n }, 'an order ended');
  logger.fatal('lost');
  setTimeout(() => process.exit(7), 50);`;

describe('the log', () => {
  it('keeps no role from its work where the disk is full', async () => {
    await built();
    const full = await open('/dev/full', 'w');
    const stdio = ['ignore', full.fd, 'inherit'] as const;
    const role = spawn(process.execPath, ['--input-type=module', '-e', ROLE], {
      stdio: [...stdio],
      timeout: 60_000,
      killSignal: 'SIGKILL',
    });

    assert.deepEqual(await once(role, 'exit'), [7, null]);
    await full.close();
  });
});
