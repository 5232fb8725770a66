import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { builtInSteps } from '../../support/added-steps.ts';
import { loseWorkflow } from '../../support/background.ts';
import { heal } from '../../support/heal.ts';
import { ended, held } from '../../support/money.ts';
import { loseRows } from '../../support/records.ts';
import { resetTo, resetToStart } from '../../support/reset.ts';
import { whileRowIsLocked } from '../../support/row-lock.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack, WireResponse } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const ASYNC = { prefer: 'respond-async' };
const NOTHING = { money: 0, reservations: 0 };
const ALL = { money: 1_000, reservations: 1 };

describe('guarantee: no order stays half done', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await shortTimeoutStack();
  });
  afterEach(() => heal(stack));

  /** Places an order whose workflow is blocked in the given step. */
  async function orderHeldAt(operation: 'charge' | 'reserve', key = randomUUID()) {
    const service = operation === 'charge' ? stack.payment : stack.inventory;
    await service.faults([{ operation, fault: 'hold' }]);
    const accepted = await stack.post(ORDER, { key, headers: ASYNC });
    const orderId = String(accepted.json['orderId']);
    await until(async () => (await service.calls(orderId)).length > 0);
    return { accepted, orderId, key, service };
  }

  const workflowOf = ({ json }: WireResponse) =>
    stack.temporal.workflow.getHandle(String(json['sagaId']));

  for (const operation of ['charge', 'reserve'] as const) {
    it(`automatically compensates an order that is terminated while its ${operation} is in flight`, async () => {
      const { accepted, orderId, key, service } = await orderHeldAt(operation);

      await workflowOf(accepted).terminate('by an operator');
      const status = await ended(stack, orderId);
      await service.release();

      assert.equal(status, 'cancelled');
      assert.deepEqual(await held(stack, orderId), NOTHING);
      const response = await stack.post(ORDER, { key });
      assert.deepEqual(
        [response.status, response.json['type'], response.headers.get('idempotent-replayed')],
        [422, '/problems/order-cancelled', 'true'],
      );
    });
  }

  it('repairs a terminated order at the next request of its client', async () => {
    const { accepted, orderId, key } = await orderHeldAt('charge');
    await workflowOf(accepted).terminate('by an operator');

    const response = await stack.post(ORDER, { key, headers: { prefer: 'wait=60' } });

    assert.equal(response.status, 422);
    assert.equal(response.json['orderId'], orderId);
    assert.deepEqual(await held(stack, orderId), NOTHING);
  });

  /**
   * Places an order with both compensations stuck, because the services keep rejecting the calls.
   */
  async function stuckOrder(...rejected: readonly ('charge' | 'reserve')[]) {
    const reject = (operation: 'charge' | 'refund' | 'reserve' | 'release') =>
      ({ operation, fault: 'error-before', status: 400 }) as const;
    await stack.payment.faults([...rejected, 'refund' as const].map(reject));
    await stack.inventory.faults([...rejected, 'release' as const].map(reject));
    const accepted = await stack.post(ORDER, { headers: ASYNC });
    const orderId = String(accepted.json['orderId']);
    const path = `/orders/${orderId}`;
    const steps = async () => builtInSteps((await stack.get(path)).json['steps']);
    await until(async () =>
      (await steps()).every(({ compensationState }) => compensationState === 'stuck'),
    );
    const resolve = async (step: 'payment' | 'inventory') => {
      const paidOutside = step === 'payment' && !rejected.includes('charge');
      const body = { step, who: 'ada', why: 'settled by other means', paidOutside };
      const response = await stack.send(`${path}/undo/resolve`, { token: 'ops-token', body });
      assert.equal(response.status, 202);
    };
    return { accepted, orderId, path, steps, resolve };
  }

  it('does not repeat a resolved compensation when the order is repaired, or when its rows are then lost', async () => {
    const { accepted, orderId, path, steps, resolve } = await stuckOrder('reserve');
    await resolve('payment');
    const isKept = `select from orders where order_id = $1 and steps -> 0 ->> 'compensationState' = 'resolved'`;
    await until(async () => (await stack.ordersPool.query(isKept, [orderId])).rowCount === 1);

    await workflowOf(accepted).terminate('by an operator');
    await heal(stack);

    assert.equal(await ended(stack, orderId), 'cancelled');
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    const [payment] = await steps();
    assert.deepEqual(
      [payment?.compensationState, payment?.interventions?.[0]?.who],
      ['resolved', 'ada'],
    );
    assert.equal((await stack.get(path)).json['reason'], 'resolved-by-operator');

    // Simulate the restore of a backup from before the order.
    await loseRows(stack, { ids: [orderId] });

    assert.equal(await ended(stack, orderId), 'cancelled');
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    assert.equal((await stack.get(path)).json['reason'], 'resolved-by-operator');
  });

  for (const [rejected, kinds] of [
    ['charge', []],
    ['reserve', ['charge']],
  ] as const) {
    it(`does not repeat a resolved compensation when the order is reset: ${rejected} rejected`, async () => {
      const { accepted, orderId, resolve } = await stuckOrder(rejected);
      await resolve('inventory');
      await resolve('payment');
      assert.equal(await ended(stack, orderId), 'cancelled');
      await heal(stack);

      await resetToEach(workflowOf(accepted).workflowId, () => workflowOf(accepted).result());

      assert.deepEqual(await stack.payment.kinds(orderId), kinds);
      assert.deepEqual(await held(stack, orderId), {
        money: kinds.length * 1_000,
        reservations: 0,
      });
      assert.equal(await ended(stack, orderId), 'cancelled');
    });
  }

  /** Resets to each reset point, newest first, so each new run starts from an earlier event. */
  async function resetToEach(workflowId: string, settled: () => Promise<unknown>): Promise<void> {
    let left = Number.POSITIVE_INFINITY;
    while (left > 0) {
      await resetTo(stack.temporal, workflowId, (points) => {
        left = Math.min(left, points.length) - 1;
        return points[left];
      });
      await settled();
    }
  }

  it('restarts an order whose workflow was deleted, and charges once', async () => {
    const { accepted, orderId } = await orderHeldAt('reserve');
    const { sagaId } = accepted.json;

    // Temporal terminates a workflow before it deletes it. The lock keeps the reconciler from
    // seeing the terminated state.
    await whileRowIsLocked(stack.ordersPool, orderId, async () => {
      await loseWorkflow(stack.temporal, String(sagaId));
    });
    await stack.inventory.faults([]);

    assert.equal(await ended(stack, orderId), 'confirmed');
    assert.deepEqual(await held(stack, orderId), ALL);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
  });

  it('starts an order that has an idempotency record but no workflow', async () => {
    const key = randomUUID();
    const rejected = await stack.whileTemporalIsSuspended(() => stack.post(ORDER, { key }));
    assert.equal(rejected.status, 503);

    const orderId = String(rejected.json['orderId']);

    assert.equal(await ended(stack, orderId), 'confirmed');
    assert.deepEqual(await held(stack, orderId), ALL);
  });

  it('recreates the rows that Postgres has lost', async () => {
    const keys = Array.from({ length: 10 }, () => randomUUID());
    const responses = await Promise.all(keys.map((key) => stack.post(ORDER, { key })));
    const ids = responses.map(({ json }) => String(json['orderId']));
    // Simulate the restore of a backup from before these ten orders.
    await loseRows(stack, { ids });

    for (const orderId of ids) assert.equal(await ended(stack, orderId), 'confirmed');

    const again = await Promise.all(keys.map((key) => stack.post(ORDER, { key })));
    assert.deepEqual(
      again.map(({ text }) => text),
      responses.map(({ text }) => text),
    );
    for (const orderId of ids) assert.deepEqual(await held(stack, orderId), ALL);
  });

  it('neither confirms a refunded order nor refunds a confirmed one when workflows are reset', async () => {
    const confirmed = await stack.post(ORDER);
    const sold = await stack.post({ ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] });
    assert.deepEqual([confirmed.status, sold.status], [201, 422]);

    for (const response of [confirmed, sold]) {
      await resetToStart(stack.temporal, workflowOf(response).workflowId);
      await workflowOf(response).result();
    }

    assert.deepEqual(await held(stack, String(confirmed.json['orderId'])), ALL);
    assert.deepEqual(await held(stack, String(sold.json['orderId'])), NOTHING);
    assert.equal(await ended(stack, String(confirmed.json['orderId'])), 'confirmed');
    assert.equal(await ended(stack, String(sold.json['orderId'])), 'cancelled');
  });

  it('needs no operator when a finished order is reset and a service rejects its compensation', async () => {
    const declined = await stack.post({ ...ORDER, paymentMethod: 'pm_declined' });
    const sold = await stack.post({ ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] });
    assert.deepEqual([declined.status, sold.status], [402, 422]);
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    await stack.inventory.faults([{ operation: 'release', fault: 'error-before', status: 400 }]);

    for (const response of [declined, sold]) {
      await resetToStart(stack.temporal, workflowOf(response).workflowId);
      await workflowOf(response).result();
    }

    assert.deepEqual(await held(stack, String(sold.json['orderId'])), NOTHING);
  });

  for (const moment of ['before', 'after'] as const) {
    it(`refunds once when an order is reset to each of its events, ${moment} its refund`, async () => {
      const isBefore = moment === 'before';
      const [fault, other] = isBefore ? ['error-before', 503] : ['drop-after', undefined];
      await stack.payment.faults([{ operation: 'refund', fault, ...(other && { status: other }) }]);
      const body = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
      const key = randomUUID();
      const accepted = await stack.post(body, { key, headers: ASYNC });
      const orderId = String(accepted.json['orderId']);
      await until(async () =>
        (await stack.payment.calls(orderId)).some(
          ({ operation, status }) => operation === 'refund' && (!isBefore || status === 503),
        ),
      );

      await resetToEach(workflowOf(accepted).workflowId, () => Promise.resolve());
      await stack.payment.faults([]);

      assert.equal(await ended(stack, orderId), 'cancelled');
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
      assert.deepEqual(await held(stack, orderId), NOTHING);
      assert.equal((await stack.post(body, { key })).json['type'], '/problems/out-of-stock');
    });
  }

  it('ends an order with one outcome when it is terminated while its confirming commit is blocked', async () => {
    const { accepted, orderId, key, service } = await orderHeldAt('reserve');
    await whileRowIsLocked(stack.ordersPool, orderId, async () => {
      await service.faults([]);
      await service.release();
      await until(async () => (await waiters('key_is_taken')) > 0);
      await workflowOf(accepted).terminate('by an operator');
      // The client's retry starts the repair, whose decision waits for the lock behind the commit.
      await stack.post(ORDER, { key, headers: ASYNC });
      await until(async () => (await waiters('updated_at = o.updated_at')) > 0);
    });

    const { status } = await stack.temporal.workflow
      .getHandle(`repair-${orderId}`)
      .result()
      .then((result) => result as { readonly status: string });
    const response = await stack.post(ORDER, { key });
    assert.equal(await ended(stack, orderId), status);
    assert.equal(response.status, status === 'confirmed' ? 201 : 422);
    assert.deepEqual(await held(stack, orderId), status === 'confirmed' ? ALL : NOTHING);
  });

  it('recovers an order once when its client and two reconcilers race', async () => {
    const terminated = await Promise.all(
      Array.from({ length: 3 }, async () => {
        const { accepted, orderId, key } = await orderHeldAt('reserve');
        await workflowOf(accepted).terminate('by an operator');
        return { orderId, key };
      }),
    );
    await stack.inventory.faults([]);
    const unstarted = await stack.whileTemporalIsSuspended(() =>
      Promise.all(Array.from({ length: 3 }, () => recordOnly())),
    );
    const orders = [...unstarted, ...terminated];

    // Keep the terminated orders open until a reconciler has picked them up too.
    await stack.payment.faults([{ operation: 'refund', fault: 'hold' }]);
    const letThemEnd = async (): Promise<void> => {
      const terminatedIds = terminated.map(({ orderId }) => orderId);
      await until(async () => {
        const { rowCount } = await stack.ordersPool.query(
          'select from orders where order_id = any($1) and checked_at is not null',
          [terminatedIds],
        );
        return rowCount === terminated.length;
      });
      await stack.payment.faults([]);
      await stack.payment.release();
    };
    const responseTo = async ({ key }: { readonly key: string }): Promise<WireResponse> => {
      for (;;) {
        const rounds = [1, 2].map(() =>
          stack.temporal.workflow.execute('reconcileOrders', {
            workflowId: `reconcile-${randomUUID()}`,
            taskQueue: 'orders',
          }),
        );
        const response = await stack.post(ORDER, { key, headers: { prefer: 'wait=2' } });
        await Promise.all(rounds);
        // Temporal may not respond right after it resumes.
        if (response.status !== 202 && response.status !== 503) return response;
      }
    };
    const [responses] = await Promise.all([Promise.all(orders.map(responseTo)), letThemEnd()]);

    assert.deepEqual(
      responses.map(({ status }) => status),
      [...unstarted.map(() => 201), ...terminated.map(() => 422)],
    );
    for (const { orderId } of unstarted) {
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
      assert.deepEqual(await held(stack, orderId), ALL);
    }
    for (const { orderId } of terminated) {
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
      assert.deepEqual(await held(stack, orderId), NOTHING);
    }
  });

  /** Creates an order's idempotency record while Temporal cannot start its workflow. */
  async function recordOnly() {
    const key = randomUUID();
    const { json } = await stack.post(ORDER, { key });
    return { key, orderId: String(json['orderId']) };
  }

  /** Counts the sessions that wait for a lock in a statement that contains this text. */
  async function waiters(words: string): Promise<number> {
    const { rows } = await stack.ordersPool.query(
      `select from pg_stat_activity where wait_event_type = 'Lock' and strpos(query, $1) > 0`,
      [words],
    );
    return rows.length;
  }
});
