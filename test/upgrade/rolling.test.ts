import assert from 'node:assert/strict';
import { command } from '../cli/command.js';
import { load } from '../faults/load.js';
import { assertBoughtOnce, ORDER, SOLD_OUT } from '../faults/orders.js';
import { startRig } from '../faults/rig.js';
import type { Rig } from '../faults/rig.js';
import { ended } from '../support/money.js';
import { ask, place } from '../support/placed.js';
import { unreplayable } from '../support/replay.js';
import { bytesOf, get, post, probe, retried, send } from '../support/wire.js';
import { RELEASE, releasedBuild } from './released-build.js';
import { SCENARIOS, SETTINGS } from './scenarios.js';
import { assertEndsCorrectly, inputVersionOf, stageOrders } from './staged-orders.js';

// One upgrade, in the order of docs/deployment.md. Each test is a phase and builds on the one before.
describe(`a rolling upgrade from ${RELEASE}`, function () {
  this.timeout(300_000);
  let old: Rig;
  /** The same servers, seen through the processes of the current build. */
  let upgraded: Rig;
  let staged: Awaited<ReturnType<typeof stageOrders>>;
  let newServices: { PAYMENT_URL: string; INVENTORY_URL: string };

  before(async function () {
    this.timeout(900_000); // installs and builds the release in a fresh clone
    old = await startRig({ env: SETTINGS, root: await releasedBuild() });
    staged = await stageOrders(old);
  });
  after(() => old.stop());

  it('migrates under the old processes', () =>
    underLoad(old, async () => {
      await old.migrate();
      await assertOneOrderPerKey([old]);
    }));

  it('runs old and new APIs over an old worker', () =>
    underLoad(old, async () => {
      newServices = {
        PAYMENT_URL: await startService('payment'),
        INVENTORY_URL: await startService('inventory'),
      };
      const api = await old.another('api');
      await api.start();
      upgraded = {
        ...old,
        post: (body, options = {}) => post(api.url, body, options),
        send: (path, options) => send(api.url, path, options),
        get: (path, token) => get(api.url, path, token),
        payment: probe(newServices.PAYMENT_URL),
        inventory: probe(newServices.INVENTORY_URL),
      };
      await assertOneOrderPerKey([old, upgraded]);
    }));

  it('runs old and new workers, with old and new services on the same ledgers', () =>
    underLoad(upgraded, async () => {
      await (await old.another('worker', { env: newServices })).start();
      await assertOneOrderPerKey([old, upgraded]);
    }));

  it('runs old and new APIs over a new worker', () =>
    underLoad(old, async () => {
      await old.roles.worker.stop();
      await assertOneOrderPerKey([old, upgraded]);
    }));

  it('runs without the old processes', () =>
    underLoad(upgraded, async () => {
      for (const name of ['api', 'payment', 'inventory'] as const) await old.roles[name].stop();
      await assertOneOrderPerKey([upgraded]);
    }));

  it('starts version 1 until the switch, and version 2 after it', () =>
    underLoad(upgraded, async () => {
      const env = old.environment('worker');
      const cli = async (name: string) => (await command(env, [name])).out;
      const nextVersion = async () => inputVersionOf(upgraded, await upgraded.post(ORDER));
      const large = { ...ORDER, amount: 999_999_999_999, currency: 'IDR' };
      assert.equal(await nextVersion(), 1);
      assert.match((await upgraded.post(large)).text, /body\/amount .*order-saga upgrade/);
      assert.match(await cli('doctor'), /warn +workflow version.*\n.*order-saga upgrade/);

      assert.match(await cli('upgrade'), /now start on workflow version 2/);

      assert.equal(await nextVersion(), 2);
      const { orderId } = await place(upgraded, large);
      assert.equal(await ended(upgraded, orderId), 'confirmed');
      assert.equal((await upgraded.get(`/orders/${orderId}`)).json['amount'], large.amount);
      assert.match(await cli('upgrade'), /already/);
      assert.match(await cli('doctor'), /ok +workflow version/);
      await assertOneOrderPerKey([upgraded]);
    }));

  for (const scenario of SCENARIOS) {
    it(`ends and replays an order that was ${scenario.name}`, () =>
      assertEndsCorrectly(upgraded, scenario, staged.get(scenario)!));
  }

  it('leaves histories that the current build can replay', async () => {
    assert.deepEqual(await unreplayable(upgraded.temporal), []);
  });

  async function startService(name: 'payment' | 'inventory'): Promise<string> {
    const service = await old.another(name);
    await service.start();
    return service.url;
  }
});

/** Runs a phase while clients keep ordering, and checks that each of their orders took effect once. */
async function underLoad(rig: Rig, phase: () => Promise<void>): Promise<void> {
  const clients = load(rig, 2);
  await phase().finally(clients.stop);
  for (const orderId of await clients.stop()) {
    assert.equal(await ended(rig, orderId), 'confirmed');
    await assertBoughtOnce(rig, orderId);
  }
}

/** Lets each API start orders, and repeats each key at all APIs at once. */
async function assertOneOrderPerKey(apis: readonly Rig[]): Promise<void> {
  for (const starter of apis) {
    for (const [body, status, kinds] of [
      [ORDER, 201, ['charge']],
      [SOLD_OUT, 422, ['charge', 'refund']],
    ] as const) {
      const order = await place(starter, body);
      const responses = await Promise.all(
        apis.map((api) => retried(() => ask(api, order, 'wait=60'))),
      );

      for (const response of responses) {
        assert.deepEqual([response.status, response.json['orderId']], [status, order.orderId]);
        assert.deepEqual(bytesOf(response), bytesOf(responses[0]!));
      }
      assert.deepEqual(await starter.payment.kinds(order.orderId), kinds);
    }
  }
}
