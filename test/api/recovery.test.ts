import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mintOrderId } from '../../src/domain/order-id.ts';
import { digestOf, workflowIdFor } from '../../src/saga/internal/index.ts';
import { lookUp } from '../../src/saga/client/temporal/runs.ts';
import type { RecordRef } from '../../src/saga/common/index.ts';
import { failTasks } from '../support/fail-tasks.ts';
import { anInput, anOrder, boundOrders, orderStore } from '../support/orders.ts';
import { expireRecord, loseRecord, loseRows } from '../support/records.ts';
import { resetToStart } from '../support/reset.ts';
import { whileRowIsLocked } from '../support/row-lock.ts';
import { until } from '../support/until.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const OTHER_BODY = { ...A_BODY, amount: 2000 };
const ASYNC = { prefer: 'respond-async' };

const workflowIdOf = (key: string): string =>
  workflowIdFor('order-', { tenant: 'tenant-a', scope: 'POST:/orders', key });

/** What a client sees of a final response. */
const seen = ({ status, body, headers }: ApiResponse) => ({
  status,
  body,
  location: headers['location'],
});

describe('recovery of an idempotency record', () => {
  let api: ApiStack;
  /** Its worker is never started: its orders stay open. */
  let idle: ApiStack;
  /** Runs after the next request writes its record, and before it starts its workflow. */
  let meanwhile: ((workflowId: string) => Promise<unknown>) | undefined;
  const beforeStart = async (workflowId: string): Promise<void> => {
    const act = meanwhile;
    meanwhile = undefined;
    await act?.(workflowId);
  };

  before(async () => {
    [api, idle] = await Promise.all([
      startApi({ beforeStart }),
      startApi({ beforeStart, config: { waitSeconds: 0 } }),
    ]);
    await api.startWorker();
  });
  after(() => Promise.all([api.stop(), idle.stop()]));

  const rowsOf = async (stack: ApiStack, key: string) => {
    const { rows } = await stack.database.pool.query<{
      claim: string | null;
      order: string | null;
    }>(
      `select claims.resource_id as claim, orders.order_id as order
       from (select * from claims where key_digest = $1) claims
       full join (select * from orders where workflow_id = $2) orders on orders.order_id = claims.resource_id`,
      [digestOf(key), workflowIdOf(key)],
    );
    return rows;
  };

  /** Simulates an API that crashed after writing the record and before starting the workflow. */
  async function recordOnly(stack: ApiStack, key: string): Promise<string> {
    const donor = randomUUID();
    const other = await idle.post({ key: donor, headers: ASYNC });
    const { rows } = await idle.database.pool.query<{ request_hash: string }>(
      'select request_hash from claims where key_digest = $1',
      [digestOf(donor)],
    );
    assert.equal(other.status, 202);
    const orderId = mintOrderId();
    await stack.database.pool.query(
      `insert into claims (tenant, scope, key_digest, idempotency_key, request_hash, resource_id, workflow_id)
       values ('tenant-a', 'POST:/orders', $1, $2, $3, $4, $5)`,
      [digestOf(key), key, rows[0]?.request_hash, orderId, workflowIdOf(key)],
    );
    await stack.database.pool.query(
      `insert into orders (order_id, tenant, workflow_id, user_id, amount_minor, currency, items, payment_method)
       values ($1, 'tenant-a', $2, 'u1', 1000, 'JPY', '[{"sku":"AS-STORED","quantity":1}]', 'pm_ok')`,
      [orderId, workflowIdOf(key)],
    );
    return orderId;
  }

  it('compensates a cancelled order whose workflow no worker advances', async () => {
    const stack = await startApi({ config: { waitSeconds: 0 } });
    try {
      const { json, headers } = await stack.post({ headers: ASYNC });
      const handle = stack.client.workflow.getHandle(String(json['sagaId']));
      const cancel = () => stack.post({ url: `${headers['location']}/cancel`, body: {} });
      await failTasks(handle, 2);
      await cancel();
      const { status: before } = await handle.describe();
      await failTasks(handle, 3);

      const response = await cancel();
      await stack.startWorker();

      assert.equal(response.status, 202);
      assert.equal(before.name, 'RUNNING');
      assert.equal((await handle.describe()).status.name, 'TERMINATED');
      const isCancelled = async () =>
        (await stack.get(headers['location']!)).json['status'] === 'cancelled';
      await until(isCancelled);
    } finally {
      await stack.stop();
    }
  });

  it('lets the next request start the workflow and get a first response', async () => {
    const key = randomUUID();
    const orderId = await recordOnly(api, key);

    const response = await api.post({ key });

    assert.equal(response.status, 201);
    assert.equal(response.json['orderId'], orderId);
    assert.equal(response.headers['idempotent-replayed'], undefined);
  });

  it('gives the only request a first response if the reconciler started the workflow', async () => {
    meanwhile = (workflowId) => idle.heal(workflowId);
    const running = await idle.post();
    meanwhile = async (workflowId) => {
      await api.heal(workflowId);
      await api.client.workflow.result(workflowId);
    };
    const ended = await api.post();

    assert.deepEqual([running.status, ended.status], [202, 201]);
    assert.equal(ended.headers['idempotent-replayed'], undefined);
  });

  it('gives only one first response if a retry overtakes the first request', async () => {
    const key = randomUUID();
    let repeated: ApiResponse | undefined;
    meanwhile = async () => {
      repeated = await api.post({ key });
    };

    const response = await api.post({ key });

    assert.deepEqual([response.status, repeated?.status], [201, 201]);
    const marks = [response, repeated!].map(({ headers }) => headers['idempotent-replayed']);
    assert.deepEqual(marks, ['true', undefined]);
  });

  it('starts the workflow with the stored request, not with the retry', async () => {
    const key = randomUUID();
    await recordOnly(api, key);

    const response = await api.post({ key });

    const order = await api.get(response.headers['location']!);
    assert.deepEqual(order.json['items'], [{ sku: 'AS-STORED', quantity: 1 }]);
  });

  it('starts the workflow once for ten concurrent requests', async () => {
    const key = randomUUID();
    await recordOnly(api, key);

    const responses = await Promise.all(
      Array.from({ length: 10 }, () => api.post({ key, headers: { prefer: 'wait=60' } })),
    );

    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([201]));
    assert.equal(new Set(responses.map(({ body }) => body)).size, 1);
    const first = responses.filter(({ headers }) => headers['idempotent-replayed'] === undefined);
    assert.equal(first.length, 1);
  });

  it('repairs, and does not start, an order that was already being compensated', async () => {
    const key = randomUUID();
    const orderId = await recordOnly(api, key);
    await api.database.pool.query(
      `update orders set status = 'compensating', decision = 'undo', reason = 'out-of-stock' where order_id = $1`,
      [orderId],
    );

    const response = await api.post({ key, headers: { prefer: 'wait=60' } });

    assert.equal(response.status, 422);
    assert.deepEqual(
      [response.json['type'], response.json['orderId']],
      ['/problems/out-of-stock', orderId],
    );
    assert.equal((await lookUp(api.client, workflowIdOf(key))).kind, 'unknown');
  });

  it('rejects another body before the workflow has started', async () => {
    const key = randomUUID();
    await recordOnly(api, key);

    const response = await api.post({ key, body: OTHER_BODY });

    assert.equal(response.json['type'], '/problems/idempotency-key-reused');
    assert.equal((await api.post({ key })).status, 201);
  });

  it('restores lost rows from a running workflow', async () => {
    const key = randomUUID();
    const first = await idle.post({ key });
    await loseRows(idle.stores, { key });

    const again = await idle.post({ key });
    const patient = await idle.post({ key, headers: ASYNC });

    assert.equal(first.status, 202);
    assert.equal(again.json['type'], '/problems/request-in-progress');
    assert.equal(again.headers['location'], first.headers['location']);
    assert.deepEqual(seen(patient), seen(first));
    const orderId = first.json['orderId'];
    assert.deepEqual(await rowsOf(idle, key), [{ claim: orderId, order: orderId }]);
    assert.equal((await idle.get(first.headers['location']!)).json['userId'], 'u1');
  });

  it('restores lost rows from a closed workflow, with the same response bytes', async () => {
    const key = randomUUID();
    const body = { ...A_BODY, paymentMethod: 'pm_declined' };
    const first = await api.post({ key, body });
    await loseRows(api.stores, { key });

    const again = await api.post({ key, body });

    assert.equal(first.status, 402);
    assert.deepEqual(seen(again), seen(first));
    assert.equal(again.headers['idempotent-replayed'], 'true');
    assert.deepEqual(seen(await api.post({ key, body })), seen(first));
    const orderId = first.json['orderId'];
    assert.deepEqual(await rowsOf(api, key), [{ claim: orderId, order: orderId }]);
    const order = await api.get(first.headers['location']!);
    assert.equal(order.json['status'], 'cancelled');
    assert.equal(order.json['reason'], 'payment-declined');
    assert.equal(order.json['userId'], 'u1');
  });

  for (const state of ['running', 'closed'] as const) {
    it(`rejects another body if the rows are lost and the workflow is ${state}`, async () => {
      const stack = state === 'running' ? idle : api;
      const key = randomUUID();
      await stack.post({ key });
      await loseRows(stack.stores, { key });

      const other = await stack.post({ key, body: OTHER_BODY });

      assert.equal(other.json['type'], '/problems/idempotency-key-reused');
      assert.deepEqual(await rowsOf(stack, key), [], 'a rejected request stores nothing');
    });
  }

  it('returns a lost record to its workflow’s request after another request took it', async () => {
    const key = randomUUID();
    const first = await idle.post({ key });
    const wrongOrder = await (async () => {
      await loseRows(idle.stores, { key });
      const orderId = await recordOnly(idle, key);
      await idle.database.pool.query('update claims set request_hash = $2 where key_digest = $1', [
        digestOf(key),
        '0'.repeat(64),
      ]);
      return orderId;
    })();

    const again = await idle.post({ key, headers: ASYNC });

    assert.deepEqual(seen(again), seen(first));
    const orderId = first.json['orderId'];
    assert.deepEqual(await rowsOf(idle, key), [{ claim: orderId, order: orderId }]);
    assert.notEqual(orderId, wrongOrder);
  });

  it('lets the reconciler drop a record whose workflow has another order', async () => {
    const key = randomUUID();
    await api.post({ key });
    await loseRows(api.stores, { key });
    await recordOnly(api, key);

    assert.equal(await api.heal(workflowIdOf(key)), 'unused');
    assert.deepEqual(await rowsOf(api, key), []);
  });

  it('leaves an order to an operator if both its record and its workflow are lost', async () => {
    const key = randomUUID();
    const orderId = await recordOnly(api, key);
    await loseRecord(api.stores, { key });

    assert.equal(await api.heal(workflowIdOf(key)), 'orphaned');
    assert.deepEqual(await rowsOf(api, key), [{ claim: null, order: orderId }]);
  });

  it('replays an expired key as long as Temporal retains the workflow', async () => {
    const key = randomUUID();
    const first = await api.post({ key });
    await expireRecord(api.stores, { key });

    const other = await api.post({ key, body: OTHER_BODY });
    const again = await api.post({ key });

    assert.equal(other.json['type'], '/problems/idempotency-key-reused');
    assert.deepEqual(seen(again), seen(first));
    const orderId = first.json['orderId'];
    assert.deepEqual(await rowsOf(api, key), [{ claim: orderId, order: orderId }]);
  });

  it('replays the workflow’s order for an expired key if a backup restored an earlier one', async () => {
    const key = randomUUID();
    const [earlier, first] = [await api.post(), await api.post({ key })];
    await api.client.workflow.result(workflowIdOf(key));
    await api.database.pool.query(
      `update claims set (resource_id, answer_body, answer_headers, expires_at) = (
         select resource_id, answer_body, answer_headers, now() - interval '1 second'
         from claims where resource_id = $2)
       where key_digest = $1`,
      [digestOf(key), earlier.json['orderId']],
    );

    const again = await api.post({ key });

    assert.deepEqual(seen(again), seen(first));
    const { orderId } = first.json;
    assert.deepEqual(await rowsOf(api, key), [{ claim: orderId, order: orderId }]);
  });

  it('keeps one order if a slow request points the record at an earlier order that Temporal has deleted', async () => {
    const stack = await startApi({ config: { waitSeconds: 0 } });
    try {
      const { pool } = stack.database;
      const key = randomUUID();
      const { json, headers } = await stack.post({ key });
      const { rows } = await pool.query<RecordRef>(
        'select tenant, scope, key_digest as "keyDigest", request_hash as "requestHash" from claims',
      );
      const order = anOrder({ tenant: 'tenant-a' });
      await boundOrders(pool, stack.client, 'unused').saveOutcome(
        { ...anInput(order), workflowId: workflowIdOf(key) },
        { record: rows[0]!, outcome: { answerVersion: 1, status: 'confirmed' } },
      );

      await stack.startWorker();
      await stack.client.workflow.result(workflowIdOf(key));

      assert.notEqual(json['orderId'], order.orderId);
      assert.equal((await stack.get(headers['location']!)).json['status'], 'cancelled');
      assert.equal((await stack.post({ key })).json['orderId'], order.orderId);
    } finally {
      await stack.stop();
    }
  });

  it('purges an unfinished record that was pointed at an ended order', async () => {
    const { pool } = api.database;
    const key = randomUUID();
    const { json } = await api.post({ key });
    await loseRecord(api.stores, { key });
    // Postgres is lost between the two statements.
    await pool.query(`
      create function fail() returns trigger language plpgsql as $$
        begin raise 'lost' using errcode = '08006'; end $$;
      create trigger fail before update on claims for each row
        when (new.status = 'completed') execute function fail()`);
    const lost = await api.post({ key });
    await pool.query('drop function fail cascade');
    assert.equal(lost.status, 503);
    const { orderId } = json;
    assert.deepEqual(await rowsOf(api, key), [{ claim: orderId, order: orderId }]);

    await pool.query(
      `update claims set expires_at = expires_at - interval '1 hour' where key_digest = $1`,
      [digestOf(key)],
    );
    await orderStore(pool).records.purge(1_000);

    assert.deepEqual(await rowsOf(api, key), [{ claim: null, order: orderId }]);
  });

  for (const ends of ['compensated', 'confirmed'] as const) {
    it(`replays, for an expired key, an order that was ${ends} when its workflow was terminated`, async () => {
      const key = randomUUID();
      const body = { ...A_BODY, ...(ends === 'compensated' && { paymentMethod: 'pm_hold' }) };
      const post = () => api.post({ key, body, headers: { prefer: 'wait=60' } });
      const started = await api.post({ key, body, headers: ASYNC });
      if (ends === 'confirmed') await post();
      const handle = api.client.workflow.getHandle(workflowIdOf(key));
      if (ends === 'compensated') await handle.terminate();
      // The response comes before the workflow closes, and a reset cannot target a task in flight.
      else await handle.result();
      // Terminating the reset run leaves a confirmed order whose workflow has no result.
      if (ends === 'confirmed') await terminateReset(key, String(started.json['orderId']));
      const first = await post();
      await expireRecord(api.stores, { key });

      const again = await api.post({ key, body });

      assert.equal(first.status, ends === 'compensated' ? 422 : 201);
      assert.deepEqual(seen(again), seen(first));
      assert.equal(again.headers['idempotent-replayed'], 'true');
      const { orderId } = started.json;
      assert.deepEqual(await rowsOf(api, key), [{ claim: orderId, order: orderId }]);
    });
  }

  async function terminateReset(key: string, orderId: string): Promise<void> {
    const workflowId = workflowIdOf(key);
    // Without its row it can't end before.
    await whileRowIsLocked(api.database.pool, orderId, async () => {
      await resetToStart(api.client, workflowId);
      await api.client.workflow.getHandle(workflowId).terminate();
    });
  }

  it('reports an order whose workflow was terminated as still running', async () => {
    const key = randomUUID();
    const first = await idle.post({ key });
    await idle.client.workflow.getHandle(workflowIdOf(key)).terminate();

    const plain = await idle.post({ key });
    const patient = await idle.post({ key, headers: { prefer: 'wait=2' } });

    assert.equal(plain.json['type'], '/problems/request-in-progress');
    assert.deepEqual(seen(patient), seen(first));
    assert.equal((await lookUp(idle.client, workflowIdOf(key))).kind, 'closed-without-result');
  });

  it('returns 202 if the workflow is terminated during the wait', async () => {
    const key = randomUUID();
    const waiting = idle.post({ key, headers: { prefer: 'wait=2' } });
    await until(async () => (await lookUp(idle.client, workflowIdOf(key))).kind !== 'unknown');

    await idle.client.workflow.getHandle(workflowIdOf(key)).terminate();

    assert.equal((await waiting).status, 202);
  });
});
