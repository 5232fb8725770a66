import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { untilMoreRuns } from '../support/background.ts';
import { ended } from '../support/money.ts';
import { until } from '../support/until.ts';
import { createClock } from './faketime.ts';
import { assertBoughtOnce, assertHolds, ASYNC, untilOrderExists, ORDER, WAIT } from './orders.ts';
import { startRig } from './rig.ts';
import type { Rig } from './rig.ts';
import { FAST } from './servers.ts';

describe('faults: a clock jumps', () => {
  let rig: Rig;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await startRig({ env: { PURGE_INTERVAL_SECONDS: '1' } });
  });
  after(() => rig.stop());
  afterEach(async () => {
    // `heal` restarts the killed processes on the real clock.
    await Promise.all([rig.roles.api.kill(), rig.roles.worker.kill()]);
    await rig.databases.orders.end(FAST);
    await rig.heal();
    await until(async () => (await rig.readiness()) === 200);
  });

  const untilPurged = () => untilMoreRuns(rig.temporal, 'purgeClaims-orders', 2);
  const countRecords = async (key: string): Promise<number> => {
    const { rowCount } = await rig.ordersPool.query(
      'select from claims where idempotency_key = $1',
      [key],
    );
    return rowCount ?? 0;
  };

  it('expires no key when the API and worker clocks jump a day ahead and back', async () => {
    const clock = await createClock(rig.folder, 'roles');
    for (const role of ['api', 'worker'] as const) {
      await rig.roles[role].stop();
      await rig.roles[role].start(clock.env);
    }
    const key = randomUUID();
    const first = await rig.post(ORDER, { key, headers: WAIT });
    assert.equal(first.status, 201);

    for (const offset of ['+25h', '+0', '-25h', '+0']) {
      await clock.set(offset);
      await untilPurged();
      // Check this first, because a request with a purged key recreates the idempotency record.
      assert.equal(await countRecords(key), 1, offset);
      const again = await rig.post(ORDER, { key });
      const other = await rig.post({ ...ORDER, amount: 1 }, { key });
      const fresh = await rig.post(ORDER, { headers: WAIT });

      assert.deepEqual([again.status, again.text], [201, first.text], offset);
      assert.deepEqual(
        [other.status, other.json['type']],
        [409, '/problems/idempotency-key-reused'],
      );
      assert.equal(fresh.status, 201);
      await assertBoughtOnce(rig, String(fresh.json['orderId']));
      await until(async () => (await rig.readiness()) === 200);
    }
  }).timeout(240_000);

  it('purges only finished keys when the Postgres clock jumps a day ahead, and resumes orders when it jumps back', async () => {
    const clock = await createClock(rig.folder, 'postgres');
    const [finished, open] = [randomUUID(), randomUUID()];
    const first = await rig.post(ORDER, { key: finished, headers: WAIT });
    await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    await rig.post(ORDER, { key: open, headers: ASYNC });
    const { orderId } = await untilOrderExists(rig, open);
    await rig.databases.orders.end(FAST);
    await clock.set('+25h');
    await rig.databases.orders.start(clock.env);
    await until(async () => (await countRecords(finished)) === 0);
    await untilPurged();

    const again = await rig.post(ORDER, { key: finished });
    assert.equal(await countRecords(open), 1);
    assert.deepEqual([again.status, again.text], [201, first.text]);
    // Rows written now have future timestamps once the clock is set back.
    const ahead = await rig.post(ORDER, { headers: ASYNC });
    await clock.set('+0');
    for (const { workflowId, id } of [
      { id: orderId, workflowId: (await untilOrderExists(rig, open)).workflowId },
      { id: String(ahead.json['orderId']), workflowId: String(ahead.json['sagaId']) },
    ]) {
      await rig.temporal.workflow.getHandle(workflowId).terminate('by an operator');
      const status = await ended(rig, id);
      assert.equal(status, 'cancelled');
      await assertHolds(rig, id, status);
    }
  }).timeout(240_000);
});
