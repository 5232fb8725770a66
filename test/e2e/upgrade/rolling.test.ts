import assert from 'node:assert/strict';
import { levelOf, NEWEST_LEVEL } from '../../../src/platform/postgres/upgrade-level.js';
import { command } from '../../cli/command.js';
import { load } from '../../faults/load.js';
import { assertBoughtOnce, ORDER, SOLD_OUT, WAIT } from '../../faults/orders.js';
import { startRig } from '../../faults/rig.js';
import type { Rig } from '../../faults/rig.js';
import { ended } from '../../support/money.js';
import { place } from '../../support/placed.js';
import { unreplayable } from '../../support/replay.js';
import { apiClient, probe } from '../../support/wire.js';
import { assertOneOrderPerKey, assertOperatorActions } from './mixed-builds.js';
import { BUILD_TIMEOUT_MS, releasedBuild, RELEASES } from './released-build.js';
import { lacksChanges, scenariosOf, settingsOf } from './scenarios.js';
import { assertAuditFinds, stageDashboardRefund } from './staged-audit.js';
import type { DashboardRefund } from './staged-audit.js';
import { assertFollows, moneyScenariosOf, stageMoney } from './staged-money.js';
import type { StagedMoney } from './staged-money.js';
import { assertEndsCorrectly, inputVersionOf, stageOrders } from './staged-orders.js';
import type { StagedOrders } from './staged-orders.js';
import { assertRefundSucceeds, refundScenariosOf, stageRefunds } from './staged-refunds.js';
import type { StagedRefunds } from './staged-refunds.js';
import { startShop, stepScenariosOf } from './staged-steps.js';
import type { Shop } from './staged-steps.js';
import { stageWebhooks } from './staged-webhooks.js';
import type { StagedWebhooks } from './staged-webhooks.js';
import type { System } from './system.js';

const MANUAL = { PAYMENT_CAPTURE: 'manual' };

// One upgrade, in the order of docs/upgrade.md. Each test is a phase and builds on the one before.
for (const release of RELEASES) {
  describe(`a rolling upgrade from ${release.commit}`, function () {
    this.timeout(300_000);
    const hasLevel2 = release.format >= 2;
    const needsSwitch = release.format < NEWEST_LEVEL;
    /** The name of the connection that even an idle API keeps. */
    const oldApi =
      release.format < 3 ? '"order-saga outcomes"' : `"order-saga api level ${release.format}"`;
    let old: Rig;
    /** The same servers, seen through the processes of the current build. */
    let upgraded: Rig & System;
    let orders: StagedOrders;
    let refunds: StagedRefunds;
    let money: StagedMoney;
    let webhooks: StagedWebhooks | undefined;
    let shop: Shop;
    const dashboardRefunds: DashboardRefund[] = [];
    let newServices: { PAYMENT_URL: string; INVENTORY_URL: string };

    const cli = (...args: string[]) =>
      command(
        { ...old.environment('worker'), ...newServices, ORDER_SAGA_URL: upgraded.apiUrl },
        args,
      );

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      const root = await releasedBuild(release);
      shop = await startShop(release);
      old = await startRig({ env: { ...settingsOf(release), ...shop.env }, root });
      // For pending payments the API and the payment service call each other, which the rig does not set up.
      const oldServices = { PAYMENT_URL: old.environment('worker')['PAYMENT_URL']! };
      await Promise.all([old.roles.api.stop(), old.roles.payment.stop()]);
      await old.roles.payment.start({ ORDER_SAGA_URL: old.apiUrl });
      await old.roles.api.start(oldServices);
      const holdApi = await old.another('api', { root, env: { ...oldServices, ...MANUAL } });
      await holdApi.start();
      orders = await stageOrders(old, release, holdApi.url);
      await holdApi.stop();
      refunds = await stageRefunds(old, release);
      money = await stageMoney(old, release);
      await shop.stage(old);
      await refundInDashboard(old);
    });
    after(async () => {
      webhooks?.close();
      await old.stop();
      await shop.close();
    });

    it('migrates under the old processes', () =>
      underLoad(old, async () => {
        await old.migrate();
        await assertWorks(old);
        await refundInDashboard(old);
      }));

    it('runs old and new APIs over an old worker', () =>
      underLoad(old, async () => {
        const api = await old.another('api');
        const apiUrl = api.url;
        newServices = {
          PAYMENT_URL: await start('payment', { ORDER_SAGA_URL: apiUrl }),
          INVENTORY_URL: await start('inventory'),
        };
        await api.start(newServices);
        upgraded = {
          ...old,
          apiUrl,
          ...apiClient(apiUrl),
          payment: probe(newServices.PAYMENT_URL),
          inventory: probe(newServices.INVENTORY_URL),
        };
        await assertWorks(old, upgraded);
        if (needsSwitch) await assertRejected(new RegExp(`${oldApi}.*"order-saga worker`));
        if (hasLevel2) webhooks = await stageWebhooks(old);
      }));

    it('runs old and new workers, with old and new services on the same ledgers', () =>
      underLoad(upgraded, async () => {
        await start('worker', newServices);
        await assertWorks(old, upgraded);
      }));

    it('runs old and new APIs over a new worker', () =>
      underLoad(old, async () => {
        await old.roles.worker.stop();
        await webhooks?.assertDelivered(upgraded);
        await assertWorks(old, upgraded);
        if (needsSwitch) await assertRejected(new RegExp(`^(?!.*"order-saga worker).*${oldApi}`));
      }));

    if (release.format === 2) {
      it('switches with --force under an old API, and only then uses the new texts', () =>
        underLoad(old, async () => {
          const api = await start('api', { ...newServices, ...MANUAL });
          const soldOutHold = async () =>
            String((await upgraded.post(SOLD_OUT, { api, headers: WAIT })).json['detail']);
          assert.match(await soldOutHold(), /could not be reserved.*was refunded/);

          await assertSwitches('--force');

          assert.match(await soldOutHold(), /could not be reserved(?!.*was refunded)/);
          await assertWorks(ignoringTerms(old), upgraded);
        }));
    }

    it('runs without the old processes', () =>
      underLoad(upgraded, async () => {
        for (const name of ['api', 'payment', 'inventory'] as const) await old.roles[name].stop();
        await assertWorks(upgraded);
      }));

    if (!lacksChanges(release)) {
      it('audits what the old release stored before and after the migration, and what the new one stores', async () => {
        await refundInDashboard(upgraded);

        assert.equal(dashboardRefunds.length, 3);
        await assertAuditFinds(dashboardRefunds, cli);
      });
    }

    if (release.format >= 3 && needsSwitch) {
      it('switches without a changed setting', () =>
        underLoad(upgraded, async () => {
          await assertSwitches();
          await assertWorks(upgraded);
        }));
    }

    if (!hasLevel2) {
      it('starts version 1 until the switch, and version 2 after it', () =>
        underLoad(upgraded, async () => {
          const nextVersion = async () => inputVersionOf(upgraded, await upgraded.post(ORDER));
          const large = { ...ORDER, amount: 999_999_999_999, currency: 'IDR' };
          assert.equal(await nextVersion(), 1);
          assert.match((await upgraded.post(large)).text, /body\/amount .*order-saga upgrade/);

          await assertSwitches();

          assert.equal(await nextVersion(), 2);
          const { orderId } = await place(upgraded, large);
          assert.equal(await ended(upgraded, orderId), 'confirmed');
          assert.equal((await upgraded.get(`/orders/${orderId}`)).json['amount'], large.amount);
          await assertOneOrderPerKey([upgraded]);
          await assertOperatorActions([upgraded]);
        }));
    }

    for (const scenario of scenariosOf(release)) {
      it(`ends and replays an order that was ${scenario.name}`, () =>
        assertEndsCorrectly(upgraded, scenario, orders.get(scenario)!));
    }

    for (const scenario of moneyScenariosOf(release)) {
      it(`follows ${scenario.name}`, () => assertFollows(upgraded, scenario, money.get(scenario)!));
    }

    for (const scenario of refundScenariosOf(release)) {
      it(`ends and replays a refund that was ${scenario.name}`, () =>
        assertRefundSucceeds(upgraded, scenario, refunds.get(scenario)!));
    }

    for (const scenario of stepScenariosOf(release)) {
      it(`ends an order that was ${scenario.name}`, () => shop.assertEnds(upgraded, scenario));
    }

    it('leaves histories that the current build can replay', async () => {
      assert.deepEqual(await unreplayable(upgraded.temporal), []);
    });

    /** Starts a process of the current build. @returns its address. */
    async function start(role: Parameters<Rig['another']>[0], env = {}): Promise<string> {
      const program = await old.another(role, { env });
      await program.start();
      return program.url;
    }

    async function refundInDashboard(system: System): Promise<void> {
      if (!lacksChanges(release)) dashboardRefunds.push(await stageDashboardRefund(system));
    }

    async function assertWorks(...apis: readonly Rig[]): Promise<void> {
      await assertOneOrderPerKey(apis);
      if (hasLevel2) await assertOperatorActions(apis);
    }

    async function assertRejected(message: RegExp): Promise<void> {
      const { exitCode, err } = await cli('upgrade');
      assert.deepEqual([exitCode, await levelOf(old.ordersPool)], [3, release.format]);
      assert.match(err, message);
    }

    async function assertSwitches(...flags: string[]): Promise<void> {
      assert.match((await cli('doctor')).out, /warn +workflow version.*\n.*order-saga upgrade/);
      const { out, err } = await cli('upgrade', ...flags);
      assert.match(out + err, new RegExp(`now at level ${NEWEST_LEVEL}`));
      assert.match((await cli('upgrade')).out, /already/);
      assert.match((await cli('doctor')).out, /ok +workflow version/);
      upgraded = { ...upgraded, showsPaymentUnread: lacksChanges(release) };
    }
  });
}

/** An API of 0.1.0 shows a stored resolve whole. From format 4, that includes its internal `terms`. */
function ignoringTerms(rig: Rig): Rig {
  const withoutTerms = (name: string, value: unknown) => (name === 'terms' ? undefined : value);
  return {
    ...rig,
    get: async (...args) => {
      const response = await rig.get(...args);
      return { ...response, json: JSON.parse(response.text, withoutTerms) as typeof response.json };
    },
  };
}

/** Runs a phase while clients keep ordering, and checks that each of their orders took effect once. */
async function underLoad(rig: Rig, phase: () => Promise<void>): Promise<void> {
  const clients = load(rig, 2);
  await phase().finally(clients.stop);
  for (const orderId of await clients.stop()) {
    assert.equal(await ended(rig, orderId), 'confirmed');
    await assertBoughtOnce(rig, orderId);
  }
}
