import assert from 'node:assert/strict';
import { join } from 'node:path';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { ORDER, SOLD_OUT } from '../../faults/orders.ts';
import { createProgram } from '../../faults/program.ts';
import { stackOf } from '../../support/launched-stack.ts';
import { assertMovementsAddUp } from '../../support/movements.ts';
import type { Placed } from '../../support/placed.ts';
import { execute } from '../../support/process.ts';
import { unreplayable } from '../../support/replay.ts';
import { assertHasSchema } from '../../support/schemas.ts';
import { startStack } from '../../support/stack.ts';
import type { RunningStack, WireResponse } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { apiClient, bytesOf, isUp } from '../../support/wire.ts';
import {
  FIRST_RUNS_UNITS,
  itMigratesFirstRuns,
  resolveInTemporal,
  stageFirstRuns,
} from './first-format.ts';
import type { FirstRuns } from './first-format.ts';
import { nodeFor } from './older-node.ts';
import { BUILD_TIMEOUT_MS, releasedBuild, RELEASES } from './released-build.ts';
import { lacksChanges, scenariosOf, settingsOf } from './scenarios.ts';
import { assertBacklogEnds, BACKLOG_UNITS, stageBacklog } from './staged-backlog.ts';
import { assertFollows, moneyScenariosOf, stageMoney } from './staged-money.ts';
import type { StagedMoney } from './staged-money.ts';
import { assertEndsCorrectly, inputVersionOf, stageOrders, untilChecked } from './staged-orders.ts';
import type { StagedOrders } from './staged-orders.ts';
import { assertRefundSucceeds, refundScenariosOf, stageRefunds } from './staged-refunds.ts';
import type { StagedRefunds } from './staged-refunds.ts';
import { startShop, stepScenariosOf } from './staged-steps.ts';
import type { Shop } from './staged-steps.ts';
import { stageWebhooks } from './staged-webhooks.ts';
import type { StagedWebhooks } from './staged-webhooks.ts';
import type { System } from './system.ts';

for (const release of RELEASES) {
  describe(`the current build, on a data folder of ${release.commit},`, () => {
    let stack: RunningStack & System;
    let orders: StagedOrders;
    let refunds: StagedRefunds;
    let money: StagedMoney;
    let webhooks: StagedWebhooks | undefined;
    let shop: Shop;
    let backlog: readonly Placed[];
    let firstRuns: FirstRuns | undefined;
    let clientRequest: { key: string; token: string };
    let clientResponse: WireResponse;

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      const root = await releasedBuild(release);
      shop = await startShop(release);
      stack = await startStack(
        { ...settingsOf(release), ...shop.env, SPLIT_ROLES: 'off' },
        root,
        await nodeFor(release),
      );
      const clients =
        release.format >= 9 ? ['bin/order-saga.js', 'clients'] : ['dist/clients/main.js'];
      const args = [...clients, 'add', 'acme'];
      const options = { cwd: root, env: stack.env };
      const added = await execute(process.execPath, args, options);
      clientRequest = { key: 'stored-client', token: added.stdout.trim() };
      clientResponse = await stack.post(ORDER, clientRequest);
      if (release.format === 1) firstRuns = await stageFirstRuns(stack);
      orders = await (release.format >= 2
        ? withApi(stack, root, { PAYMENT_CAPTURE: 'manual' }, (url) =>
            stageOrders(stack, release, url),
          )
        : stageOrders(stack, release));
      refunds = await stageRefunds(stack, release);
      money = await stageMoney(stack, release);
      await shop.stage(stack);
      if (release.format >= 2) webhooks = await stageWebhooks(stack);

      backlog = await upgradeWithBacklog(stack, root, firstRuns);
      stack = { ...stack, showsPaymentUnread: lacksChanges(release) };
    });
    after(async () => {
      webhooks?.close();
      await shop.close();
    });

    it('has migrated each database to its schema.sql', async () => {
      const { env } = await stackOf(stack.env['DATA_DIR']!);

      await assertHasSchema('orders', env['DATABASE_URL']!);
      await assertHasSchema('payment', env['PAYMENT_DATABASE_URL']!);
      await assertHasSchema('inventory', env['INVENTORY_DATABASE_URL']!);
    });

    if (release.format >= 2) {
      it('delivers the webhooks that were undelivered', () => webhooks!.assertDelivered(stack));
    }

    // The services have lost their faults and their calls in the restart, so any call would show.
    it('makes no call for a compensation that was rejected, until an operator acts', async () => {
      const stuck = [...orders].flatMap(([{ operatorAction }, { orderId }]) =>
        operatorAction ? orderId : [],
      );

      await Promise.all(stuck.map((orderId) => untilChecked(stack, orderId)));

      assert.deepEqual((await Promise.all(stuck.map((id) => stack.payment.calls(id)))).flat(), []);
    });

    if (release.format === 1) itMigratesFirstRuns(() => [stack, firstRuns!]);

    for (const scenario of scenariosOf(release)) {
      it(`ends and replays an order that was ${scenario.name}`, async () => {
        const order = orders.get(scenario)!;

        await assertEndsCorrectly(stack, scenario, order);

        // A service forgets its calls when it stops, so these show that the current build did the remaining work.
        const hadWorkLeft = order.response === undefined && scenario.operatorAction !== 'resolve';
        // From format 5, the refund does not wait for a release that fails.
        const isAtInventory = ['reserve', 'release'].includes(
          scenario.faults?.at(-1)?.operation ?? '',
        );
        const service = isAtInventory ? stack.inventory : stack.payment;
        assert.equal((await service.calls(order.orderId)).length > 0, hadWorkLeft);
      });
    }

    for (const scenario of moneyScenariosOf(release)) {
      it(`follows ${scenario.name}`, () => assertFollows(stack, scenario, money.get(scenario)!));
    }

    for (const scenario of refundScenariosOf(release)) {
      it(`ends and replays a refund that was ${scenario.name}`, () =>
        assertRefundSucceeds(stack, scenario, refunds.get(scenario)!));
    }

    for (const scenario of stepScenariosOf(release)) {
      it(`ends an order that was ${scenario.name}`, () => shop.assertEnds(stack, scenario));
    }

    it('ends the orders of a backlog', () => assertBacklogEnds(stack, backlog));

    it('accepts the token of a stored client, and replays its key', async () => {
      const replay = await stack.post(ORDER, clientRequest);

      assert.equal(replay.status, 201);
      assert.deepEqual(bytesOf(replay), bytesOf(clientResponse));
    });

    it('holds stock only for the confirmed orders that were not restocked', async () => {
      const confirmed = scenariosOf(release).filter(({ end }) => end.httpStatus === 201);
      const refunded = refundScenariosOf(release).filter(({ body }) => !body.restock);
      // The stored client has one confirmed order, and so have the webhooks.
      const others = webhooks === undefined ? 1 : 2;
      const followed = [...moneyScenariosOf(release), ...stepScenariosOf(release)].reduce(
        (sum, { units }) => sum + units,
        0,
      );
      const staged = BACKLOG_UNITS + (firstRuns ? FIRST_RUNS_UNITS : 0);

      const { reserved } = await stack.inventory.json('/stock/DEFAULT');

      assert.equal(reserved, confirmed.length + refunded.length + others + followed + staged);
    });

    it('starts new orders on workflow version 2', async () => {
      const response = await stack.post(ORDER);

      assert.deepEqual([response.status, await inputVersionOf(stack, response)], [201, 2]);
      assert.equal((await stack.post(SOLD_OUT)).status, 422);
    });

    it('leaves no run of an order or a refund open, and has reported no bug', async () => {
      const types = `'placeOrder', 'repairOrder', 'refundOrder', 'repairRefund'`;
      const open = `WorkflowType in (${types}) and ExecutionStatus = 'Running'`;

      await until(async () => (await stack.temporal.workflow.count(open)).count === 0);

      assert.doesNotMatch(stack.output(), /A workflow task fails|An activity has a bug/);
    });

    it('exports movements that add up to the audit’s net', () =>
      assertMovementsAddUp(stack, '2020-01-01T00:00:00.000Z'));

    it('can replay every history, whichever build wrote it', async () => {
      assert.deepEqual(await unreplayable(stack.temporal), []);
    });
  });
}

/** Kills the worker, places orders through another API, and upgrades before the launcher restarts the worker. */
async function upgradeWithBacklog(
  stack: RunningStack,
  root: string,
  firstRuns: FirstRuns | undefined,
): Promise<readonly Placed[]> {
  const { backlog, upgrading } = await withApi(stack, root, {}, (url) =>
    stack.whileDown('worker', async () => {
      if (firstRuns) await resolveInTemporal(stack, firstRuns);
      return { backlog: await stageBacklog(apiClient(url)), upgrading: stack.upgrade() };
    }),
  );
  await upgrading;
  return backlog;
}

/** Runs one more API of a build beside the stack's. */
async function withApi<T>(
  { env }: RunningStack,
  root: string,
  settings: Readonly<Record<string, string>>,
  use: (url: string) => Promise<T>,
): Promise<T> {
  const dataDir = env['DATA_DIR']!;
  const PORT = String(await freePort());
  const url = `http://127.0.0.1:${PORT}`;
  const api = createProgram({
    command: [process.execPath],
    args: [join(root, 'dist/api/server.js')],
    env: { ...env, ...(await stackOf(dataDir)).env, PORT, ...settings },
    logFile: join(dataDir, 'logs/second-api.log'),
    ready: () => isUp(`${url}/readyz`),
  });
  await api.start();
  return use(url).finally(api.stop);
}
