import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import * as fc from 'fast-check';
import { heal } from '../support/heal.ts';
import { ended, held } from '../support/money.ts';
import { SEED } from '../support/seed.ts';
import { until } from '../support/until.ts';
import { retried } from '../support/wire.ts';
import { workerInNamespace } from './network-namespace.ts';
import {
  ALL,
  assertBoughtOnce,
  assertHolds,
  ASYNC,
  attemptsOf,
  untilOrderExists,
  NOTHING,
  ORDER,
  WAIT,
} from './orders.ts';
import type { Program } from './program.ts';
import { LINKS, sharedRig } from './rig.ts';
import type { Rig } from './rig.ts';

describe('faults: a connection between two processes is cut, slow or corrupted', () => {
  let rig: Rig;
  /** An API whose steps have a deadline of a few seconds. */
  let shortDeadlineApi: Program & { readonly url: string };

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await sharedRig();
    shortDeadlineApi = await rig.another('api', {
      env: { STEP_DEADLINE_MS: '4000', ATTENTION_AFTER_SECONDS: '900' },
    });
    await shortDeadlineApi.start();
  });
  after(() => shortDeadlineApi.kill());
  afterEach(() => rig.heal());

  async function place(
    api = rig.apiUrl,
  ): Promise<{ readonly orderId: string; readonly workflowId: string }> {
    const { status, json } = await rig.post(ORDER, { api, headers: ASYNC });
    assert.equal(status, 202);
    return { orderId: String(json['orderId']), workflowId: String(json['sagaId']) };
  }

  for (const [name, disturbance] of [
    ['swallowed', 'swallow-replies'],
    ['reset', 'lose-replies'],
    ['truncated', 'truncate'],
  ] as const) {
    for (const service of ['payment', 'inventory'] as const) {
      it(`has one effect when responses from ${service} are ${name}`, async () => {
        const link = rig.links[`worker-${service}`];
        link.disturb(disturbance);
        const { orderId } = await place();
        await until(async () => (await rig[service].calls(orderId)).length >= 2);
        await link.heal();

        assert.equal(await ended(rig, orderId), 'confirmed');
        const calls = await rig[service].calls(orderId);
        assert.equal(calls.filter(({ effect }) => effect).length, 1);
        assert.equal(new Set(calls.map(({ key }) => key)).size, 1);
        await assertBoughtOnce(rig, orderId);
      }).timeout(240_000);
    }
  }

  it('writes no ledger entry while connections are refused, and confirms the order afterwards', async () => {
    await rig.links['worker-payment'].close();
    const { orderId, workflowId } = await place();
    await until(async () => (await attemptsOf(rig, workflowId)) >= 2);
    assert.deepEqual(await rig.payment.calls(orderId), []);
    assert.deepEqual(await held(rig, orderId), NOTHING);

    await rig.links['worker-payment'].heal();

    assert.equal(await ended(rig, orderId), 'confirmed');
    await assertBoughtOnce(rig, orderId);
  }).timeout(240_000);

  it('moves no money when charges and their voids arrive late and together', async () => {
    rig.links['worker-payment'].disturb('stall');
    const orders = await Promise.all(Array.from({ length: 5 }, () => place(shortDeadlineApi.url)));
    // Wait until each step has timed out and two attempts of its compensation are queued behind the
    // charge.
    await until(async () => {
      const states = await Promise.all(orders.map(({ orderId }) => rig.get(`/orders/${orderId}`)));
      return states.every(({ json }) => json['status'] !== 'processing');
    });
    await until(async () => {
      const attempts = await Promise.all(orders.map((one) => attemptsOf(rig, one.workflowId)));
      return attempts.every((count) => count >= 2);
    });

    await rig.links['worker-payment'].heal();

    for (const { orderId } of orders) {
      assert.equal(await ended(rig, orderId), 'cancelled');
      assert.deepEqual(await held(rig, orderId), NOTHING);
      const calls = await rig.payment.calls(orderId);
      assert.ok(calls.some(({ operation }) => operation === 'charge'));
    }
  }).timeout(240_000);

  for (const way of ['by a closed connection', 'by dropped packets'] as const) {
    it(`charges once when the worker is cut off from Temporal during a charge, ${way}`, async () => {
      const connection =
        way === 'by a closed connection'
          ? { ...rig.links['worker-temporal'], remove: () => Promise.resolve() }
          : await workerInNamespace(rig);
      try {
        await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
        const { orderId, workflowId } = await place();
        await until(async () => (await rig.payment.calls(orderId)).length > 0);
        await connection.close();
        await heal(rig);
        // Wait for a timeout of the workflow task, or of the activity if the order got that far.
        await until(async () => {
          const { events } = await rig.temporal.workflow.getHandle(workflowId).fetchHistory();
          const isTimedOut = events?.some((event) => event.workflowTaskTimedOutEventAttributes);
          return isTimedOut === true || (await attemptsOf(rig, workflowId)) >= 2;
        });

        await connection.heal();

        assert.equal(await ended(rig, orderId), 'confirmed');
        await assertBoughtOnce(rig, orderId);
      } finally {
        await connection.remove();
      }
    }).timeout(240_000);
  }

  it('loses and duplicates nothing when all connections are cut one by one and restored in another order', async () => {
    const seed = Number(process.env['FAULTS_SEED'] ?? SEED);
    const everyLink = fc.shuffledSubarray([...LINKS], { minLength: LINKS.length });
    const [cutting = [], restoring = []] = await fc.sample(everyLink, { seed, numRuns: 2 });
    const keys = Array.from({ length: 16 }, () => randomUUID());
    // Keep one order open until all connections are cut. Otherwise the cuts might affect nothing.
    await rig.inventory.faults([{ operation: 'reserve', fault: 'hold' }]);
    const placing = keys.map((key) => retried(() => rig.post(ORDER, { key, headers: WAIT })));
    const { orderId } = await untilOrderExists(rig, keys[0]!);
    await rig.inventory.faults([{ operation: 'reserve', orderId, fault: 'hold' }]);

    for (const name of cutting) {
      await rig.links[name].close();
      // Let some orders make progress before the next cut.
      await rig.payment.json('/calls');
    }
    const open = await rig.ordersPool.query(
      'select from claims where idempotency_key = any($1) and answer_status is null',
      [keys],
    );
    assert.ok((open.rowCount ?? 0) > 0, `FAULTS_SEED=${seed}`);
    await rig.inventory.faults([]);
    for (const name of restoring) await rig.links[name].heal();

    const responses = await Promise.all(placing);
    const ids = new Set(responses.map(({ json }) => String(json['orderId'])));
    assert.equal(ids.size, keys.length, `FAULTS_SEED=${seed}`);
    for (const orderId of ids) await assertHolds(rig, orderId, await ended(rig, orderId));
  }).timeout(240_000);

  it('refunds a charge whose response never arrived', async () => {
    rig.links['worker-payment'].disturb('swallow-replies');
    const { orderId } = await place(shortDeadlineApi.url);
    await until(async () => (await rig.payment.kinds(orderId)).includes('refund'));
    assert.equal((await rig.get(`/orders/${orderId}`)).json['status'], 'compensating');
    await rig.links['worker-payment'].heal();

    assert.equal(await ended(rig, orderId), 'cancelled');
    const { json } = await rig.get(`/orders/${orderId}`);
    assert.equal(json['reason'], 'payment-unavailable');
    assert.deepEqual(await rig.payment.kinds(orderId), ['charge', 'refund']);
    assert.deepEqual(await held(rig, orderId), NOTHING);
    // A later order is not affected.
    const after = await rig.post(ORDER, { headers: WAIT });
    assert.deepEqual(await held(rig, String(after.json['orderId'])), ALL);
  }).timeout(240_000);
});
