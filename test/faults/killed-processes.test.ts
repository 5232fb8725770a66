import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ended } from '../support/money.ts';
import { until } from '../support/until.ts';
import { retried } from '../support/wire.ts';
import { load } from './load.ts';
import { assertBoughtOnce, ASYNC, untilOrderExists, isStarted, ORDER, WAIT } from './orders.ts';
import { sharedRig } from './rig.ts';
import type { Rig } from './rig.ts';

describe('faults: a process is killed, suspended or stopped', () => {
  let rig: Rig;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await sharedRig();
  });
  afterEach(() => rig.heal());

  it('starts an order, on a retry or unprompted, if the API died between the idempotency record and the workflow start', async () => {
    // Otherwise the reconciler would start both orders before the retry.
    rig.roles.worker.suspend();
    const [retriedKey, forgottenKey] = [randomUUID(), randomUUID()];
    rig.links['api-temporal'].disturb('swallow-requests');
    const lost = [retriedKey, forgottenKey].map((key) =>
      rig.post(ORDER, { key }).catch(() => undefined),
    );
    const orders = await Promise.all(
      [retriedKey, forgottenKey].map((key) => untilOrderExists(rig, key)),
    );
    await rig.roles.api.kill();
    await Promise.all(lost);
    await rig.links['api-temporal'].heal();
    await rig.roles.api.start();

    const retrying = retried(() => rig.post(ORDER, { key: retriedKey, headers: WAIT }));
    await until(() => isStarted(rig, orders[0]!.workflowId));
    assert.equal(await isStarted(rig, orders[1]!.workflowId), false);
    rig.roles.worker.resume();
    const retry = await retrying;

    assert.deepEqual([retry.status, retry.json['orderId']], [201, orders[0]?.orderId]);
    for (const { orderId } of orders) {
      assert.equal(await ended(rig, orderId), 'confirmed');
      await assertBoughtOnce(rig, orderId);
    }
  }).timeout(240_000);

  it('finds the workflow if the API died before Temporal acknowledged its start', async () => {
    const key = randomUUID();
    await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    rig.links['api-temporal'].disturb('swallow-replies');
    const lost = rig.post(ORDER, { key }).catch(() => undefined);
    const { orderId, workflowId } = await untilOrderExists(rig, key);
    await until(() => isStarted(rig, workflowId));
    await rig.roles.api.kill();
    await lost;
    await rig.links['api-temporal'].heal();
    await rig.roles.api.start();

    const running = await retried(() => rig.post(ORDER, { key }));
    await rig.payment.faults([]);
    await rig.payment.release();
    const retry = await retried(() => rig.post(ORDER, { key, headers: WAIT }));

    assert.deepEqual(
      [running.status, running.json['type']],
      [409, '/problems/request-in-progress'],
    );
    assert.deepEqual([retry.status, retry.json['orderId']], [201, orderId]);
    await assertBoughtOnce(rig, orderId);
  }).timeout(240_000);

  it('replays a stored response if the API died before the client received it', async () => {
    const key = randomUUID();
    rig.links['client-api'].disturb('swallow-replies');
    const lost = rig.post(ORDER, { key, headers: WAIT }).catch(() => undefined);
    const { orderId } = await untilOrderExists(rig, key);
    await until(async () => {
      const { rows } = await rig.ordersPool.query(
        'select from claims where resource_id = $1 and answer_status is not null',
        [orderId],
      );
      return rows.length === 1;
    });
    await rig.roles.api.kill();
    await lost;
    await rig.links['client-api'].heal();
    await rig.roles.api.start();

    const retry = await retried(() => rig.post(ORDER, { key }));

    assert.deepEqual([retry.status, retry.json['orderId']], [201, orderId]);
    assert.equal(retry.headers.get('idempotent-replayed'), 'true');
    await assertBoughtOnce(rig, orderId);
  }).timeout(240_000);

  it('charges once when the worker is killed before the charge reaches the service', async () => {
    rig.links['worker-payment'].disturb('swallow-requests');
    const { json } = await rig.post(ORDER, { headers: ASYNC });
    const [orderId, workflowId] = [String(json['orderId']), String(json['sagaId'])];
    // The call follows the task's start within milliseconds, and a dropped call hangs until its
    // timeout.
    await until(async () => {
      const { events } = await rig.temporal.workflow.getHandle(workflowId).fetchHistory();
      return events?.some((event) => Boolean(event.workflowTaskStartedEventAttributes)) ?? false;
    });
    await rig.roles.worker.kill();
    assert.deepEqual(await rig.payment.calls(orderId), []);

    await rig.links['worker-payment'].heal();
    await rig.roles.worker.start();

    assert.equal(await ended(rig, orderId), 'confirmed');
    await assertBoughtOnce(rig, orderId);
  }).timeout(240_000);

  it('charges once when a suspended worker resumes after another has done its work', async () => {
    const second = await rig.another('worker');
    await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const { json } = await rig.post(ORDER, { headers: ASYNC });
    const orderId = String(json['orderId']);
    await until(async () => (await rig.payment.calls(orderId)).length > 0);
    rig.roles.worker.suspend();
    await rig.payment.faults([]);
    await second.start();

    const status = await ended(rig, orderId);
    await rig.payment.release();
    rig.roles.worker.resume();

    assert.equal(status, 'confirmed');
    // The resumed worker must still work. Once it completes a new order, its stale call has reached
    // the service too.
    await second.kill();
    const after = await retried(() => rig.post(ORDER, { headers: WAIT }));
    assert.equal(after.status, 201);
    assert.equal(await ended(rig, orderId), 'confirmed');
    const calls = await rig.payment.calls(orderId);
    assert.ok(calls.length >= 2, 'both workers have called');
    assert.equal(new Set(calls.map(({ key }) => key)).size, 1);
    await assertBoughtOnce(rig, orderId);
  }).timeout(240_000);

  it('loses and duplicates nothing when the API and the worker are stopped in turn under load', async () => {
    const clients = load(rig, 8);
    const exits = [];
    for (const role of ['api', 'worker'] as const) {
      const before = clients.responses.length;
      await until(() => clients.responses.length > before + 8);
      exits.push(await rig.roles[role].stop());
      await rig.roles[role].start();
    }
    const orders = await clients.stop();

    assert.deepEqual(new Set(exits.map(({ code }) => code)), new Set([0]));
    for (const status of clients.statuses) assert.ok([201, 202, 503].includes(status), `${status}`);
    for (const orderId of orders) {
      assert.equal(await ended(rig, orderId), 'confirmed');
      await assertBoughtOnce(rig, orderId);
    }
  }).timeout(240_000);
});
