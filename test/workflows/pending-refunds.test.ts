import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import type { WorkflowHandle } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import Fastify from 'fastify';
import { createActivities } from '../../src/activities/index.ts';
import { bindRefunds } from '../../src/orders/bind-refunds.ts';
import type { Refunds } from '../../src/orders/bind-refunds.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { registerSearchAttributes } from '../../src/platform/temporal/search-attributes.ts';
import { reconcileOnce } from '../../src/saga/client/index.ts';
import { repairWorkflowId } from '../../src/saga/common/index.ts';
import { digestOf } from '../../src/saga/internal/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { endOf, eventsOf } from '../support/order-runs.ts';
import { anOrder, SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { resetToStart } from '../support/reset.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { timeSkippingConnection } from '../support/time-skipping.ts';
import { until } from '../support/until.ts';
import { workflowBundle } from '../support/workflow-bundle.ts';

const DEADLINE_SECONDS = 3 * 86_400;
const log = { warn: () => undefined, error: () => undefined };

/** A refund at the payment service. */
interface Kept {
  status: 'pending' | 'succeeded' | 'failed' | 'invalid';
  read: 'works' | 'fails' | 'finds nothing' | 'lists no refunds';
  refundKey?: unknown;
  calls: number;
  reads: number;
}

/** A shop's own service, which sends no notifications. Each charge also has another refund that stays pending. */
function paymentService(kept: ReadonlyMap<string, Kept>) {
  const app = Fastify();
  const keptOf = (params: unknown) => kept.get((params as { key: string }).key.split(':')[0]!)!;
  const problem = (slug: string) => ({ type: `https://shop.example/problems/${slug}` });
  app.post('/charges/:key/refunds', ({ params, headers }, reply) => {
    const one = keptOf(params);
    const { status } = one;
    const refundKey = (one.refundKey = headers['idempotency-key']);
    one.calls += 1;
    if (status === 'pending' || status === 'succeeded')
      return reply.code(status === 'pending' ? 202 : 201).send({ refundKey, amount: 300, status });
    const body = problem(status === 'failed' ? 'refund-failed' : 'order-mismatch');
    return reply.code(422).type('application/problem+json').send(body);
  });
  app.get('/charges/:key', ({ params }, reply) => {
    const one = keptOf(params);
    const { read, refundKey, status } = one;
    one.reads += 1;
    if (read === 'fails' || read === 'finds nothing')
      return reply.code(read === 'fails' ? 503 : 404).send();
    const refunds = [
      { refundKey: 'another', amount: 100, status: 'pending' },
      { refundKey, amount: 300, status },
    ];
    return reply.send({ state: 'charged', ...(read === 'works' && { refunds }) });
  });
  return app;
}

for (const capabilities of ['refunds', 'refunds,changes']) {
  describe(`a pending refund, with the capabilities ${capabilities},`, () => {
    const taskQueue = randomUUID();
    const kept = new Map<string, Kept>();
    const service = paymentService(kept);
    let database: TestDatabase;
    let client: Client;
    let refunds: Refunds;
    /** Its workflows skip time. */
    let skipping: Refunds;
    /** Its workflows lack the flag of wait checks. */
    let polling: Refunds;
    /** Refunds that have made their first poll. They begin together, because that takes five seconds. */
    let waiting: Awaited<ReturnType<typeof start>>[];
    let stop: () => Promise<void>;

    before(async () => {
      const temporal = await sharedTemporal();
      const connection = await Connection.connect(temporal);
      const fast = await timeSkippingConnection(temporal.address);
      const native = await NativeConnection.connect(temporal);
      await registerSearchAttributes(connection, 'default');
      database = await createDatabase('orders');
      client = new Client({ connection });
      const PAYMENT_URL = await service.listen({ port: 0, host: '127.0.0.1' });
      const bind = (own: Client, PAYMENT_CAPABILITIES = capabilities) => {
        const config = { ...parseConfig({ PAYMENT_URL, PAYMENT_CAPABILITIES }), taskQueue };
        return bindRefunds(config, SILENT, database.pool, own);
      };
      refunds = bind(client);
      skipping = bind(new Client({ connection: fast }));
      polling = bind(client, 'pending');
      const worker = await Worker.create({
        connection: native,
        taskQueue,
        workflowBundle: await workflowBundle(),
        activities: createActivities(() => parseConfig({ PAYMENT_URL }).payment),
        plugins: [sagaPlugin({ sagas: [refunds], schedules: false, log })],
      });
      const running = worker.run();
      stop = async () => {
        worker.shutdown();
        await running;
        await Promise.all([native.close(), connection.close(), fast.close(), service.close()]);
        await database.drop();
      };
      waiting = await Promise.all(Array.from({ length: 7 }, () => start(refunds)));
      await Promise.all(waiting.map(({ handle }) => pauseAfterFirstPoll(handle)));
    });
    after(() => stop());

    async function start(saga: Refunds, status: Kept['status'] = 'pending') {
      const { orderId } = anOrder();
      const atService: Kept = { status, read: 'works', calls: 0, reads: 0 };
      kept.set(orderId, atService);
      const key = randomUUID();
      const request = { tenant: 'demo', scope: 'test', key, workflowId: `refund-${key}` };
      const result = await saga.start(
        { ...request, keyDigest: digestOf(key), requestHash: digestOf(key) },
        (refundId) => ({ refundId, orderId, amountMinor: 300, currency: 'JPY', restock: false }),
      );
      const id = 'resourceId' in result ? result.resourceId : '';
      return {
        id,
        atService,
        handle: client.workflow.getHandle(request.workflowId),
        repair: client.workflow.getHandle(repairWorkflowId(id)),
        row: async () => (await refunds.options.store.read('demo', id))!,
      };
    }

    /** The seconds of the third timer. The first two are those of the deadline and of the first poll. */
    async function pauseAfterFirstPoll(handle: WorkflowHandle): Promise<number> {
      const timers = async () =>
        (await eventsOf(handle)).flatMap((event) => event.timerStartedEventAttributes ?? []);
      await until(async () => (await timers()).length > 2);
      return Number((await timers())[2]!.startToFireTimeout!.seconds);
    }

    /** Makes a refund's check due, and waits for its read. */
    async function check({ id, atService }: { id: string; atService: Kept }): Promise<void> {
      const { reads } = atService;
      await database.pool.query(
        `update order_refunds set updated_at = now() - interval '1 hour', checked_at = null where refund_id = $1`,
        [id],
      );
      await until(() => atService.reads > reads);
    }

    it('adds nothing to its history while it is checked', async () => {
      const refund = waiting.pop()!;
      assert.equal(await pauseAfterFirstPoll(refund.handle), DEADLINE_SECONDS);
      const { length } = await eventsOf(refund.handle);

      await check(refund);
      await reconcileOnce([refunds], { untouchedSeconds: 0, log });
      await check(refund);

      assert.deepEqual(
        [(await eventsOf(refund.handle)).length, refund.atService.calls],
        [length, 2],
      );
    });

    for (const [status, read, end] of [
      ['succeeded', 'works', 'confirmed'],
      ['failed', 'works', 'refund-failed'],
      ['succeeded', 'fails', 'confirmed'],
      ['succeeded', 'finds nothing', 'confirmed'],
      ['succeeded', 'lists no refunds', 'confirmed'],
    ] as const) {
      it(`ends once it has ${status}, if the read ${read}`, async () => {
        const refund = waiting.pop()!;

        Object.assign(refund.atService, { status, read });
        await check(refund);

        assert.deepEqual([await endOf(refund.handle), refund.atService.calls], [end, 3]);
      });
    }

    // The rest does not depend on the feed of changes.
    if (capabilities.includes('changes')) return;

    it('ends although a restore of Postgres has lost its wait', async () => {
      const refund = waiting.pop()!;
      const lose = 'update order_refunds set steps = null where refund_id = $1';
      await database.pool.query(lose, [refund.id]);
      refund.atService.status = 'succeeded';

      await reconcileOnce([refunds], { untouchedSeconds: 0, log });
      await check(refund);

      assert.equal(await endOf(refund.handle), 'confirmed');
    });

    it('asks for an operator at its deadline, and still ends by itself', async () => {
      const { handle, row, atService } = await start(skipping);

      await until(async () => (await row()).status === 'needs_attention');
      atService.status = 'succeeded';

      assert.equal(await endOf(handle), 'confirmed');
      const activities = (await eventsOf(handle)).flatMap(
        (event) => event.activityTaskScheduledEventAttributes?.activityType?.name ?? [],
      );
      const beforeDeadline = activities.slice(0, activities.indexOf('recordStuckCompensation'));
      assert.equal(beforeDeadline.filter((name) => name === 'refundAmount').length, 3);
    });

    it('stops polling after a terminate, if it began without wait checks', async () => {
      const refund = await start(polling);
      assert.ok((await pauseAfterFirstPoll(refund.handle)) < DEADLINE_SECONDS);

      await refund.handle.terminate();
      await until(async () => {
        await reconcileOnce([refunds], { untouchedSeconds: 0, log });
        return (await refund.row()).compensatedBy !== null;
      });

      assert.equal(await pauseAfterFirstPoll(refund.repair), DEADLINE_SECONDS);
      refund.atService.status = 'succeeded';
      await check(refund);
      assert.equal(await endOf(refund.repair), 'confirmed');
    });

    for (const interruption of ['repair', 'reset'] as const) {
      it(`polls after a ${interruption} if it is stuck, because no check reads it`, async () => {
        const { handle, repair, row, atService } = await start(refunds, 'invalid');
        await until(async () => (await row()).status === 'needs_attention');
        atService.status = 'pending';

        if (interruption === 'reset') await resetToStart(client, handle.workflowId);
        else await handle.terminate().then(async () => refunds.recover(await row()));

        const run = interruption === 'reset' ? handle : repair;
        assert.ok((await pauseAfterFirstPoll(run)) < DEADLINE_SECONDS);
        atService.status = 'succeeded';
        assert.equal(await endOf(run), 'confirmed');
      });
    }
  });
}
