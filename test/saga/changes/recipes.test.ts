import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker } from '@temporalio/worker';
import { bindSaga, pending } from '../../../src/saga/client/index.ts';
import type { SagaDefinition } from '../../../src/saga/model/index.ts';
import { migrate } from '../../../src/saga/postgres/index.ts';
import { sagaPlugin } from '../../../src/saga/worker/index.ts';
import { expectBug } from '../../support/bugs.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { sharedTemporal } from '../../support/temporal.ts';
import { until } from '../../support/until.ts';
import { saga as sagaAfter } from './after.ts';
import { saga as sagaBefore } from './before.ts';
import type { Activities } from './common.ts';

const OLD_STEPS = ['seat', 'hotel', 'car', 'insurance'];
const NEW_STEPS = ['visa', 'seats#a', 'seats#b', 'earlyCar', 'hotel'];

describe('a saga whose steps are added, replaced, reordered and retired', () => {
  const taskQueue = randomUUID();
  const [booked, held] = [new Set<string>(), new Set<string>()];
  const activities: Activities = {
    book: ({ key }) => Promise.resolve(void booked.add(key)),
    cancel: ({ id, stepKey }) => Promise.resolve(stepKey.startsWith(id) && booked.delete(stepKey)),
    check: ({ key }) => Promise.resolve(held.has(key) ? pending() : undefined),
  };
  let database: TestDatabase;
  let client: Client;
  let connection: NativeConnection;
  let old: Build, current: Build;
  type Build = Awaited<ReturnType<typeof buildOf>>;

  async function buildOf(saga: SagaDefinition<object>, file: string) {
    const api = bindSaga(saga, { client, pool: database.pool, taskQueue });
    const workflowsPath = join(import.meta.dirname, file);
    const workflowBundle = await bundleWorkflowCode({
      workflowsPath,
      logger: new DefaultLogger('WARN'),
    });
    return {
      api,
      async start(waitsAt = ''): Promise<string> {
        const request = { tenant: 'me', key: randomUUID(), route: '/', body: {}, waitSeconds: 0 };
        const id = (await api.submit(request, () => ({}))).id!;
        held.add(`${id}:${waitsAt}`);
        return id;
      },
      async workUntil(condition: () => Promise<boolean>): Promise<void> {
        const plugins = [sagaPlugin({ sagas: [api], schedules: false })];
        const options = {
          connection,
          taskQueue,
          workflowBundle,
          activities,
          plugins,
          maxCachedWorkflows: 0,
        };
        await (
          await Worker.create({ ...options, shutdownGraceTime: '10 s' })
        ).runUntil(until(condition));
      },
    };
  }

  const viewOf = async (id: string) => (await current.api.read('me', id))!;
  const waits = async (id: string) =>
    (await viewOf(id)).steps.some(({ waitingSince }) => waitingSince);
  const is = (id: string, status: string) => async () => (await viewOf(id)).status === status;
  const bookingsOf = (id: string) =>
    [...booked].filter((key) => key.startsWith(id)).map((key) => key.slice(id.length + 1));

  before(async () => {
    database = await createDatabase('payment');
    await migrate(database.pool);
    connection = await NativeConnection.connect(await sharedTemporal());
    client = new Client({ connection: await Connection.connect(await sharedTemporal()) });
    [old, current] = [await buildOf(sagaBefore, 'before.ts'), await buildOf(sagaAfter, 'after.ts')];
  });
  after(() => Promise.all([connection.close(), client.connection.close(), database.drop()]));

  for (const waitsAt of ['approval', 'review']) {
    for (const order of ['an old worker and then a new one', 'a new worker and then an old one']) {
      it(`runs the old API's steps once on ${order}, which takes over at the ${waitsAt}`, async () => {
        const [first, second] = order.startsWith('an old') ? [old, current] : [current, old];
        const id = await old.start(waitsAt);
        await first.workUntil(() => waits(id));

        held.clear();
        await current.api.wake('me', id);
        await second.workUntil(is(id, 'confirmed'));

        assert.deepEqual(bookingsOf(id), OLD_STEPS);
      });
    }
  }

  it('compensates the retired steps in a repair', async () => {
    const id = await old.start('review');
    await old.workUntil(() => waits(id));

    await client.workflow.getHandle((await viewOf(id)).workflowId).terminate();
    await current.api.cancel('me', id);
    await current.workUntil(is(id, 'cancelled'));

    assert.deepEqual(bookingsOf(id), []);
  });

  it('leaves the new API’s saga to a new worker, and stays readable for the old API', async () => {
    expectBug(/has no step/);
    const id = await current.start();
    const handle = client.workflow.getHandle((await viewOf(id)).workflowId);
    await old.workUntil(async () =>
      JSON.stringify(await handle.fetchHistory()).includes('has no step'),
    );
    assert.equal((await old.api.read('me', id))?.status, 'processing');
    assert.ok((await old.api.list()).some((one) => one.id === id));
    await database.pool.query(
      `update saga_instances set step_notes = '{"#workflow": {"lastError": "no step"}}' where id = $1`,
      [id],
    );
    assert.equal((await old.api.needingAttention())[0]?.id, id);

    await current.workUntil(is(id, 'confirmed'));

    assert.deepEqual(bookingsOf(id), NEW_STEPS);
  });
});
