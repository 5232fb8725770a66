import assert from 'node:assert/strict';
import { Client, Connection } from '@temporalio/client';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { freePort } from '../../src/platform/http/free-port.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { callsToEnd } from '../../src/saga/internal/temporal.ts';
import { createWebhookActivities } from '../../src/webhooks/activities.ts';
import type { Sender } from '../../src/webhooks/attempt.ts';
import { createDeliveries } from '../../src/webhooks/deliveries.ts';
import { dispatch } from '../../src/webhooks/dispatcher.ts';
import type { Dispatcher } from '../../src/webhooks/dispatcher.ts';
import { createEndpoints, EVENT_TYPES } from '../../src/webhooks/endpoints.ts';
import { createQueue, queryOf } from '../../src/webhooks/queue.ts';
import { retriesOn } from '../../src/webhooks/retries.ts';
import { createSlots } from '../../src/webhooks/slots.ts';
import type { TakeSlot } from '../../src/webhooks/slots.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { until } from '../support/until.ts';
import { insertOrder, startReceiver, withStatus } from './support.ts';
import type { Respond } from './support.ts';

const TENANT = 'acme';

describe('the webhook dispatcher', () => {
  let database: TestDatabase;
  /** The start delay of each workflow that it asked for. */
  let delays: number[];
  let attemptsInFlight = 0;
  const cleanUps: (() => unknown)[] = [];

  before(async () => {
    database = await createDatabase('orders');
  });
  beforeEach(() => {
    delays = [];
  });
  afterEach(async () => {
    await Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp()));
    // An abandoned attempt ends with its receiver, and recording it could deadlock with the truncate.
    await until(() => attemptsInFlight === 0);
    await database.pool.query('truncate webhook_endpoints, webhook_events cascade');
  });
  after(() => database.drop());

  const sender = (): Sender => ({
    queue: createQueue(queryOf(database.pool)),
    takeSlot: counted(createSlots()),
    renderBody: () => Promise.resolve('{}'),
    sendOptions: { allowPrivate: true },
    logger: createLogger('test', 'silent'),
  });

  /** @returns the function that stops it. */
  function start(overrides: Partial<Dispatcher> = {}): () => Promise<void> {
    const stopping = new AbortController();
    const dispatcher: Dispatcher = {
      ...sender(),
      startRetries: (_delivery, delayMs) => Promise.resolve(void delays.push(delayMs)),
      graceMs: 30_000,
      ...overrides,
    };
    const running = dispatch(dispatcher, stopping.signal);
    const stop = () => (stopping.abort(), running);
    cleanUps.push(stop);
    return stop;
  }
  function counted(takeSlot: TakeSlot): TakeSlot {
    return (...slot) => {
      const freeSlot = takeSlot(...slot);
      if (freeSlot === undefined) return undefined;
      attemptsInFlight += 1;
      return () => {
        attemptsInFlight -= 1;
        freeSlot();
      };
    };
  }
  async function subscribe(respond?: Respond) {
    const receiver = await startReceiver(respond);
    cleanUps.push(() => receiver.close());
    const endpoint = await createEndpoints(database.pool).create(TENANT, receiver.url, EVENT_TYPES);
    return { ...receiver, ...endpoint! };
  }
  const order = () => insertOrder(database.pool, TENANT);
  const statusOf = async (orderId: string) =>
    (await createDeliveries(database.pool).ofOrder(TENANT, orderId))[0]?.status;
  const makeOverdue = () => database.pool.query('update webhook_deliveries set overdue_at = now()');

  it('repeats a first attempt that a worker abandoned, under the same ID', async () => {
    const { received } = await subscribe((response, count) => count > 1 && response.end());
    const orderId = await order();
    const stop = start({ graceMs: 0 });
    await until(() => received.length === 1);
    await stop();

    await makeOverdue();
    start();

    await until(async () => (await statusOf(orderId)) === 'succeeded');
    assert.equal(received[1]?.headers['webhook-id'], received[0]?.headers['webhook-id']);
    assert.deepEqual(delays, []);
  });

  it('finishes an attempt in flight before it stops', async () => {
    let accept: (() => void) | undefined;
    await subscribe((response) => (accept = () => void response.end()));
    const orderId = await order();
    const stop = start();
    await until(() => accept !== undefined);

    const stopped = stop();
    accept?.();
    await stopped;

    assert.equal(await statusOf(orderId), 'succeeded');
  });

  it('makes first attempts while Temporal hangs, and asks again for an overdue retry', async () => {
    const { received } = await subscribe(withStatus(500));
    const startRetries = (_delivery: unknown, delayMs: number) =>
      new Promise<void>(() => delays.push(delayMs));
    await order();
    start({ startRetries, graceMs: 0 });
    await until(() => delays.length === 1);
    await order();
    await until(() => delays.length === 2);

    await makeOverdue();
    await until(() => delays.length === 4);

    assert.ok(delays.slice(0, 2).every((ms) => ms >= 3_750 && ms <= 5_000));
    assert.deepEqual([delays.slice(2), received.length], [[0, 0], 2]);
  });

  it('leaves an attempt that fails on our side to a workflow', async () => {
    await subscribe();
    await order();

    start({ renderBody: () => Promise.reject(new Error('Postgres is down.')) });

    await until(() => delays.length === 1);
    assert.deepEqual(delays, [0]);
  });

  it('waits without a workflow while retries hold the endpoint’s slots', async () => {
    const { id, received } = await subscribe();
    const slots = createSlots();
    const held = Array.from({ length: 10 }, () => slots(id));
    const orderId = await order();
    let asked = 0;
    start({ takeSlot: (...slot) => ((asked += 1), slots(...slot)) });
    await until(() => asked > 0);
    assert.equal(received.length, 0);

    held[0]?.();

    await until(async () => (await statusOf(orderId)) === 'succeeded');
    assert.deepEqual(delays, []);
  });

  it('keeps all slots of an endpoint free while many others hang', async () => {
    const hanging = await Promise.all(Array.from({ length: 12 }, () => subscribe(() => undefined)));
    await Promise.all(Array.from({ length: 12 }, order));

    start();

    await until(() => hanging.every(({ received }) => received.length >= 10));
    assert.deepEqual(new Set(hanging.map(({ received }) => received.length)), new Set([10]));
  });

  it('sends nothing to an endpoint that was disabled after a delivery was taken', async () => {
    const [disabled, enabled] = [await subscribe(), await subscribe()];
    await order();
    await makeOverdue();
    await createEndpoints(database.pool).update(TENANT, disabled.id, { status: 'disabled' });

    await start()();

    assert.deepEqual([disabled.received.length, enabled.received.length], [0, 1]);
  });

  it('sends nothing for an event that was purged after its delivery was taken', async () => {
    const { received } = await subscribe();
    await order();

    await start({ renderBody: () => Promise.resolve(undefined) })();

    assert.deepEqual([received.length, delays], [0, []]);
  });

  it('warns of few starts while Temporal is down, and keeps each retry in the queue', async () => {
    await subscribe();
    await order();
    const [taken] = await sender().queue.take();
    const connection = Connection.lazy({ address: `127.0.0.1:${await freePort()}` });
    cleanUps.push(() => callsToEnd(connection, 30_000).then(() => connection.close()));
    const errors: unknown[] = [];
    const startRetries = retriesOn(new Client({ connection }), 'unused', (error) =>
      errors.push(error),
    );

    await Promise.all(Array.from({ length: 300 }, () => startRetries(taken!, 0)));

    assert.equal(errors.length, 10);
    await makeOverdue();
    assert.equal((await sender().queue.take())[0]?.deliveryId, taken!.deliveryId);
  });

  it('lets only 200 starts wait while Temporal hangs', async () => {
    await subscribe();
    await order();
    const [taken] = await sender().queue.take();
    const { promise: hanging, resolve: respond }: PromiseWithResolvers<void> =
      Promise.withResolvers();
    let starts = 0;
    const client = {
      connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
      workflow: { start: () => ((starts += 1), hanging) },
    } as unknown as Client;
    const startRetries = retriesOn(client, 'unused', assert.ifError);

    const starting = Array.from({ length: 300 }, () => startRetries(taken!, 0));
    await until(() => starts > 0);
    assert.equal(starts, 10);
    respond();
    await Promise.all(starting);

    assert.equal(starts, 10 + 200);
  });

  describe('and the activity of a retry', () => {
    /** @returns a function that runs the activity for the one delivery. */
    async function retryWith(overrides: Partial<Sender> = {}) {
      const [taken] = await sender().queue.take();
      const { sendWebhook } = createWebhookActivities({ ...sender(), ...overrides });
      const activity = new MockActivityEnvironment({}, { logger: new DefaultLogger('ERROR') });
      return () => activity.run(sendWebhook, taken!);
    }

    it('send nothing once the endpoint is disabled', async () => {
      const { id, received } = await subscribe();
      await order();
      const retry = await retryWith();

      await createEndpoints(database.pool).update(TENANT, id, { status: 'disabled' });

      assert.deepEqual([await retry(), received.length], ['obsolete', 0]);
    });

    it('share the endpoint’s slots, so that a retry comes back later', async () => {
      const { id, received } = await subscribe();
      const orderId = await order();
      const takeSlot = createSlots();
      const held = Array.from({ length: 10 }, () => takeSlot(id));
      const retry = await retryWith({ takeSlot });

      await assert.rejects(retry(), { type: 'WebhookSlotsTaken', nonRetryable: false });
      held[0]?.();
      await retry();

      assert.deepEqual([await statusOf(orderId), received.length], ['succeeded', 1]);
    });
  });
});
