import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { heal } from '../support/heal.ts';
import { ended } from '../support/money.ts';
import { until } from '../support/until.ts';
import { retried } from '../support/wire.ts';
import { load } from './load.ts';
import { assertBoughtOnce, ASYNC, ORDER, SOLD_OUT, WAIT } from './orders.ts';
import { sharedRig } from './rig.ts';
import type { Rig } from './rig.ts';
import { FAST, IMMEDIATE } from './servers.ts';

describe('faults: a server stops or is overloaded', () => {
  let rig: Rig;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await sharedRig();
  });
  afterEach(() => rig.heal());

  for (const name of ['orders', 'payment', 'inventory'] as const) {
    it(`loses and duplicates nothing when the ${name} database stops abruptly under load`, async () => {
      const clients = load(rig, 8);
      await until(() => clients.responses.length > 8);
      await rig.databases[name].end(IMMEDIATE);
      await rig.databases[name].start();
      const before = clients.responses.length;
      await until(() => clients.responses.length > before + 8);
      const orders = await clients.stop();

      for (const status of clients.statuses)
        assert.ok([201, 202, 503].includes(status), `${status}`);
      assert.equal(new Set(orders).size, orders.length);
      for (const orderId of orders) {
        assert.equal(await ended(rig, orderId), 'confirmed');
        await assertBoughtOnce(rig, orderId);
      }
    }).timeout(240_000);
  }

  it('reports not ready and accepts no order while Postgres is down, then finishes open orders', async () => {
    await rig.inventory.faults([{ operation: 'reserve', fault: 'hold' }]);
    const open = await rig.post(ORDER, { headers: ASYNC });
    const orderId = String(open.json['orderId']);
    await until(async () => (await rig.inventory.calls(orderId)).length > 0);
    await rig.databases.orders.end(FAST);
    await until(async () => (await rig.readiness()) === 503);
    await heal(rig);
    const rejected = await rig.post(ORDER);
    // The workflow has finished its steps and is retrying the write of its outcome.
    await until(async () => {
      const { raw } = await rig.temporal.workflow.getHandle(String(open.json['sagaId'])).describe();
      return raw.pendingActivities?.some(({ attempt }) => (attempt ?? 0) >= 2) ?? false;
    });

    await rig.databases.orders.start();

    assert.deepEqual(
      [rejected.status, rejected.json['type']],
      [503, '/problems/store-unavailable'],
    );
    assert.ok(rejected.headers.has('retry-after'));
    await until(async () => (await rig.readiness()) === 200);
    assert.equal(await ended(rig, orderId), 'confirmed');
    await assertBoughtOnce(rig, orderId);
  }).timeout(240_000);

  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    it(`resumes open orders when Temporal is stopped by ${signal} and restarted`, async () => {
      await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
      const [open, soldOut] = await Promise.all([
        rig.post(ORDER, { headers: ASYNC }),
        rig.post(SOLD_OUT, { headers: ASYNC }),
      ]);
      const ids = [open, soldOut].map(({ json }) => String(json['orderId']));
      for (const id of ids) {
        await until(async () => (await rig.payment.calls(id)).length > 0);
      }
      await rig.temporalServer.end(signal);
      await rig.payment.faults([]);
      const key = randomUUID();
      const rejected = await rig.post(ORDER, { key });
      await rig.payment.release();
      await rig.temporalServer.start();

      const retry = await retried(() => rig.post(ORDER, { key, headers: WAIT }));

      assert.deepEqual(
        [rejected.status, rejected.json['type']],
        [503, '/problems/engine-unavailable'],
      );
      assert.deepEqual([retry.status, retry.json['orderId']], [201, rejected.json['orderId']]);
      assert.equal(await ended(rig, ids[0]!), 'confirmed');
      await assertBoughtOnce(rig, ids[0]!);
      assert.equal(await ended(rig, ids[1]!), 'cancelled');
      assert.deepEqual(await rig.payment.kinds(ids[1]!), ['charge', 'refund']);
    }).timeout(240_000);
  }

  it('responds to all 200 clients when statements are slow and connections are few', async () => {
    // With 200 orders on one machine, an order can wait long for its turn. It must not time out.
    const longDeadlineApi = await rig.another('api', { env: { STEP_DEADLINE_MS: '600000' } });
    await longDeadlineApi.start();
    const post = (key: string) =>
      rig.post(ORDER, { key, headers: ASYNC, api: longDeadlineApi.url });
    rig.links['api-postgres'].disturb('slow');
    const keys = Array.from({ length: 200 }, () => randomUUID());

    const responses = await Promise.all(keys.map(post));
    await rig.links['api-postgres'].heal();

    for (const { status, headers } of responses) {
      assert.ok(status === 202 || status === 503, `${status}`);
      assert.ok(headers.has('retry-after'));
    }
    const repeated = await Promise.all(keys.map((key) => retried(() => post(key))));
    await longDeadlineApi.kill();
    const orders = new Set(repeated.map(({ json }) => String(json['orderId'])));
    assert.equal(orders.size, keys.length);
    for (const orderId of orders) {
      assert.equal(await ended(rig, orderId), 'confirmed');
      await assertBoughtOnce(rig, orderId);
    }
  }).timeout(240_000);
});
