import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/**
 * Runs in its own process, because `serve` takes over the signals. "localhost" has two addresses, as on most machines.
 */
const ROLE = `
  import dns from 'node:dns';
  const lookup = dns.lookup;
  dns.lookup = (name, options, done) =>
    name === 'localhost' && options.all === true
      ? done(null, ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 })))
      : lookup(name, options, done);
  const { createHttpApp } = await import('./src/platform/http/app.ts');
  const { serve } = await import('./src/platform/http/serve.ts');
  const { createLogger } = await import('./src/platform/logger.ts');
  const app = createHttpApp(createLogger('api', 'silent'), () => undefined);
  await serve(app, { host: 'localhost', port: 0, portVariable: 'PORT', close: async () => undefined });
  console.log(JSON.stringify(app.addresses()));
`;

describe('a server at "localhost"', () => {
  it('listens at only one address, because further ones would have no connection limits', async () => {
    const role = spawn(
      process.execPath,
      ['--import', 'tsx', '--input-type', 'module', '--eval', ROLE],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    );
    try {
      const [line] = (await once(createInterface(role.stdout), 'line')) as [string];

      const addresses = JSON.parse(line) as { address: string }[];
      assert.deepEqual(
        addresses.map(({ address }) => address),
        ['127.0.0.1'],
      );
    } finally {
      role.kill('SIGTERM');
      await once(role, 'exit');
    }
  });
});
