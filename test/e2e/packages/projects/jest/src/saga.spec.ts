import { reconcileOnce } from '@order-saga/core';
import { failurePoints } from '@order-saga/core/testing';
import type { TestKit } from '@order-saga/core/testing';
import { openServers } from './servers';
import type { Servers } from './servers';
import { createKit, createWorker } from './setup';
import { greeting, seatSaga } from './workflows';

let servers: Servers;

beforeAll(async () => {
  servers = await openServers();
});
afterAll(() => servers.close());

describe('the test kit', () => {
  let kit: TestKit;

  beforeAll(async () => {
    kit = await createKit(servers);
  });
  afterAll(() => kit.close());

  it.each(failurePoints(seatSaga))('passes $name', (point) => kit.check(point));
});

describe('the app', () => {
  let app: Awaited<ReturnType<typeof createWorker>>;
  let running: Promise<void>;

  beforeAll(async () => {
    app = await createWorker(servers);
    running = app.worker.run();
  });
  afterAll(async () => {
    app.worker.shutdown();
    await running;
  });

  async function book(key: string, isApproved: boolean) {
    const { status, body } = await app.seats.submit(
      { tenant: 'me', key, route: '/seats', body: { isApproved }, waitSeconds: 60 },
      (id) => ({ id, isApproved }),
    );
    return { ...JSON.parse(body), code: status };
  }

  async function workflowOf(id: string) {
    const { rows } = await servers.pool.query(
      'select workflow_id from saga_instances where id = $1',
      [id],
    );
    return servers.environment.client.workflow.getHandle(rows[0].workflow_id);
  }

  it('runs its own workflow', async () => {
    const result = await servers.environment.client.workflow.execute(greeting, {
      taskQueue: 'workflows',
      workflowId: 'greeting',
      args: ['Ada'],
    });

    expect(result).toBe('Hello, Ada!');
  });

  it('books one seat for a repeated request', async () => {
    const first = await book('twice', true);

    expect(first).toMatchObject({ code: 201, status: 'confirmed' });
    expect(await book('twice', true)).toEqual(first);
    expect(await servers.seatsOf(first.id)).toBe(1);
  });

  it('runs the reconciler, and frees a seat after a day without approval', async () => {
    const { id, code } = await book('waits', false);
    expect(code).toBe(202);
    expect(await reconcileOnce([app.seats], { untouchedSeconds: 0 })).toEqual({ running: 1 });

    await (await workflowOf(id)).result();

    expect(await book('waits', false)).toMatchObject({ code: 422, reason: 'approval-expired' });
    expect(await servers.seatsOf(id)).toBe(0);
  });
});

it('names the workflows that a worker lacks', async () => {
  const { worker } = await createWorker(servers, 'greeting');

  await expect(worker.run()).rejects.toThrow(/must export bookSeat, repairSeat/);
});
