import assert from 'node:assert/strict';
import { chmod, rm } from 'node:fs/promises';
import { randomUUID } from 'node:crypto';
import { spaceChecks } from '../../src/cli/doctor/postgres-checks.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { onDatabases } from '../support/doctor.ts';
import { temporaryFolder } from '../support/cleanup.ts';
import { ended } from '../support/money.ts';
import { until } from '../support/until.ts';
import { retried } from '../support/wire.ts';
import { assertBoughtOnce, assertHolds, ASYNC, ORDER, WAIT } from './orders.ts';
import { startRig } from './rig.ts';
import type { Rig } from './rig.ts';
import { onSmallDisk } from './small-disk.ts';
import type { SmallDisk } from './small-disk.ts';
import type { DatabaseServer, Server } from './servers.ts';

describe('faults: a disk is full', () => {
  let rig: Rig;
  let payment: SmallDisk<DatabaseServer>;
  let temporal: SmallDisk<Server>;
  let folder: string;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    folder = temporaryFolder('disks');
    await chmod(folder, 0o711);
    [payment, temporal] = await Promise.all([
      onSmallDisk(folder, 'payment', 120),
      onSmallDisk(folder, 'temporal', 120),
    ]);
    rig = await startRig({ servers: { payment: payment.server, temporal: temporal.server } });
  });
  afterEach(async () => {
    await Promise.all([payment.free(), temporal.free()]);
    await rig.heal();
  });
  after(async () => {
    await rig.stop();
    await Promise.all([payment.remove(), temporal.remove()]);
    await rm(folder, { recursive: true, force: true });
  });

  it('fails the check of doctor until there is space again', async () => {
    const config = parseConfig({ PAYMENT_DATABASE_URL: payment.server.url() });
    const checkSpace = () =>
      onDatabases(config, (databases) => Promise.all(spaceChecks(databases)));

    await payment.fill();
    const [full] = await checkSpace();
    await payment.free();
    const [freed] = await checkSpace();

    assert.deepEqual([full?.state, freed?.state], ['fail', 'ok']);
    assert.match(full!.detail, /a write that needs new space fails: .*could not extend file/);
  });

  it('confirms no unpaid order while the payment ledger’s disk is full, and recovers', async () => {
    await payment.fill();
    const responses = [];
    // Place orders until the ledger fails to allocate a page.
    for (let rejected = false; !rejected;) {
      const batch = await Promise.all(
        Array.from({ length: 10 }, () => rig.post(ORDER, { headers: { prefer: 'wait=2' } })),
      );
      responses.push(...batch);
      const ids = batch.map(({ json }) => String(json['orderId']));
      const calls = (await Promise.all(ids.map((id) => rig.payment.calls(id)))).flat();
      rejected = calls.some(({ status }) => (status ?? 0) >= 500);
    }
    await payment.free();
    await payment.server.start();

    for (const { status, json } of responses) {
      assert.ok([201, 202, 502].includes(status), `${status}`);
      const orderId = String(json['orderId']);
      const end = await ended(rig, orderId);
      if (status === 201) assert.equal(end, 'confirmed');
      await assertHolds(rig, orderId, end);
    }
    const after = await rig.post(ORDER, { headers: WAIT });
    assert.equal(after.status, 201);
  }).timeout(240_000);

  it('accepts no order that it cannot start while Temporal’s disk is full, and recovers', async () => {
    const before = await Promise.all(
      Array.from({ length: 5 }, () => rig.post(ORDER, { headers: ASYNC })),
    );
    await temporal.fill();
    const keys: string[] = [];
    const responses = [];
    for (let rejected = false; !rejected;) {
      const key = randomUUID();
      keys.push(key);
      const response = await rig.post(ORDER, { key, headers: ASYNC });
      responses.push({ ...response, atMs: Date.now() });
      rejected = response.status === 503;
    }
    await temporal.free();
    await temporal.server.start();

    const ids = new Set([...before, ...responses].map(({ json }) => String(json['orderId'])));
    const retries = await Promise.all(
      keys.map((key) => retried(() => rig.post(ORDER, { key, headers: WAIT }))),
    );
    for (const { status, json } of retries) {
      assert.equal(status, 201);
      assert.ok(ids.has(String(json['orderId'])));
    }
    // Each accepted order was started before its response, not by the retry.
    for (const { json, atMs } of responses.filter(({ status }) => status === 202)) {
      const workflow = rig.temporal.workflow.getHandle(String(json['sagaId']));
      assert.ok((await workflow.describe()).startTime.getTime() <= atMs);
    }
    for (const orderId of ids) {
      assert.equal(await ended(rig, orderId), 'confirmed');
      await assertBoughtOnce(rig, orderId);
    }
    await until(async () => (await rig.readiness()) === 200);
  }).timeout(240_000);
});
