import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { StepRecord } from '../../src/saga/common/index.ts';
import { failTasks } from '../support/fail-tasks.ts';
import { ended, held } from '../support/money.ts';
import { startOrderRuns } from '../support/order-runs.ts';
import { anInput, anOrder, memoOf } from '../support/orders.ts';
import { whileRowIsLocked } from '../support/row-lock.ts';
import { until } from '../support/until.ts';
import { untilOrderExists, NOTHING, ORDER, SOLD_OUT } from './orders.ts';
import { sharedRig } from './rig.ts';
import type { Rig } from './rig.ts';

describe('faults: a workflow closes before its order ends, or runs for a long time', () => {
  let rig: Rig;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await sharedRig();
  });
  afterEach(() => rig.heal());

  it('compensates an order whose workflow timed out after the charge', async () => {
    // The product sets no execution timeout, so the test starts the workflow before the API can.
    const key = randomUUID();
    // Keep the workflow open until its worker stops. After that, only the timeout can close it.
    await rig.inventory.faults([{ operation: 'reserve', fault: 'error-before' }]);
    await rig.roles.worker.stop();
    await rig.links['api-temporal'].close();
    const rejected = await rig.post(ORDER, { key });
    assert.equal(rejected.status, 503);
    const { orderId, workflowId } = await untilOrderExists(rig, key);
    // The reconciler skips an order whose row is locked.
    await whileRowIsLocked(rig.ordersPool, orderId, async () => {
      await rig.roles.worker.start();
      await rig.temporal.workflow.start('placeOrder', {
        workflowId,
        taskQueue: 'orders',
        ...(await startOf(key, orderId, workflowId)),
        // Long enough for the charge, even on a busy machine.
        workflowExecutionTimeout: '20s',
      });
      await until(async () => (await rig.payment.kinds(orderId)).includes('charge'));
      await rig.roles.worker.stop();
    });
    await until(async () => {
      const { status } = await rig.temporal.workflow.getHandle(workflowId).describe();
      return status.name === 'TIMED_OUT';
    });
    await rig.inventory.faults([]);
    await rig.roles.worker.start();
    await rig.links['api-temporal'].heal();

    assert.equal(await ended(rig, orderId), 'cancelled');
    assert.deepEqual(await rig.payment.kinds(orderId), ['charge', 'refund']);
    assert.deepEqual(await held(rig, orderId), NOTHING);
    const response = await rig.post(ORDER, { key });
    assert.deepEqual([response.status, response.json['type']], [422, '/problems/order-cancelled']);
  }).timeout(240_000);

  it('keeps an operator’s resolve when the workflow’s tasks keep failing', async () => {
    await rig.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    const { json } = await rig.post(SOLD_OUT);
    const orderId = String(json['orderId']);
    const workflow = rig.temporal.workflow.getHandle(String(json['sagaId']));
    const order = async () => (await rig.get(`/orders/${orderId}`)).json;
    await until(async () => (await order())['status'] === 'needs_attention');
    await rig.roles.worker.stop();

    const resolved = await rig.send(`/orders/${orderId}/undo/resolve`, {
      token: 'ops-token',
      body: { step: 'payment', who: 'ada', why: 'paid back by hand', paidOutside: true },
    });
    await failTasks(workflow, 4);
    await rig.payment.faults([]);
    const cancelled = await rig.send(`/orders/${orderId}/cancel`);
    await rig.roles.worker.start();

    assert.deepEqual([resolved.status, cancelled.status], [202, 202]);
    assert.equal(await ended(rig, orderId), 'cancelled');
    assert.equal((await workflow.describe()).status.name, 'TERMINATED');
    assert.deepEqual(await rig.payment.kinds(orderId), ['charge'], 'no second refund');
    const { reason, steps } = await order();
    const [payment] = steps as StepRecord[];
    assert.deepEqual([reason, payment?.compensationState], ['resolved-by-operator', 'resolved']);
    assert.deepEqual(
      payment?.interventions?.map(({ action, who, why }) => [action, who, why]),
      [['resolve', 'ada', 'paid back by hand']],
    );
  }).timeout(240_000);

  it('keeps the history short through 100 attempts of a compensation', async () => {
    const failures = 100;
    const runs = await startOrderRuns();
    try {
      const { handle } = await runs.start({
        payment: 'done',
        inventory: 'refused',
        undoFails: ({ nth }) => (nth <= failures ? 'pass' : undefined),
      });

      const outcome = await handle.result();

      assert.equal(outcome.status, 'cancelled');
      // The time-skipping server records an event for each skip. A real server does not.
      const { events = [] } = await handle.fetchHistory();
      const written = (events ?? []).filter(
        (event) => !event.workflowExecutionTimeSkippingTransitionedEventAttributes,
      );
      assert.ok(written.length < 50, `${written.length} events`);
    } finally {
      await runs.stop();
    }
  }).timeout(240_000);

  /** Returns the input and memo that the API would use to start the workflow for this key. */
  async function startOf(key: string, orderId: string, workflowId: string) {
    const { rows } = await rig.ordersPool.query<{
      tenant: string;
      scope: string;
      key_digest: string;
      request_hash: string;
    }>('select tenant, scope, key_digest, request_hash from claims where idempotency_key = $1', [
      key,
    ]);
    const [row] = rows;
    assert.ok(row);
    const record = {
      tenant: row.tenant,
      scope: row.scope,
      keyDigest: row.key_digest,
      requestHash: row.request_hash,
    };
    const order = anOrder({ orderId });
    const input = {
      ...anInput(order, { stepTimeoutMs: 1_000, stepDeadlineMs: 60_000 }),
      workflowId,
      record: record,
    };
    return { args: [input], memo: memoOf(input) };
  }
});
