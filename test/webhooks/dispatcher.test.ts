import assert from 'node:assert/strict';
import { createLogger } from '../../src/platform/logger.js';
import { createDeliveries } from '../../src/webhooks/deliveries.js';
import { dispatch } from '../../src/webhooks/dispatcher.js';
import type { Dispatcher } from '../../src/webhooks/dispatcher.js';
import { createEndpoints, EVENT_TYPES } from '../../src/webhooks/endpoints.js';
import { createQueue, queryOf } from '../../src/webhooks/queue.js';
import { createSlots } from '../../src/webhooks/slots.js';
import type { TakeSlot } from '../../src/webhooks/slots.js';
import { createDatabase } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { until } from '../support/until.js';
import { insertOrder, startReceiver, withStatus } from './support.js';
import type { Respond } from './support.js';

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

  /** @returns the function that stops it. */
  function start(overrides: Partial<Dispatcher> = {}): () => Promise<void> {
    const stopping = new AbortController();
    const dispatcher: Dispatcher = {
      queue: createQueue(queryOf(database.pool)),
      takeSlot: counted(createSlots()),
      renderBody: () => Promise.resolve('{}'),
      sendOptions: { allowPrivate: true },
      logger: createLogger('test', 'silent'),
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
});
