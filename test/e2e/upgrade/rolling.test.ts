import assert from 'node:assert/strict';
import { load } from '../../faults/load.ts';
import { assertBoughtOnce, ORDER, SOLD_OUT, WAIT } from '../../faults/orders.ts';
import type { Program } from '../../faults/program.ts';
import { startRig } from '../../faults/rig.ts';
import type { Rig } from '../../faults/rig.ts';
import { ended } from '../../support/money.ts';
import { place, resend } from '../../support/placed.ts';
import { unreplayable } from '../../support/replay.ts';
import { until } from '../../support/until.ts';
import { apiClient, bytesOf, retried } from '../../support/wire.ts';
import { BUILD_TIMEOUT_MS, LAST_RELEASE, releasedBuild } from './released-build.ts';
import { LOST_RESERVATION_RESPONSE, REJECTED_REFUND, settingsOf } from './scenarios.ts';
import { compensationOf } from './staged-orders.ts';
import { confirmedOrder, requestRefund } from './staged-refunds.ts';
import { assertSettles, untilStuck } from './stuck-calls.ts';
import { hasReached, ledgersOf } from './system.ts';

// One deploy, as the chart and Compose make it. Each test is a phase, and builds on the one before.
describe('a rolling deploy from the last release', function () {
  this.timeout(300_000);
  let old: Rig;
  /** The same servers, seen through an API of the current build. */
  let current: Rig;
  let workers: Record<'old' | 'new', Program>;

  const services = () => ({ PAYMENT_URL: old.environment('worker')['PAYMENT_URL']! });

  before(async function () {
    this.timeout(BUILD_TIMEOUT_MS);
    const root = await releasedBuild(LAST_RELEASE);
    old = await startRig({ env: settingsOf(LAST_RELEASE), root });
    // For a resolve, the API reads the payment, which the rig does not set up.
    await old.roles.api.stop();
    await old.roles.api.start(services());
  });
  after(() => old.stop());

  it('migrates under the old processes', () => underLoad(old, () => old.migrate()));

  it('lets an API and a worker of each release serve the same orders', () =>
    underLoad(old, async () => {
      const [api, worker] = [await old.another('api'), await old.another('worker')];
      await Promise.all([api.start(services()), worker.start()]);
      current = { ...old, apiUrl: api.url, ...apiClient(api.url) };
      workers = { old: old.roles.worker, new: worker };

      for (const starter of [old, current]) {
        await assertOneOrder(starter, ORDER, 201, ['charge', 'reserve']);
        await assertOneOrder(starter, SOLD_OUT, 422, ['charge', 'refund']);
      }
    }));

  it('warns that the old API ignores a pause', async () => {
    const { json } = await current.send('/checkout/pause', {
      token: 'ops-token',
      body: { why: 'test' },
    });
    const statuses = [
      (await old.post(ORDER, { headers: WAIT })).status,
      (await current.post(ORDER)).status,
    ];
    await current.send('/checkout/resume', { token: 'ops-token' });

    assert.deepEqual(statuses, [201, 503]);
    assert.equal(String(json['warning']).match(/"order-saga api /g)?.length, 1);
  });

  for (const [first, second] of [
    ['old', 'new'],
    ['new', 'old'],
  ] as const) {
    it(`lets the ${second} worker finish what the ${first} processes have begun`, async () => {
      const api = first === 'old' ? old : current;
      await workers[second].stop();
      const { midStep, stuck, refunded, refundCall } = await leaveOpen(api);
      await workers[first].stop();
      await Promise.all([old.payment.faults([]), old.inventory.faults([])]);

      await workers[second].start();

      await assertSettles(api, compensationOf(stuck), 'resolve');
      await assertSettles(api, refundCall, 'retry');
      assert.deepEqual(
        [await ended(api, midStep), await ended(api, stuck)],
        ['confirmed', 'cancelled'],
      );
      assert.deepEqual(
        await Promise.all([midStep, stuck, refunded].map((id) => ledgersOf(api, id))),
        [['charge', 'reserve'], ['charge'], ['charge', 'refund', 'reserve']],
      );
    });
  }

  it('lets an old worker end a pending refund that relies on wait checks', async () => {
    const { orderId } = await place(current, { ...ORDER, paymentMethod: 'pm_refund_pending' });
    await ended(current, orderId);
    const accepted = await requestRefund(current, orderId, { amount: 300 }, 'respond-async');
    const read = async () => (await current.get(accepted.headers.get('location')!)).json;
    // The second call is the last one that the workflow makes by itself.
    await until(async () => {
      const calls = await old.payment.calls(orderId);
      return calls.filter(({ operation }) => operation === 'refund').length >= 2;
    });

    await old.payment.json(`/demo/orders/${orderId}/refund-result`, {
      method: 'POST',
      body: JSON.stringify({ status: 'succeeded', notify: false }),
    });

    await until(async () => (await read())['status'] === 'succeeded');
    assert.deepEqual(await ledgersOf(current, orderId), ['charge', 'refund', 'reserve']);
  });

  it('lets an old worker honor a withdrawal', async () => {
    const orderId = await confirmedOrder(current);
    await old.payment.faults([REJECTED_REFUND]);
    const body = { amount: 300, restock: true };
    const path = (await requestRefund(current, orderId, body, 'respond-async')).headers.get(
      'location',
    )!;
    await untilStuck(current, { path, step: 'refund' });
    await old.payment.faults([]);

    const { status } = await current.send(`${path}/withdraw`, {
      token: 'ops-token',
      body: { why: 'twice' },
    });

    assert.equal(status, 202);
    await until(async () => (await current.get(path)).json['status'] === 'failed');
    assert.deepEqual(
      [(await current.get(path)).json['failureCode'], await ledgersOf(current, orderId)],
      ['withdrawn', ['charge', 'reserve']],
    );
  });

  it('leaves histories that the current build can replay', async () => {
    assert.deepEqual(await unreplayable(old.temporal), []);
  });

  /** Starts an order, and repeats its key at both APIs at once. */
  async function assertOneOrder(starter: Rig, body: object, status: number, ledgers: string[]) {
    const order = await place(starter, body);
    const responses = await Promise.all(
      [old, current].map((api) => retried(() => resend(api, order, 'wait=60'))),
    );

    assert.deepEqual(bytesOf(responses[0]!), bytesOf(responses[1]!));
    assert.deepEqual(
      [responses[0]!.status, await ledgersOf(old, order.orderId)],
      [status, ledgers],
    );
  }
});

/** Leaves an order in the middle of a step, a stuck compensation and a stuck refund. */
async function leaveOpen(api: Rig) {
  const refunded = await confirmedOrder(api);
  await api.payment.faults([REJECTED_REFUND]);
  const accepted = await requestRefund(api, refunded, { amount: 300 }, 'respond-async');
  const refundCall = { path: accepted.headers.get('location')!, step: 'refund' } as const;
  const stuck = (await place(api, SOLD_OUT)).orderId;
  await Promise.all([untilStuck(api, refundCall), untilStuck(api, compensationOf(stuck))]);
  await api.inventory.faults([LOST_RESERVATION_RESPONSE]);
  const midStep = (await place(api, ORDER)).orderId;
  await until(() => hasReached(api, midStep, LOST_RESERVATION_RESPONSE));
  return { midStep, stuck, refunded, refundCall };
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
