import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import { bindSaga, pending, reconcileOnce } from '../../src/saga/client/index.ts';
import type { BoundSaga, WaitSweep } from '../../src/saga/client/index.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { checkWaits } from '../../src/saga/worker/wait-checks.ts';
import { eventsOf } from '../support/order-runs.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { visaSaga } from '../support/trip-workflows.ts';
import type { Trip } from '../support/trip-workflows.ts';
import { until } from '../support/until.ts';

const log = { warn: () => undefined, error: () => undefined };

describe('sagas that wait', () => {
  const taskQueue = randomUUID();
  const granted = new Set<string>();
  let database: TestDatabase;
  let connection: Connection;
  let native: NativeConnection;
  let client: Client;

  before(async () => {
    database = await createDatabase('payment');
    await migrate(database.pool);
    connection = await Connection.connect(await sharedTemporal());
    native = await NativeConnection.connect(await sharedTemporal());
    client = new Client({ connection });
  });
  beforeEach(() => database.pool.query('delete from saga_instances'));
  after(async () => {
    await Promise.all([native.close(), connection.close()]);
    await database.drop();
  });

  const bind = (sweep?: WaitSweep<Trip>, more = {}): BoundSaga<Trip> =>
    bindSaga(visaSaga, { client, pool: database.pool, taskQueue, sweep, ...more });
  const isPending = ({ input }: { input: Trip }) => Promise.resolve(!granted.has(input.id));

  async function withWorker(visas: BoundSaga<Trip>, use: () => Promise<void>): Promise<void> {
    const worker = await Worker.create({
      connection: native,
      taskQueue: visas.options.taskQueue,
      workflowBundle: await tripBundle(),
      activities: { apply: ({ id }: Trip) => Promise.resolve(granted.has(id) ? {} : pending()) },
      plugins: [sagaPlugin({ sagas: [visas], schedules: false, log })],
    });
    await worker.runUntil(use);
  }

  async function start(visas: BoundSaga<Trip>) {
    const request = { tenant: 'me', route: '/visas', key: randomUUID(), body: {} };
    const { body } = await visas.submit({ ...request, waitSeconds: 0 }, (id) => ({ id }));
    const { id } = JSON.parse(body) as Trip;
    await until(async () => (await visas.waitingRow('me', id)) !== undefined);
    const { workflowId } = (await visas.waitingRow('me', id))!;
    return { id, handle: client.workflow.getHandle(workflowId) };
  }

  /** Rows without a workflow. */
  async function addRows(prefix: string, count: number, waited: string, checked?: string) {
    const steps = [{ name: 'visa', state: 'running', waitingSince: new Date() }];
    await database.pool.query(
      `insert into saga_instances (id, tenant, workflow, workflow_id, input, plan, steps, updated_at, checked_at)
       select $1 || n, 'me', 'getVisa', $1 || n, json_build_object('id', $1 || n), '{visa}', $2,
         now() - $4::interval, now() - $5::interval
       from generate_series(1, $3) n`,
      [prefix, JSON.stringify(steps), count, waited, checked],
    );
  }

  it('are all checked by the reconciler while one of them fails', async () => {
    const { store } = bind({ isPending }).options;
    const suspects = async () => (await store.suspectWaiting(0, { visa: 3_600 }, 500)).length;
    await addRows('waiting', 20, '1 minute');
    assert.equal(await suspects(), 5);

    await database.pool.query(
      `update saga_instances set step_notes = '{"#workflow": {"lastError": "bug"}}' where id = (select min(id) from saga_instances)`,
    );

    assert.equal(await suspects(), 20);
  });

  describe('with wait checks', () => {
    /** @returns the ids that one round has checked, and those that it has woken. */
    async function round(sweep: WaitSweep<Trip>) {
      const [checked, woken]: [string[], string[]] = [[], []];
      const visas = bind({
        ...sweep,
        isPending: (saga) => (checked.push(saga.id), sweep.isPending(saga)),
      });
      const wake = (_tenant: string, id: string) => Promise.resolve(void woken.push(id));
      await checkWaits({ ...visas, wake }, { log });
      return { checked: checked.sort(), woken: woken.sort() };
    }

    it('go on without an event, and are not woken while they are pending', async () => {
      let checks = 0;
      const visas = bind({
        isPending: (saga) => ((checks += 1), isPending(saga)),
        everySeconds: 0.1,
      });
      await withWorker(visas, async () => {
        const { id, handle } = await start(visas);
        const count = async (kind: 'timerStarted' | 'workflowExecutionSignaled') =>
          (await eventsOf(handle)).filter((event) => event[`${kind}EventAttributes`]).length;
        await until(async () => checks > 0 && (await count('timerStarted')) === 3);
        assert.equal(await count('workflowExecutionSignaled'), 0);

        granted.add(id);

        await handle.result();
        assert.equal((await visas.read('me', id))?.status, 'confirmed');
      });
    });

    it('are checked sooner at first, and less often in a very long wait', async () => {
      await addRows('new', 1, '2 s');
      await addRows('early', 1, '21 s', '11 s');
      await addRows('recent', 1, '10 min', '30 s');
      await addRows('due', 1, '10 min', '46 s');
      await addRows('long', 1, '1 day', '10 min');
      await addRows('future', 1, '10 min', '-1 hour');

      assert.deepEqual((await round({ isPending })).checked, ['due1', 'early1', 'future1']);
      assert.deepEqual((await round({ isPending })).checked, []);
    });

    it('are checked in turn, at the given rate', async () => {
      await addRows('a', 4, '3 min');
      await addRows('b', 3, '2 min');
      const next = async () => (await round({ isPending, maxPerSecond: 2 })).checked.join();

      assert.deepEqual([await next(), await next()], ['a1,a2,a3,a4', 'b1,b2,b3']);
    });

    it('are woken if the check fails, and again for as long as the row waits', async () => {
      await addRows('v', 3, '1 min');
      granted.add('v1');
      const sweep: WaitSweep<Trip> = {
        isPending: (saga) =>
          saga.id === 'v2' ? Promise.reject(new Error('404')) : isPending(saga),
      };

      assert.deepEqual((await round(sweep)).woken, ['v1', 'v2']);
      await database.pool.query("update saga_instances set checked_at = now() - interval '46 s'");
      assert.deepEqual((await round(sweep)).woken, ['v1', 'v2']);
    });

    it('keep polling without wait checks', async () => {
      const isSwept = async (visas: BoundSaga<Trip>): Promise<boolean> => {
        const request = { tenant: 'me', route: '/visas', key: randomUUID(), body: {} };
        const { body } = await visas.submit({ ...request, waitSeconds: 0 }, (id) => ({ id }));
        const row = await visas.options.store.read('me', (JSON.parse(body) as Trip).id);
        const [first] = await eventsOf(client.workflow.getHandle(row!.workflowId));
        const [input] = first!.workflowExecutionStartedEventAttributes!.input!.payloads!;
        return Buffer.from(input!.data!).includes('"isSwept":true');
      };
      const unserved = { taskQueue: randomUUID() };

      assert.equal(await isSwept(bind({ isPending }, unserved)), true);
      assert.equal(await isSwept(bind(undefined, unserved)), false);
    });

    it('are woken from a wait that their row no longer shows, as after a restore of Temporal', async () => {
      const visas = bind({ isPending }, { taskQueue: randomUUID() });
      await withWorker(visas, async () => {
        const { id, handle } = await start(visas);
        await database.pool.query(`update saga_instances
          set steps = jsonb_set(steps, '{0}', (steps -> 0) || jsonb_build_object('state', 'done', 'endedAt', now()))`);

        await until(async () => {
          await reconcileOnce([visas], { untouchedSeconds: 0, log });
          return (await eventsOf(handle)).some(
            (one) => one.workflowExecutionSignaledEventAttributes,
          );
        });

        await handle.result();
        assert.equal((await visas.read('me', id))?.status, 'confirmed');
      });
    });

    it('need a function and positive numbers', () => {
      assert.throws(() => bind({} as WaitSweep<Trip>), /sweep.isPending must be a function/);
      assert.throws(
        () => bind({ isPending, maxPerSecond: 0 }),
        /sweep.maxPerSecond must be a positive/,
      );
      assert.throws(
        () => bind({ isPending, everySeconds: NaN }),
        /sweep.everySeconds must be a positive/,
      );
    });
  });

  describe('and the reconciler', () => {
    /** @returns the ids whose workflows one round would describe. */
    async function described(visas: BoundSaga<Trip>): Promise<string[]> {
      const ids: string[] = [];
      const recover = ({ id }: { id: string }) => (
        ids.push(id),
        Promise.resolve('running' as const)
      );
      await reconcileOnce([{ ...visas, recover }], { log });
      return ids;
    }

    it('describes those that are cancelled or past their deadline, and only five of the others', async () => {
      await addRows('quiet', 100, '29 min');
      await addRows('late', 10, '31 min', '1 s');
      await addRows('cancelled', 10, '1 min', '1 s');
      await database.pool.query(
        "update saga_instances set cancel_requested_at = now() where id ~ '^can'",
      );

      const ids = await described(bind({ isPending }, { taskQueue: randomUUID() }));

      const countOf = (prefix: string) => ids.filter((id) => id.startsWith(prefix)).length;
      assert.deepEqual(['quiet', 'late', 'cancelled'].map(countOf), [5, 10, 10]);
    });

    it('describes each one in turn without wait checks, because nothing else would notice a lost workflow', async () => {
      await addRows('polling', 100, '1 min');
      const visas = bind(undefined, { taskQueue: randomUUID() });

      assert.equal((await described(visas)).length, 100);
      assert.deepEqual(await described(visas), []);
    });

    it('describes a cancelled one on a table whose trigger moves updated_at at each check', async () => {
      await addRows('cancelled', 1, '0 s', '0 s');
      await database.pool.query(
        "update saga_instances set cancel_requested_at = now(), created_at = now() - interval '1 min'",
      );

      const ids = await described(bind({ isPending }, { taskQueue: randomUUID() }));

      assert.deepEqual(ids, ['cancelled1']);
    });

    it('finds a terminated one in visibility, and a wake starts a lost one again', async () => {
      const visas = bind({ isPending }, { taskQueue: randomUUID() });
      await withWorker(visas, async () => {
        const [terminated, lost] = [await start(visas), await start(visas)];

        await terminated.handle.terminate();
        granted.add(terminated.id);
        // The rows are too new for any other part of a round.
        const options = { untouchedSeconds: 3_600, log };
        await until(async () => (await reconcileOnce([visas], options))['repairing'] === 1);
        await client.workflow.result(`repair-${terminated.id}`);

        const workflowId = randomUUID();
        const rename = 'update saga_instances set workflow_id = $1, undone_by = $1 where id = $2';
        await database.pool.query(rename, [workflowId, lost.id]);
        granted.add(lost.id);
        await visas.wake('me', lost.id);
        await client.workflow.result(workflowId);

        for (const { id } of [terminated, lost])
          assert.equal((await visas.read('me', id))?.status, 'confirmed');
      });
    });
  });
});
