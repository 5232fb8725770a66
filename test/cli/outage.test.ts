import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { defineSearchAttributeKey } from '@temporalio/common';
import { createFailingOrdersMetric } from '../../src/api/orders/outage-metrics.ts';
import type { Check } from '../../src/cli/doctor/check.ts';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { ROOT } from '../support/build.ts';
import { heal } from '../support/heal.ts';
import { ended } from '../support/money.ts';
import { place } from '../support/placed.ts';
import { blocksOf, openShell } from '../support/shell.ts';
import { startShopServices } from '../support/shop-services.ts';
import type { Behavior, ShopServices } from '../support/shop-services.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { metricsAt } from '../support/wire.ts';
import { startReceiver, withStatus } from '../webhooks/support.ts';
import { command, jsonOf } from './command.ts';

const ORDER = { userId: 'outage', amount: 3_000 };
const WAITING = { ...ORDER, paymentMethod: 'pm_requires_action' };

const [, RUNBOOK = ''] = readFileSync(`${ROOT}/docs/operations.md`, 'utf8').split(
  '\n## During a long outage\n',
);

describe('doctor and cancel --all, on a whole stack,', function () {
  this.timeout(120_000);
  let stack: RunningStack;
  let shop: ShopServices;
  /** What the step `points` does for an order, by its metadata. */
  const behaviors: Record<string, Behavior> = { review: 'waits', down: 'fails' };

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    shop = await startShopServices(({ name, isCompensation, body }) =>
      name === 'points' && !isCompensation
        ? (behaviors[body.metadata?.['points'] ?? ''] ?? 'works')
        : 'works',
    );
    stack = await startStack(shop.env);
  });
  afterEach(() => heal(stack));
  after(async () => {
    await stack.stop();
    await shop.close();
  });

  const run = (...args: string[]) => command({ DATA_DIR: stack.env['DATA_DIR'] }, args);
  const read = async (orderId: string): Promise<OrderDocument> =>
    (await stack.get(`/orders/${orderId}`)).json as OrderDocument;
  const placeOne = async (body: object): Promise<string> => (await place(stack, body)).orderId;
  const untilWaiting = (orderId: string) =>
    until(async () => (await read(orderId)).steps.some(({ waitingSince }) => waitingSince));
  const untilError = (orderId: string, pattern: RegExp) =>
    until(async () => (await read(orderId)).steps.some((one) => pattern.test(one.lastError ?? '')));
  const failCharges = (status: number) =>
    stack.payment.faults([{ operation: 'charge', fault: 'error-before', status }]);
  const failingOrders = () => createFailingOrdersMetric(stack.ordersPool)();
  const checksOf = async (prefix: string): Promise<Check[]> =>
    (jsonOf(await run('doctor', '--json'))['checks'] as Check[]).filter(({ name }) =>
      name.startsWith(prefix),
    );

  it('find an outage, and cancel its orders as the runbook says', async () => {
    const waiting = await placeOne(WAITING);
    await untilWaiting(waiting);
    await failCharges(503);
    const failing = await Promise.all(Array.from({ length: 4 }, () => placeOne(ORDER)));
    await stack.send(`/orders/${waiting}/wake`);
    await untilError(waiting, /503/);

    await until(async () => (await checksOf('calls'))[0]?.state === 'fail');
    await until(async () =>
      /^order_saga_failing_orders\{step="payment"\} 4$/m.test(await metricsAt(stack.env['PORT'])),
    );
    const found = await run('doctor');
    const [recipe = ''] = blocksOf(RUNBOOK);
    await openShell(stack.env, {
      PATH: process.env['PATH'],
      DATA_DIR: stack.env['DATA_DIR'],
    }).paste(`npx() { shift; node bin/order-saga.js "$@" --yes; }\n${recipe}`, { cwd: ROOT });
    await heal(stack);

    assert.equal(found.exitCode, 5);
    assert.match(
      found.out,
      /^fail +calls of payment +fail for 4 open orders; .*returned 503.*\n.*cancel --all payment$/m,
    );
    for (const orderId of failing) {
      assert.equal(await ended(stack, orderId), 'cancelled');
      assert.equal((await read(orderId)).cancelRequest?.who, 'ada');
      assert.ok(!(await stack.payment.kinds(orderId)).includes('charge'));
    }
    assert.equal((await read(waiting)).cancelRequest, null);
  });

  it('tell a shop’s failing step from its review', async () => {
    const review = await placeOne({ ...ORDER, metadata: { points: 'review' } });
    const down = await placeOne({ ...ORDER, metadata: { points: 'down' } });
    await Promise.all([untilWaiting(review), untilError(down, /returned 5/)]);

    const [check] = await checksOf('calls');
    assert.match(await failingOrders(), /\{step="custom#points"\} 1$/m);
    const ran = await run('cancel', '--all', 'custom#points', '--yes', '--json');

    assert.equal(check?.name, 'calls of custom#points');
    assert.deepEqual(jsonOf(ran)['cancelled'], [down]);
    assert.equal(await ended(stack, down), 'cancelled');
  });

  it('show a failing compensation, and do not cancel its order again', async () => {
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 500 }]);
    const orderId = await placeOne({ ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] });
    await until(async () => (await read(orderId)).steps.some((one) => one.compensationLastError));

    const [check] = await checksOf('calls');
    assert.match(await failingOrders(), /\{step="payment"\} 0$/m);
    const ran = await run('cancel', '--all', 'payment', '--yes', '--json');
    await heal(stack);

    assert.match(check!.detail, /fail for 1 open order; .*\/refunds returned 500/);
    assert.deepEqual(jsonOf(ran)['cancelled'], []);
    await ended(stack, orderId);
  });

  it('name a queue without a worker only if its work is of this database', async () => {
    const open = await placeOne(WAITING);
    const receiver = await startReceiver(withStatus(500));
    const body = { url: receiver.url, events: ['order.confirmed'] };
    assert.equal((await stack.send('/webhook-endpoints', { body })).status, 201);
    const confirmed = String((await stack.post(ORDER)).json['orderId']);
    await until(() => receiver.received.length > 0);
    receiver.close();
    const key = defineSearchAttributeKey('OrderId', 'KEYWORD');
    const workflows = await Promise.all(
      (
        [
          ['left-order', 'placeOrder', open],
          ['left-webhook', 'deliverWebhook', confirmed],
          ['foreign', 'placeOrder', `ORD-${'0'.repeat(32)}`],
        ] as const
      ).map(([taskQueue, type, value]) =>
        stack.temporal.workflow.start(type, {
          taskQueue,
          workflowId: randomUUID(),
          typedSearchAttributes: [{ key, value }],
        }),
      ),
    );
    const query = `TaskQueue != 'orders' and ExecutionStatus = 'Running'`;
    await until(async () => (await stack.temporal.workflow.count(query)).count === 3);

    const { exitCode, out } = await run('doctor');
    await Promise.all(workflows.map((workflow) => workflow.terminate()));

    assert.equal(exitCode, 5);
    assert.match(out, /^fail +task queue left-order +has no worker.*\n.*TASK_QUEUE=left-order/m);
    assert.match(out, /^fail +task queue left-webhook +has no worker/m);
    assert.doesNotMatch(out, /foreign/);
  });

  it('name the old queue right after a rename, until a worker has finished its order', async () => {
    const old = { TASK_QUEUE: 'old' };
    let orderId = '';
    await stack.startWorker(old, 'worker is running', async () => {
      const api = await stack.startApi(old);
      orderId = String((await stack.post(WAITING, { api })).json['orderId']);
      await untilWaiting(orderId);
    });

    await until(async () => (await checksOf('task queue old')).length === 1);
    await run('cancel', orderId);
    await stack.startWorker(old, 'worker is running', async () => {
      assert.equal(await ended(stack, orderId), 'cancelled');
    });

    await until(async () => (await checksOf('task queue'))[0]?.state === 'ok');
  });

  // It is the last test, because the worker keeps its slow pace for a while.
  it('spare an order that failed once, and now waits for the service’s limit', async () => {
    await failCharges(503);
    const orderId = await placeOne(ORDER);
    await untilError(orderId, /503/);

    await failCharges(429);
    await untilError(orderId, /429/);

    const ran = await run('cancel', '--all', 'payment', '--yes', '--json');
    assert.deepEqual(jsonOf(ran)['cancelled'], []);
    assert.equal((await checksOf('calls'))[0]?.state, 'ok');
  });
});
