import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { temporaryFolder } from '../../support/cleanup.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { createClock } from '../../faults/faketime.ts';
import { stackOf } from '../../support/launched-stack.ts';
import { sharedStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { runStep } from './deploy-step.ts';

describe('the containers’ helper scripts', () => {
  let stack: RunningStack;
  let env: Readonly<Record<string, string>>;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    env = { ...stack.env, ...(await stackOf(stack.env['DATA_DIR'] ?? '')).env };
  });

  it('report a ready process as healthy', async () => {
    const output = await run('ready.js', [`http://127.0.0.1:${env['PORT'] ?? ''}/readyz`]);

    assert.match(output, /^200 /);
  });

  it('report a process as unhealthy if it returns an error or is down', async () => {
    await assert.rejects(run('ready.js', [`http://127.0.0.1:${env['PORT'] ?? ''}/nowhere`]), /404/);
    await assert.rejects(run('ready.js', [`http://127.0.0.1:${await freePort()}/readyz`]));
  });

  it('report a polling worker as healthy', async () => {
    assert.equal(await run('worker-polls.js'), '');
  });

  it('report a polling worker as healthy even if its machine’s clock is wrong', async () => {
    const folder = temporaryFolder('clock');
    const clock = await createClock(folder, 'worker');

    for (const offset of ['+10m', '-10m']) {
      await clock.set(offset);
      assert.equal(await run('worker-polls.js', [], clock.env), '');
    }
    await rm(folder, { recursive: true });
  }).timeout(180_000); // may download libfaketime

  it('report a worker as unhealthy if nobody polls its task queue, or if Temporal is down', async () => {
    const nowhere = `127.0.0.1:${await freePort()}`;
    await Promise.all([
      assert.rejects(
        run('worker-polls.js', [], { TASK_QUEUE: `nobody-${randomUUID()}` }),
        /no worker of .* has polled/,
      ),
      assert.rejects(
        run('worker-polls.js', [], { TEMPORAL_ADDRESS: nowhere }),
        /Temporal gave no answer|UNAVAILABLE|connect/i,
      ),
    ]);
  });

  it('stock a new SKU once, and leave an existing one unchanged', async () => {
    const sku = `NEW-${randomUUID()}`;

    await run('seed-stock.js', [`${sku}=3`]);
    await run('seed-stock.js', [`${sku}=7`]);

    assert.equal((await stack.inventory.json(`/stock/${sku}`))['onHand'], 3);
    await assert.rejects(run('seed-stock.js', [`${sku}-2=many`]), /400/);
  });

  function run(script: string, args: readonly string[] = [], more = {}): Promise<string> {
    return runStep(process.execPath, {
      args: [`deploy/app/${script}`, ...args],
      env: { ...env, ...more },
    });
  }
});
