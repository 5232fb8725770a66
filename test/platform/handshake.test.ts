import assert from 'node:assert/strict';
import { ENTRY_POINTS } from '../../scripts/entry-points.ts';
import { PROCESS_SCRIPTS } from '../../src/launcher/entry-points.ts';
import { built, ROOT } from '../support/build.ts';
import { runProcess } from '../support/process.ts';

const REPORT_AT_EXIT = `data:text/javascript,
  import net from 'node:net';
  process.on('exit', () => console.error('handshake:', net.getDefaultAutoSelectFamilyAttemptTimeout()));`;

/** Runs a program that ends before it connects: a command shows its help, and a server lacks its settings. */
async function handshakeMsOf(args: readonly string[]): Promise<number> {
  const { output } = await runProcess(process.execPath, ['--import', REPORT_AT_EXIT, ...args], {
    cwd: ROOT,
    env: { TEMPORAL_PORT: 'none' },
  });
  const [, ms] = /^handshake: (\d+)$/m.exec(output) ?? assert.fail(output);
  return Number(ms);
}

describe('the time for the handshake with each address of a host', () => {
  before(built);

  for (const script of [
    'bin/order-saga.js',
    'dist/launcher/start.js',
    ...Object.values(PROCESS_SCRIPTS).map((name) => `dist/${name}.js`),
    ...Object.keys(ENTRY_POINTS).map((path) => `dist/${path}`),
  ]) {
    it(`is 2 seconds in ${script}`, async () => {
      assert.equal(await handshakeMsOf([script, '--help']), 2_000);
    });
  }

  it('is 2 seconds in the payment service of a shop’s own provider', async () => {
    const program = `import('order-saga/payment-adapter').then((one) => one.runPaymentService({}))`;

    assert.equal(await handshakeMsOf(['--eval', program]), 2_000);
  });

  it('stays longer if Node’s flag says so', async () => {
    const flag = '--network-family-autoselection-attempt-timeout=5000';

    assert.equal(await handshakeMsOf([flag, 'bin/order-saga.js', '--help']), 5_000);
  });

  it('stays Node’s in a program that imports the library or the client', async () => {
    const program = `import('./dist/saga/postgres/index.js'); import('./dist/client/index.js')`;

    assert.equal(await handshakeMsOf(['--eval', program]), await handshakeMsOf(['--eval', '0']));
  });
});
