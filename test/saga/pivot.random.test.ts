/** Sales with random faults, on servers that are really restored. A seed repeats the faults, but not their timing. */
import assert from 'node:assert/strict';
import { chmod, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import type pg from 'pg';
import { bindSaga, reconcileOnce } from '../../src/saga/client/index.ts';
import { isFinal } from '../../src/saga/model/index.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { databaseServer, FAST, temporalServer } from '../faults/servers.ts';
import type { DatabaseServer, Server } from '../faults/servers.ts';
import { temporaryFolder } from '../support/cleanup.ts';
import { openPool } from '../support/postgres.ts';
import { execute } from '../support/process.ts';
import { createRandom } from '../support/random.ts';
import type { Random } from '../support/random.ts';
import { resetTo } from '../support/reset.ts';
import { lost, saleActivities, taken, worldOf } from '../support/sale-services.ts';
import type { Script } from '../support/sale-services.ts';
import { saleSaga } from '../support/sale-workflows.ts';
import { SEED } from '../support/seed.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { QUIET } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';

const ROUNDS = 6;
const SALES = 50;
const CALLS = ['wallet', 'zone', 'register', 'comp:zone', 'comp:wallet'];
const ignore = () => undefined;

describe(`${ROUNDS * SALES} sales with a pivot`, function () {
  this.timeout(300_000);
  let folder: string;
  let servers: { Postgres: DatabaseServer; Temporal: Server };
  let pool: pg.Pool;
  let connection: Connection;
  let client: Client;

  before(async () => {
    folder = temporaryFolder('pivot');
    await chmod(folder, 0o755);
    servers = {
      Postgres: await databaseServer(folder, 'payment'),
      Temporal: await temporalServer(folder),
    };
    pool = openPool(servers.Postgres.url());
    await migrate(pool);
    connection = await Connection.connect({ address: address() });
    client = new Client({ connection });
  });
  after(async () => {
    await Promise.all([pool.end(), connection.close()]);
    await Promise.all([servers.Postgres.end(FAST), servers.Temporal.end('SIGTERM')]);
  });

  for (let round = 0; round < ROUNDS; round += 1) {
    const store = round % 2 === 0 ? 'Postgres' : 'Temporal';
    const stepExecution = round % 4 < 2 ? 'regular' : 'local';
    it(`end with all effects or none, with ${stepExecution} steps and a restore of ${store}: round ${round + 1}`, () =>
      play(createRandom(String(SEED), `pivot ${round}`), servers[store], stepExecution));
  }

  const address = () => `127.0.0.1:${servers.Temporal.port}`;

  async function play(random: Random, server: Server, stepExecution: 'regular' | 'local') {
    const taskQueue = `sales-${random.next()}`;
    const limits = { stepTimeoutMs: 2_000 };
    const sales = bindSaga(saleSaga, { client, pool, taskQueue, stepExecution, limits });
    const ids = new Set<string>();
    const callsSoFar = () => [...ids].flatMap((id) => worldOf(id).calls).length;
    const acts: Promise<unknown>[] = [];
    let stopWorker = await startWorker();

    const submitting = Array.from({ length: SALES }, async (_, n) => {
      const script = scriptOf(createRandom(taskQueue, String(n)));
      const submit = (prefer: string) =>
        sales.submit(
          { tenant: 'me', key: `${taskQueue}-${n}`, route: '/', body: {}, prefer },
          (id) => {
            ids.add(id);
            worldOf(id).script = script(id);
            return { id, name: 'a.example' };
          },
        );
      await sleep(n * 100);
      await until(async () =>
        [201, 202, 409, 422].includes((await submit('respond-async').catch(ignore))?.status ?? 503),
      );
      return submit;
    });

    const backup = `${folder}/backup`;
    const backedUpAt = random.between(SALES / 2, SALES);
    await until(() => callsSoFar() >= backedUpAt);
    await whileStopped(() => copy(server.data(), backup));
    const restoredAt = callsSoFar() + random.between(SALES / 2, SALES);
    await until(() => callsSoFar() >= restoredAt);
    await whileStopped(() => copy(backup, server.data()));

    const submits = await Promise.all(submitting);
    const query = `TaskQueue = '${taskQueue}' and ExecutionStatus = 'Running'`;
    await until(async () => {
      await Promise.all(acts);
      await reconcileOnce([sales], QUIET).catch(ignore);
      const views = await Promise.all([...ids].map((id) => sales.read('me', id)));
      const isOpen = views.some(
        (view) => view && !isFinal(view.afterCommit?.status ?? view.status),
      );
      return !isOpen && (await client.workflow.count(query)).count === 0;
    }, 200_000);
    const responses = await Promise.all(submits.map((submit) => submit('wait=30')));
    await stopWorker();

    const sold = responses.filter(({ status }) => status === 201).map(({ id }) => id);
    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([201, 422]));
    for (const id of ids) {
      const { effects, calls } = worldOf(id);
      const expected = sold.includes(id) ? ['mail', 'register', 'wallet', 'zone'] : [];
      assert.deepEqual([...effects].sort(), expected, `${id} after ${calls.join(', ')}`);
    }
    for (const { body, status } of responses)
      if (status === 201)
        assert.deepEqual((JSON.parse(body) as { result: unknown }).result, { ref: 'R1' });

    /** Each call may lose its request or its response, and may be the moment of a cancel, a terminate or a reset. */
    function scriptOf(own: Random): (id: string) => Script {
      const isTaken = own.chance(0.25);
      const faults = CALLS.flatMap((call) => [call, `after ${call}`]).map((at) => ({
        at,
        isLost: own.chance(0.1),
        act:
          own.chance(at.includes('register') ? 0.4 : 0.08) &&
          own.pick(['cancel', 'terminate', 'reset']),
        isAwaited: own.chance(0.5),
      }));
      return (id) =>
        Object.fromEntries(
          faults.map(({ at, isLost, act, isAwaited }) => [
            at,
            async (nth: number) => {
              const acting = nth === 1 && act && interrupt(id, act, own).catch(ignore);
              if (acting) acts.push(acting);
              if (isAwaited) await acting;
              if (nth === 1 && isLost) await lost();
              if (at === 'register' && isTaken) await taken();
            },
          ]),
        );
    }

    async function interrupt(id: string, act: string, own: Random): Promise<unknown> {
      if (act === 'cancel') return sales.cancel('me', id);
      const { workflowId } = (await sales.read('me', id))!;
      if (act === 'terminate') return client.workflow.getHandle(workflowId).terminate();
      return resetTo(client, workflowId, (points) => points[own.between(0, points.length - 1)]);
    }

    /** The worker runs on through a restore of Postgres. After one of Temporal, its cache would be ahead of the histories. */
    async function whileStopped(work: () => Promise<void>): Promise<void> {
      const isTemporal = server === servers.Temporal;
      if (isTemporal) await stopWorker();
      await server.end(isTemporal ? 'SIGTERM' : FAST);
      await work();
      await server.start();
      if (isTemporal) stopWorker = await startWorker();
    }

    async function startWorker(): Promise<() => Promise<void>> {
      const native = await NativeConnection.connect({ address: address() });
      const worker = await Worker.create({
        connection: native,
        taskQueue,
        activities: saleActivities,
        workflowBundle: await tripBundle(),
        plugins: [sagaPlugin({ sagas: [sales], schedules: false })],
      });
      const running = worker.run();
      return async () => {
        worker.shutdown();
        await running;
        await native.close();
      };
    }
  }
});

/** It keeps the owner, whom Postgres checks. */
async function copy(from: string, to: string): Promise<void> {
  await rm(to, { recursive: true, force: true });
  await execute('cp', ['-a', from, to]);
}
