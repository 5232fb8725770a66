import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ROOT } from '../support/build.ts';
import { ended, held } from '../support/money.ts';
import { execute } from '../support/process.ts';
import { resetToStart } from '../support/reset.ts';
import { until } from '../support/until.ts';
import { retried } from '../support/wire.ts';
import { assertBoughtOnce, assertHolds, ASYNC, NOTHING, ORDER, WAIT } from './orders.ts';
import { startRig } from './rig.ts';
import type { Rig } from './rig.ts';
import { FAST } from './servers.ts';
import type { Server } from './servers.ts';

interface Placed {
  readonly key: string;
  readonly orderId: string;
  /** The final response. Undefined while the order is open. */
  readonly text?: string;
}

describe('faults: a backup is restored', () => {
  let rig: Rig;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await startRig();
  });
  after(() => rig.stop());
  afterEach(() => rig.heal());

  it('restores Postgres with Temporal ahead: rows are recreated, and open orders continue', async () => {
    const early = await finished(4);
    const orders = rig.databases.orders;
    await backup(orders, 'orders', FAST);
    const late = await finished(4);
    const open = await heldAtCharge(3);

    await restore(orders, 'orders', FAST);

    await until(async () => (await rig.readiness()) === 200);
    await releaseCharges();
    for (const { orderId } of [...early, ...late, ...open]) {
      assert.equal(await ended(rig, orderId), 'confirmed');
      await assertBoughtOnce(rig, orderId);
    }
    await assertSameResponses([...early, ...late, ...open]);
  }).timeout(240_000);

  it('keeps a confirmed order that is reset and terminated before Postgres is restored', async () => {
    await backup(rig.databases.orders, 'orders', FAST);
    const [order] = await finished(1);
    const workflowId = String((await rig.get(`/orders/${order!.orderId}`)).json['sagaId']);
    await rig.temporal.workflow.result(workflowId);
    await rig.roles.worker.stop();
    // Twice, so that the completed run is not the one that the last reset came from.
    await resetToStart(rig.temporal, workflowId);
    await resetToStart(rig.temporal, workflowId);
    await rig.temporal.workflow.getHandle(workflowId).terminate('by an operator');

    await restore(rig.databases.orders, 'orders', FAST);
    await rig.roles.worker.start();

    assert.equal(await ended(rig, order!.orderId), 'confirmed');
    await assertBoughtOnce(rig, order!.orderId);
    await assertSameResponses([order!]);
  }).timeout(240_000);

  it('restores Temporal with Postgres ahead: finished orders stay, and open orders end once', async () => {
    const atBackup = await heldAtCharge(3);
    const [cancelled] = atBackup.splice(0, 1);
    await backup(rig.temporalServer, 'temporal', 'SIGTERM');
    // These orders end after the backup, one of them with a refund.
    await rig.send(`/orders/${cancelled!.orderId}/cancel`);
    await releaseCharges();
    assert.equal(await ended(rig, cancelled!.orderId), 'cancelled');
    for (const { orderId } of atBackup) assert.equal(await ended(rig, orderId), 'confirmed');
    const late = await finished(4);
    const open = await heldAtCharge(3);

    await restore(rig.temporalServer, 'temporal', 'SIGTERM');

    await until(async () => (await rig.readiness()) === 200);
    await releaseCharges();
    for (const { orderId } of [...atBackup, ...late, ...open]) {
      assert.equal(await ended(rig, orderId), 'confirmed');
      await assertBoughtOnce(rig, orderId);
    }
    // The restored runs continue from the backup, and follow the outcomes stored since.
    await until(async () => (await running()) === 0);
    await assertHolds(rig, cancelled!.orderId, 'cancelled');
    for (const { orderId } of atBackup) await assertBoughtOnce(rig, orderId);
    await assertSameResponses([...late, ...open]);
  }).timeout(240_000);

  it('restores both with the ledgers ahead: a lost order that is compensated manually and retried is charged once', async () => {
    await Promise.all([
      backup(rig.databases.orders, 'orders', FAST),
      backup(rig.temporalServer, 'temporal', 'SIGTERM'),
    ]);
    const [late] = await finished(1);
    const { key, orderId } = late!;
    await Promise.all([rig.roles.api.stop(), rig.roles.worker.stop()]);
    await Promise.all([
      restore(rig.databases.orders, 'orders', FAST),
      restore(rig.temporalServer, 'temporal', 'SIGTERM'),
    ]);
    await rig.roles.worker.start();

    const { PAYMENT_URL, INVENTORY_URL } = rig.environment('worker');
    const reservationKey = `${orderId}:inv`;
    const chargeKey = `${orderId}:pay`;
    await compensate(`${INVENTORY_URL}/releases`, `${orderId}:comp:inv`, {
      orderId,
      reservationKey,
    });
    await compensate(`${PAYMENT_URL}/refunds`, `${orderId}:comp:pay`, { orderId, chargeKey });
    await rig.roles.api.start();

    const again = await retried(() => rig.post(ORDER, { key, headers: WAIT }));
    assert.equal(again.status, 201);
    assert.notEqual(again.json['orderId'], orderId);
    await assertBoughtOnce(rig, String(again.json['orderId']));
    assert.deepEqual(await held(rig, orderId), NOTHING);
  }).timeout(240_000);

  it('restores both from before a resolve: the refund waits until the resolve is repeated', async () => {
    const { api, worker } = rig.roles;
    await rig.payment.faults([{ operation: 'refund', fault: 'error-before', status: 503 }]);
    const soldOut = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
    const orderId = String((await rig.post(soldOut, { headers: ASYNC })).json['orderId']);
    const path = `/orders/${orderId}`;
    const body = { step: 'payment', who: 'ada', why: 'bank transfer', paidOutside: true };
    const resolve = () =>
      retried(() => rig.send(`${path}/undo/resolve`, { body, token: 'ops-token' }));
    await until(async () => (await rig.get(path)).json['status'] === 'needs_attention');
    await Promise.all([
      backup(rig.databases.orders, 'orders', FAST),
      backup(rig.temporalServer, 'temporal', 'SIGTERM'),
    ]);
    assert.equal((await resolve()).status, 202);
    await Promise.all([api.stop(), worker.stop()]);
    await rig.payment.faults([]);
    await Promise.all([
      restore(rig.databases.orders, 'orders', FAST),
      restore(rig.temporalServer, 'temporal', 'SIGTERM'),
    ]);

    const manual = await readFile(join(ROOT, 'docs/backups.md'), 'utf8');
    await rig.ordersPool.query(/update persistent_calls.*/.exec(manual)![0]);
    await Promise.all([api.start(), worker.start()]);
    await until(async () => (await rig.get(path)).text.includes('from before a restore'));
    assert.equal((await resolve()).status, 202);

    assert.equal(await ended(rig, orderId), 'cancelled');
    const calls = await rig.payment.calls(orderId);
    assert.deepEqual(
      calls.filter(({ effect }) => effect).map(({ operation }) => operation),
      ['charge'],
    );
  }).timeout(240_000);

  async function compensate(url: string, key: string, body: object): Promise<void> {
    const headers = { 'content-type': 'application/json', 'idempotency-key': key };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.equal(response.status, 200);
  }

  async function finished(count: number): Promise<Placed[]> {
    return Promise.all(
      Array.from({ length: count }, async () => {
        const key = randomUUID();
        const { status, json, text } = await rig.post(ORDER, { key, headers: WAIT });
        assert.equal(status, 201);
        return { key, orderId: String(json['orderId']), text };
      }),
    );
  }

  async function heldAtCharge(count: number): Promise<Placed[]> {
    await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const orders = await Promise.all(
      Array.from({ length: count }, async () => {
        const key = randomUUID();
        const { json } = await rig.post(ORDER, { key, headers: ASYNC });
        return { key, orderId: String(json['orderId']) };
      }),
    );
    for (const { orderId } of orders) {
      await until(async () => (await rig.payment.calls(orderId)).length > 0);
    }
    return orders;
  }

  async function releaseCharges(): Promise<void> {
    await rig.payment.faults([]);
    await rig.payment.release();
  }

  /**
   * Checks that each key replays its client's response, or returns a final one if there was none.
   */
  async function assertSameResponses(orders: readonly Placed[]): Promise<void> {
    for (const { key, orderId, text } of orders) {
      const again = await retried(() => rig.post(ORDER, { key, headers: WAIT }));
      assert.deepEqual([again.status, again.json['orderId']], [201, orderId]);
      if (text !== undefined) assert.equal(again.text, text);
    }
  }

  async function running(): Promise<number> {
    const query = `WorkflowType = 'placeOrder' and ExecutionStatus = 'Running'`;
    return (await rig.temporal.workflow.count(query)).count;
  }

  /** Stops the server, copies its data and restarts it, as docs/backups.md describes. */
  async function backup(server: Server, name: string, signal: NodeJS.Signals): Promise<void> {
    await server.end(signal);
    await copy(server.data(), `${rig.folder}/backup-${name}`);
    await server.start();
    await until(async () => (await rig.readiness()) === 200);
  }

  async function restore(server: Server, name: string, signal: NodeJS.Signals): Promise<void> {
    await server.end(signal);
    await copy(`${rig.folder}/backup-${name}`, server.data());
    await server.start();
  }
});

/** Preserves owners and modes, which Postgres requires. */
async function copy(from: string, to: string): Promise<void> {
  await rm(to, { recursive: true, force: true });
  await execute('cp', ['--archive', from, to]);
}
