import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ORDER, SOLD_OUT } from '../faults/orders.js';
import { ended } from '../support/money.js';
import { unreplayable } from '../support/replay.js';
import { startStack } from '../support/stack.js';
import type { RunningStack, WireAnswer } from '../support/stack.js';
import { bytesOf } from '../support/wire.js';
import { RELEASE, releasedBuild } from './released-build.js';
import { SCENARIOS, SETTINGS } from './scenarios.js';
import { assertEndsCorrectly, inputVersionOf, stageOrders } from './staged-orders.js';

describe(`the current build, on a data folder of ${RELEASE},`, () => {
  let stack: RunningStack;
  let staged: Awaited<ReturnType<typeof stageOrders>>;
  let clientRequest: { key: string; token: string };
  let clientResponse: WireAnswer;

  before(async function () {
    this.timeout(900_000); // installs and builds the release in a fresh clone
    const release = await releasedBuild();
    stack = await startStack({ ...SETTINGS, SPLIT_ROLES: 'off' }, release);
    const args = ['dist/clients/main.js', 'add', 'acme'];
    const added = await promisify(execFile)(process.execPath, args, {
      cwd: release,
      env: stack.env,
    });
    clientRequest = { key: 'stored-client', token: added.stdout.trim() };
    clientResponse = await stack.post(ORDER, clientRequest);
    staged = await stageOrders(stack);

    await stack.upgrade();
  });

  for (const scenario of SCENARIOS) {
    it(`ends and replays an order that was ${scenario.name}`, async () => {
      const order = staged.get(scenario)!;

      await assertEndsCorrectly(stack, scenario, order);

      // A service forgets its calls when it stops, so these show that the current build did the remaining work.
      const hadWorkLeft = scenario.faults !== undefined && scenario.operatorAction !== 'resolve';
      assert.equal((await stack.payment.calls(order.orderId)).length > 0, hadWorkLeft);
    });
  }

  it('accepts the token of a stored client, and replays its key', async () => {
    const replay = await stack.post(ORDER, clientRequest);

    assert.equal(replay.status, 201);
    assert.deepEqual(bytesOf(replay), bytesOf(clientResponse));
  });

  it('holds stock for the confirmed orders only', async () => {
    for (const [{ operatorAction }, { orderId }] of staged) {
      if (operatorAction === undefined) await ended(stack, orderId);
    }
    const confirmed = SCENARIOS.filter(({ end }) => end.httpStatus === 201).length;

    // One more for the stored client's order.
    assert.equal((await stack.inventory.json('/stock/DEFAULT'))['reserved'], confirmed + 1);
  });

  it('takes new orders, on workflow version 2', async () => {
    const response = await stack.post(ORDER);

    assert.deepEqual([response.status, await inputVersionOf(stack, response)], [201, 2]);
    assert.equal((await stack.post(SOLD_OUT)).status, 422);
  });

  it('can replay every history, whichever build wrote it', async () => {
    assert.deepEqual(await unreplayable(stack.temporal), []);
  });
});
