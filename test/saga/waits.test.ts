import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import Fastify from 'fastify';
import { bindSaga, pending } from '../../src/saga/client/index.ts';
import { idempotentStart } from '../../src/saga/fastify/index.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { eventsOf } from '../support/order-runs.ts';
import { createDatabase } from '../support/postgres.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { visaSaga } from '../support/trip-workflows.ts';
import { until } from '../support/until.ts';

describe('a user’s saga that waits for an outside event', () => {
  it('returns 202 at once, holds no activity, survives a terminate, and goes on when it is woken', async () => {
    const database = await createDatabase('payment');
    await migrate(database.pool);
    const connection = await Connection.connect(await sharedTemporal());
    const native = await NativeConnection.connect(await sharedTemporal());
    const client = new Client({ connection });
    const taskQueue = randomUUID();
    const visas = bindSaga(visaSaga, { client, pool: database.pool, taskQueue });
    let isGranted = false;
    const worker = await Worker.create({
      connection: native,
      taskQueue,
      workflowBundle: await tripBundle(),
      activities: {
        apply: () => Promise.resolve(isGranted ? {} : pending({ office: 'Oslo\0', other: 1 })),
      },
      plugins: [sagaPlugin({ sagas: [visas], schedules: false })],
    });
    const app = Fastify();
    await app.register(idempotentStart, { tenantOf: () => 'me', waitSeconds: 3_600 });
    app.post('/visas', (_request, reply) =>
      reply.startOnce(visas, (id) => ({ id }), {
        whileWaiting: () => Promise.resolve(isGranted ? undefined : { hint: 'wait' }),
      }),
    );
    const post = (headers = {}) =>
      app.inject({
        method: 'POST',
        url: '/visas',
        headers: { 'idempotency-key': taskQueue, ...headers },
      });

    try {
      await worker.runUntil(async () => {
        const accepted = await post();
        const { id, hint } = accepted.json<{ id: string; hint: string }>();
        const row = (await visas.waitingRow('me', id))!;
        assert.deepEqual(
          [accepted.statusCode, hint, row.steps?.[0]?.details],
          [202, 'wait', { office: 'Oslo' }],
        );
        const first = client.workflow.getHandle(row.workflowId);
        await until(async () => (await first.describe()).raw.pendingActivities?.length === 0);

        await first.terminate();
        await visas.wake('me', id);
        assert.equal(await visas.recover(row), 'repairing');
        await until(
          async () => (await visas.waitingRow('me', id))?.compensatedBy === `repair-${id}`,
        );
        isGranted = true;
        await visas.wake('me', id);

        assert.equal((await post({ prefer: 'wait=60' })).statusCode, 201);
        const events = await eventsOf(client.workflow.getHandle(`repair-${id}`));
        assert.equal(
          events.filter((event) => event.workflowExecutionSignaledEventAttributes).length,
          1,
        );
      });
    } finally {
      await Promise.all([app.close(), native.close(), connection.close()]);
      await database.drop();
    }
  });
});
