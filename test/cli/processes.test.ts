import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import { temporaryFolder } from '../support/cleanup.ts';
import { built, ROOT } from '../support/build.ts';
import { startProcess } from '../support/process.ts';
import { launchPayment } from './lone-service.ts';

describe('order-saga, as a process,', () => {
  let cwd: string;

  before(async () => {
    await built();
    cwd = temporaryFolder('env');
    await writeFile(join(cwd, 'a.env'), 'DATA_DIR=from-a # a comment\nPORT=3000\n');
    await writeFile(join(cwd, 'b.env'), 'DATA_DIR="from b"\n');
    await writeFile(join(cwd, 'bad.env'), 'PORT=http\n');
    await writeFile(join(cwd, 'hash.env'), 'PORT=3000\n  \nMETRICS_TOKEN=tok#123\n');
    await writeFile(join(cwd, 'windows.env'), '\ufeffDATA_DIR=from-windows\r\n');
    await writeFile(join(cwd, 'lost-url.env'), 'DATABASE_URL_FILE=none\n');
    await writeFile(
      join(cwd, 'lost-token.env'),
      'ORDER_SAGA_URL=http://127.0.0.1:1\nORDER_SAGA_TOKEN_FILE=none\n',
    );
    await writeFile(join(cwd, 'unused.env'), 'PAYMENT_CAPTURE=manual\nLOG_LEVEL=loud\n');
  });
  after(() => rm(cwd, { recursive: true }));

  for (const [line, exitCode, says] of [
    ['--env-file a.env list', 2, /No stack runs on from-a\./],
    ['list --env-file=a.env', 2, /No stack runs on from-a\./],
    ['list --env-file a.env --env-file b.env', 2, /No stack runs on from b\./],
    ['clients --env-file a.env list --json', 1, /No stack runs on from-a\./],
    ['clients list --json --env-file a.env', 1, /No stack runs on from-a\./],
    ['start --env-file bad.env', 1, /PORT must be an integer/],
    ['start api --env-file bad.env', 1, /PORT must be an integer/],
    ['--env-file none.env start', 2, /--env-file none\.env cannot be read: ENOENT/],
    ['stock get A --env-file=none.env', 2, /--env-file none\.env cannot be read: ENOENT/],
    ['migrate --env-file .', 2, /--env-file \. cannot be read: EISDIR/],
    ['list --env-file', 2, /'--env-file <file>' argument missing/],
    [
      'start api --env-file hash.env',
      2,
      /hash\.env cannot be read: line 3: the # in METRICS_TOKEN/,
    ],
    ['list --env-file windows.env', 2, /No stack runs on from-windows\./],
    ['list --env-file unused.env', 2, /No stack runs on \.data\./],
    ['clients add a --env-file unused.env', 1, /No stack runs on \.data\./],
    ['stock list --env-file unused.env', 2, /No inventory service is known/],
    ['migrate --env-file unused.env', 1, /One of DATABASE_URL, .* must be set/],
    ['start worker --env-file unused.env', 1, /PAYMENT_CAPTURE=manual needs/],
    ['start inventory --env-file unused.env', 1, /usable:\n +LOG_LEVEL must[^\n]*\n$/],
    ['clients list --env-file lost-url.env', 1, /DATABASE_URL_FILE names does not exist/],
    ['list --env-file lost-token.env', 2, /ORDER_SAGA_TOKEN_FILE names does not exist/],
    ['refund ORD-1 --amount 10.50', 2, /Amounts are in minor units/],
    ['submit -u ada --amount 10,50', 2, /Amounts are in minor units/],
    ['start everything', 2, /Allowed choices are app, api, worker, payment, inventory/],
    ['migrate', 1, /One of DATABASE_URL, .* must be set/],
    ['demo --kep', 2, /unknown option '--kep'\n\(Did you mean --keep\?\)/],
    ['conformance payment --url ftp://x', 2, /^--url must be a URL that begins with http/],
  ] as const) {
    it(`exits with ${exitCode} for "${line}"`, async () => {
      const ran = start(line);

      assert.equal(await ran.exitCode, exitCode, ran.output());
      assert.match(ran.output(), says);
    });
  }

  it('prefers the environment to an --env-file', async () => {
    const ran = start('list --env-file a.env', { DATA_DIR: 'from-shell' });

    await ran.prints('No stack runs on from-shell.');
  });

  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    it(`drains and exits with 0 when "npm start -- payment" gets ${signal}`, async () => {
      const npm = await launchPayment(ROOT, 'npm', 'start', '--', 'payment');

      process.kill(npm.pid, signal);

      await npm.prints('"stopped"');
      assert.equal(await npm.exitCode, 0);
    });
  }

  it('has no npm script with syntax that only a POSIX shell knows', () => {
    const posixOnly = /['$`;]|\bexport\b|(^|&& )\w+=/;

    assert.deepEqual(
      Object.values(packageJson.scripts).filter((script) => posixOnly.test(script)),
      [],
    );
  });

  const start = (line: string, env: Record<string, string> = {}) =>
    startProcess(join(ROOT, 'bin/order-saga.js'), line.split(' '), {
      cwd,
      env: { PATH: process.env['PATH'], ...env },
    });
});
