import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { NativeConnection, Worker } from '@temporalio/worker';
import Fastify from 'fastify';
import type { FastifyInstance } from 'fastify';
import { bindSaga, bindWorkflow, purgeOnce, reconcileOnce } from '../../src/saga/client/index.ts';
import type { BoundSaga, BoundWorkflow, Submitted } from '../../src/saga/client/index.ts';
import { idempotentStart } from '../../src/saga/fastify/index.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { requireWorkflows } from '../../src/saga/worker/setup-checks.ts';
import { loseWorkflow, untilClosed } from '../support/background.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { resetToStart } from '../support/reset.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { tripSaga } from '../support/trip-workflows.ts';
import type { Trip, TripActivities } from '../support/trip-workflows.ts';
import { until } from '../support/until.ts';

const DAY_MS = 86_400_000;
const QUIET = { untouchedSeconds: 0, log: { warn: () => undefined, error: () => undefined } };

interface Bindings {
  readonly trips: BoundSaga<Trip>;
  readonly halves: BoundWorkflow<object>;
}

describe('the library with its defaults', () => {
  const taskQueue: string = randomUUID();
  const calls: string[] = [];
  const callsOf = (id: string) =>
    calls.filter((call) => call.startsWith(id)).map((call) => call.slice(id.length + 1));
  let isHotelFull = false;
  let isUnbookRejected = false;
  let isStartLost = false;
  let database: TestDatabase;
  let connection: Connection;
  let native: NativeConnection;
  let client: Client;
  let trips: BoundSaga<Trip>;
  let halves: BoundWorkflow<object>;
  let worker: Worker;
  let running: Promise<void>;
  let app: FastifyInstance;

  const activities: TripActivities = {
    book: ({ key, what }) => {
      calls.push(key);
      return isHotelFull && what === 'hotel'
        ? Promise.reject(ApplicationFailure.nonRetryable('full', 'NoRoom'))
        : Promise.resolve({ ticket: key });
    },
    unbook: ({ key }) => {
      calls.push(key);
      return isUnbookRejected
        ? Promise.reject(ApplicationFailure.nonRetryable('no'))
        : Promise.resolve();
    },
  };

  function bindTo({ pool }: TestDatabase): Bindings {
    const options = { client, pool, taskQueue };
    return {
      trips: bindSaga(tripSaga, options),
      halves: bindWorkflow<object>('halve', {
        ...options,
        failure: ({ cause }) => ({ status: 422, body: { message: cause?.message } }),
      }),
    };
  }

  async function createWorker(saga: BoundSaga, queue = taskQueue) {
    const plugins = [sagaPlugin({ sagas: [saga], schedules: false })];
    const workflowBundle = await tripBundle();
    return Worker.create({
      connection: native,
      taskQueue: queue,
      workflowBundle,
      activities,
      plugins,
    });
  }

  async function createApp(workflows: BoundWorkflow[], bound: Bindings = { trips, halves }) {
    const one = Fastify();
    await one.register(idempotentStart, { tenantOf: () => 'me', workflows });
    one.post<{ Body: Record<string, unknown> }>('/trips', (request, reply) =>
      reply.startOnce(bound.trips, (id) => ({ id, ...request.body })),
    );
    one.post<{ Body: Record<string, unknown> }>('/halves', (request, reply) =>
      reply.startOnce(bound.halves, () => request.body),
    );
    return one;
  }

  async function post(
    url: string,
    key: string,
    payload: object = {},
    prefer = 'wait=60',
    to = app,
  ) {
    const headers = { 'idempotency-key': key, ...(prefer !== '' && { prefer }) };
    const response = await to.inject({ method: 'POST', url, headers, payload });
    const json = response.json<{ id: string; code?: string; message?: string }>();
    return {
      status: response.statusCode,
      body: response.body,
      headers: response.headers,
      json,
    };
  }

  /** Starts a trip that waits after its first step. */
  async function pausedTrip(key: string) {
    const { id } = (await post('/trips', key, { pauseMs: DAY_MS }, 'respond-async')).json;
    await until(async () => (await trips.read('me', id))?.steps[0]?.state === 'done');
    return (await trips.read('me', id))!;
  }

  const ended = (id: string) =>
    until(async () => (await trips.options.store.read('me', id))?.hasResponse === true);

  before(async () => {
    database = await createDatabase('payment');
    await migrate(database.pool);
    connection = await Connection.connect(await sharedTemporal());
    native = await NativeConnection.connect(await sharedTemporal());
    const lose = {
      startWithDetails: <I, O>(input: I, next: (input: I) => O) => {
        if (isStartLost) throw new Error('the process died');
        return next(input);
      },
    };
    client = new Client({ connection, interceptors: { workflow: [lose] } });
    ({ trips, halves } = bindTo(database));
  });
  afterEach(() => void (isHotelFull = isUnbookRejected = isStartLost = false));
  after(async () => {
    await Promise.all([connection.close(), native.close()]);
    await database.drop();
  });

  describe('before its migration', () => {
    const ADVICE = /not migrated.*Call migrate\(pool\)/;
    let empty: TestDatabase;
    let unmigrated: Bindings;

    beforeEach(async () => {
      empty = await createDatabase('payment');
      unmigrated = bindTo(empty);
    });
    afterEach(() => empty.drop());

    it('says so in a request, and when a plain workflow’s API starts', async () => {
      const [early, plain] = [
        await createApp([], unmigrated),
        await createApp([unmigrated.halves], unmigrated),
      ];

      assert.match((await post('/trips', 'early', {}, '', early)).json.message ?? '', ADVICE);
      await assert.rejects(async () => plain.ready(), ADVICE);

      await Promise.all([early.close(), plain.close()]);
    });

    it('says so when a worker starts', async () => {
      await assert.rejects((await createWorker(unmigrated.trips)).run(), ADVICE);
    });

    it('migrates once, however many ask', async () => {
      const applied = await Promise.all([1, 2, 3].map(() => migrate(empty.pool)));

      assert.deepEqual(applied.flat().sort(), [1, 2, 3, 4, 5]);
    });
  });

  describe('names a mistake in', () => {
    it('the options', async () => {
      const options = { client, pool: database.pool, taskQueue };

      assert.throws(
        () => bindSaga(tripSaga, { ...options, limits: { stepTimeoutMs: NaN } }),
        /limits\.stepTimeoutMs/,
      );
      // @ts-expect-error -- no pool
      assert.throws(() => bindSaga(tripSaga, { client, taskQueue }), /needs the option `pool`/);
      await assert.rejects(createWorker(trips, 'another'), /but the worker polls "another"/);
    });

    it('the workflows that a worker exports', async () => {
      const workflowsPath = join(import.meta.dirname, '../support/trip-workflows.ts');

      await requireWorkflows(workflowsPath, ['bookTrip', 'repairTrip']);
      await assert.rejects(
        requireWorkflows(workflowsPath, ['bookTrip', 'reconcileSagas']),
        /must export reconcileSagas\.$/,
      );
    });

    it('an operator’s action, and knows no id with a NUL', async () => {
      const [saga, command] = [
        { tenant: 'me', id: 'a\0' },
        { step: 'flight', who: '', why: '' },
      ];

      await assert.rejects(
        trips.signalOperator(saga, 'retyr' as 'retry', command),
        /"retry" or "resolve"/,
      );
      assert.deepEqual(
        [await trips.read('me', saga.id), await trips.cancel('me', saga.id)],
        [undefined, undefined],
      );
    });

    it('a plain workflow that the plugin does not know', async () => {
      const other = await createApp([]);

      assert.match(
        (await post('/halves', 'k', {}, '', other)).body,
        /Add halve to idempotentStart/,
      );

      await other.close();
    });
  });

  describe('runs', () => {
    before(async () => {
      worker = await createWorker(trips);
      running = worker.run();
      app = await createApp([halves]);
    });
    after(async () => {
      worker.shutdown();
      await Promise.all([running, app.close()]);
    });

    it('a saga once, replays its bytes, and rejects another body', async () => {
      const body = { note: 'any text: \0 \ud800' };
      const responses = await Promise.all([1, 2, 3].map(() => post('/trips', 'once', body)));
      const again = await post('/trips', 'once', body);
      const { id } = again.json;

      assert.deepEqual([again.status, again.json], [201, { id, status: 'confirmed' }]);
      assert.equal(again.headers['idempotent-replayed'], 'true');
      assert.deepEqual(new Set(responses.map((one) => one.body)), new Set([again.body]));
      assert.deepEqual(callsOf(id), ['flight', 'hotel']);
      assert.deepEqual((await trips.read('me', id))?.input, { id, ...body });
      assert.equal(await trips.read('another tenant', id), undefined);
      assert.equal((await post('/trips', 'once')).json.code, 'idempotency-key-reused');
      assert.equal(await trips.cancel('me', id), 'confirmed');
    });

    it('a saga whose process died between the record and the start', async () => {
      isStartLost = true;
      assert.equal((await post('/trips', 'crash')).status, 500);
      isStartLost = false;

      assert.deepEqual(await reconcileOnce([trips], QUIET), { started: 1 });

      assert.equal((await post('/trips', 'crash')).status, 201);
    });

    it('the compensations after a cancel, and rejects a repeat until then', async () => {
      const { id } = await pausedTrip('cancel');
      const repeat = await post('/trips', 'cancel', { pauseMs: DAY_MS }, '');

      await trips.cancel('me', id);

      await ended(id);
      assert.deepEqual([repeat.status, repeat.json.code], [409, 'request-in-progress']);
      assert.deepEqual(callsOf(id), ['flight', 'comp:hotel', 'comp:flight']);
    });

    it('a repair after a terminate', async () => {
      const { id, workflowId } = await pausedTrip('terminate');
      await client.workflow.getHandle(workflowId).terminate();

      assert.deepEqual(await reconcileOnce([trips], QUIET), { repairing: 1 });

      const { status, json } = await post('/trips', 'terminate', { pauseMs: DAY_MS });
      assert.deepEqual([status, json], [422, { id, status: 'cancelled', reason: 'cancelled' }]);
      assert.deepEqual(callsOf(id), ['flight', 'comp:hotel', 'comp:flight']);
    });

    it('no call after the reset of a confirmed saga', async () => {
      const { id } = (await post('/trips', 'reset')).json;
      const { workflowId } = (await trips.read('me', id))!;
      await client.workflow.result(workflowId);

      await resetToStart(client, workflowId);

      assert.deepEqual(await client.workflow.result(workflowId), {
        answerVersion: 1,
        status: 'confirmed',
      });
      assert.deepEqual(callsOf(id), ['flight', 'hotel']);
    });

    it('an operator’s action on a stuck compensation', async () => {
      isHotelFull = isUnbookRejected = true;
      const { id } = (await post('/trips', 'stuck', {}, 'respond-async')).json;
      await until(async () => (await trips.needingAttention()).length > 0);
      const [stuck] = await trips.needingAttention();
      const command = { step: 'flight', who: 'ada', why: 'by phone' };

      assert.equal(await trips.signalOperator(stuck!, 'resolve', command), true);

      await ended(id);
      assert.equal((await trips.read('me', id))?.reason, 'resolved-by-operator');
    });

    it('a plain workflow once, and replays its result or its failure', async () => {
      const [first, failed] = [
        await post('/halves', 'even', { value: 4 }),
        await post('/halves', 'odd', { value: 3 }),
      ];

      assert.deepEqual([first.status, first.json], [201, { id: first.json.id, result: 2 }]);
      assert.equal((await post('/halves', 'even', { value: 4 })).body, first.body);
      assert.equal((await post('/halves', 'even', { value: 6 })).status, 409);
      assert.deepEqual([failed.status, failed.json], [422, { message: '3 is odd' }]);
      assert.equal((await post('/halves', 'odd', { value: 3 })).body, failed.body);
      assert.equal(await trips.read('me', first.json.id), undefined);
    });

    it('a plain workflow that never started, and stores its result without a request', async () => {
      isStartLost = true;
      await post('/halves', 'crash', { value: 8 });
      isStartLost = false;

      assert.deepEqual(await reconcileOnce([trips], QUIET), {});
      await until(async () => 'saved' in (await reconcileOnce([halves], QUIET)));

      assert.match((await post('/halves', 'crash', { value: 8 }, '')).body, /"result":4/);
    });

    it('the purge, after which Temporal still knows a key', async () => {
      const requests = [
        ['/trips', 'old', {}],
        ['/halves', 'old', { value: 2 }],
        ['/halves', 'older', { value: 1 }],
      ] as const;
      const send = () =>
        Promise.all(requests.map(async ([url, key, body]) => (await post(url, key, body)).body));
      const first = await send();
      // The response is stored before the workflow closes, and a real record outlives that moment by hours.
      const trip = await trips.read('me', (JSON.parse(first[0]!) as { id: string }).id);
      await trips.options.client.workflow.getHandle(trip!.workflowId).result();
      await database.pool.query(
        "update saga_requests set expires_at = now() where idempotency_key like 'old%'",
      );

      assert.equal(await purgeOnce([trips]), 3);

      assert.deepEqual(await send(), first);
    });

    /** Submits a request, and repeats it once the purge and Temporal have both dropped its key. */
    async function repeatForgotten(submit: (key: string) => Promise<Submitted>) {
      const key = randomUUID();
      const first = await submit(key);
      const { rows } = await database.pool.query<{ id: string }>(
        'select workflow_id as id from saga_instances where id = $1',
        [first.id],
      );
      await untilClosed(client, rows[0]!.id);
      await database.pool.query('delete from saga_requests where resource_id = $1', [first.id]);
      await loseWorkflow(client, rows[0]!.id);
      return { first, again: await submit(key) };
    }
    const MESSAGE = { tenant: 'me', route: 'queue', body: {} };

    for (const [ids, options] of [
      ['random', {}],
      ['derived', { deriveId: ({ keyDigest }: { keyDigest: string }) => keyDigest }],
    ] as const) {
      it(`the purge and Temporal’s retention, after which a key names its saga with a ${ids} ID`, async () => {
        const saga = bindSaga(tripSaga, { client, pool: database.pool, taskQueue, ...options });

        const { first, again } = await repeatForgotten((key) =>
          saga.submit({ ...MESSAGE, key }, (id) => ({ id })),
        );

        assert.deepEqual(
          [first.status, again.status, again.problem, again.id],
          [201, 409, 'idempotency-key-expired', first.id],
        );
        assert.match(
          again.body,
          new RegExp(`not compared.*${first.id}, whose status is confirmed`),
        );
      });
    }

    it('the purge and Temporal’s retention, after which a plain workflow’s key is free', async () => {
      const { first, again } = await repeatForgotten((key) =>
        halves.submit({ ...MESSAGE, key }, () => ({ value: 2 })),
      );

      assert.equal(again.status, 201);
      assert.notEqual(again.id, first.id);
    });
  });
});
