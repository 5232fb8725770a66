import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { temporaryFolder } from '../../support/cleanup.ts';
import { startStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { runSchemathesis } from './schemathesis.ts';
import type { Interaction } from './schemathesis.ts';

/** The time per seed. Most findings come in the first 30 s. */
const MAX_SECONDS = Number(process.env['SCHEMA_SECONDS'] ?? 40);

/** A run can overrun: it finishes its current scenario and shrinks its findings. */
const GRACE_SECONDS = 300;

/** Fixed seeds keep findings reproducible. SCHEMA_SEED=random explores further. */
const SEEDS = [
  20_260_101,
  process.env['SCHEMA_SEED'] === 'random' ? randomInt(1, 2 ** 31) : 1_276_064_765,
];

describe('Schemathesis on a live stack, with all checks', () => {
  let stack: RunningStack;
  let folder: string;
  const interactions: Interaction[] = [];

  before(async function () {
    this.timeout(300_000);
    folder = temporaryFolder('schema');
    stack = await startStack({
      API_KEYS: 'demo:demo-token,other:other-token',
      OPERATOR_KEYS: 'ops:ops-token',
      RATE_LIMIT_PER_MINUTE: '1000000',
      STEP_TIMEOUT_MS: '1000',
      STEP_DEADLINE_MS: '5000',
      ATTENTION_AFTER_SECONDS: '5',
    });
    await placeStuckOrders(stack);
  });
  after(async () => {
    await rm(folder, { recursive: true, force: true });
  });

  for (const seed of SEEDS) {
    it(`finds nothing with seed ${seed} in ${MAX_SECONDS} s`, async function () {
      this.timeout((MAX_SECONDS + GRACE_SECONDS) * 1_000);
      const api = `http://127.0.0.1:${stack.env['PORT'] ?? ''}`;

      const run = await runSchemathesis({ api, seed, maxSeconds: MAX_SECONDS, folder });

      interactions.push(...run.interactions);
      process.stdout.write(`${summaryOf(run.interactions)}\n`);
      assert.equal(run.exitCode, 0, run.output);
      assert.ok(run.interactions.length > 100, run.output);
    });
  }

  it('got past authentication on every operation', () => {
    const entered = new Set(
      interactions
        .filter(({ status }) => ![401, 403, 405].includes(status))
        .map(({ operation }) => kindOf(operation)),
    );

    assert.deepEqual([...entered].sort(), [
      'DELETE /webhook-endpoints/…',
      'GET /caller',
      'GET /checkout',
      'GET /healthz',
      'GET /metrics',
      'GET /orders',
      'GET /orders/…',
      'GET /orders/…/deliveries',
      'GET /orders/…/deliveries/…',
      'GET /orders/…/events',
      'GET /orders/…/movements',
      'GET /orders/…/refunds',
      'GET /orders/…/refunds/…',
      'GET /problems/…',
      'GET /readyz',
      'GET /refunds/…',
      'GET /startupz',
      'GET /webhook-endpoints',
      'GET /webhook-endpoints/…/deliveries',
      'POST /checkout/resume',
      'POST /orders',
      'POST /orders/…/acknowledge',
      'POST /orders/…/cancel',
      'POST /orders/…/deliveries/…/resend',
      'POST /orders/…/redact',
      'POST /orders/…/refunds',
      'POST /orders/…/refunds/…/decide',
      'POST /orders/…/refunds/…/resolve',
      'POST /orders/…/refunds/…/retry',
      'POST /orders/…/refunds/…/withdraw',
      'POST /orders/…/undo/resolve',
      'POST /orders/…/undo/retry',
      'POST /orders/…/wake',
      'POST /webhook-endpoints/…/deliveries/…/resend',
      'POST /webhook-endpoints/…/recover',
      'POST /webhook-endpoints/…/rotate-secret',
    ]);
  });

  it('leaves behind only the orders whose responses had a Location', async () => {
    const named = new Set(
      interactions
        .filter(({ operation }) => operation === 'POST /orders')
        .flatMap(({ orderId }) => orderId ?? []),
    );
    const { rows } = await stack.ordersPool.query<{ id: string }>(
      'select order_id as id from orders',
    );
    const { rows: records } = await stack.ordersPool.query<{ n: number }>(
      'select (count(*) - (select count(*) from order_refunds))::int as n from claims',
    );
    const orders = new Set(rows.map(({ id }) => id));

    assert.ok(named.size > 0);
    assert.deepEqual([...orders].sort(), [...named, ...stuck].sort());
    assert.equal(records[0]?.n, orders.size);
    for (const service of [stack.payment, stack.inventory]) {
      const ledger = (await service.json('/ledger')) as unknown as { orderId: string }[];
      assert.deepEqual(
        ledger.filter(({ orderId }) => !orders.has(orderId)),
        [],
      );
    }
    const started = "WorkflowType = 'placeOrder'";
    await until(async () => {
      const { count } = await stack.temporal.workflow.count(started);
      return count === orders.size;
    });
  });

  it('leaves a server that accepts a valid order', async () => {
    const response = await stack.post({ userId: 'user-1', amount: 1000 });

    assert.equal(response.status, 201, response.text);
  });
});

const STUCK_ORDERS = 4;
const stuck = new Set<string>();

/** Places orders whose refund is rejected, so that the operator routes have something to act on. */
async function placeStuckOrders(stack: RunningStack): Promise<void> {
  await stack.payment.faults([
    { operation: 'refund', fault: 'error-before', status: 400, times: STUCK_ORDERS },
  ]);
  for (let n = 0; n < STUCK_ORDERS; n += 1) {
    const items = [{ sku: 'SOLD-OUT', quantity: 1 }];
    const body = { userId: 'user-1', amount: 1000, items };
    const { json } = await stack.post(body, { headers: { prefer: 'respond-async' } });
    stuck.add(String(json['orderId']));
  }
  for (const orderId of stuck) {
    await until(
      async () => (await stack.get(`/orders/${orderId}`)).json['status'] === 'needs_attention',
    );
  }
}

const kindOf = (operation: string): string =>
  operation.replaceAll(
    /(\/(?:orders|problems|refunds|webhook-endpoints|deliveries)\/)[^/]*/g,
    '$1…',
  );

function summaryOf(interactions: readonly Interaction[]): string {
  const byStatus = new Map<number, number>();
  for (const { status } of interactions) byStatus.set(status, (byStatus.get(status) ?? 0) + 1);
  const counts = [...byStatus].sort(([a], [b]) => a - b).map(([status, n]) => `${status}: ${n}`);
  return `      ${interactions.length} requests; by status ${counts.join(', ')}`;
}
