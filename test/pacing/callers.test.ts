import assert from 'node:assert/strict';
import { install } from '@sinonjs/fake-timers';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { postStep } from '../../src/activities/downstream.js';
import { inventoryActivities } from '../../src/activities/inventory.js';
import type { PacedService } from '../../src/pacing/paced-call.js';
import { createThrottle } from '../../src/pacing/throttle.js';
import { startServer } from '../support/local-server.js';
import type { LocalServer } from '../support/local-server.js';

const { signal } = new AbortController();
const ATTEMPT = { signal, timeoutMs: 100, retryDelayMs: () => undefined };

describe('a new order at a service that returns 429', () => {
  let clock: ReturnType<typeof install>;
  let server: LocalServer;
  let service: PacedService;

  const limited = (call: () => Promise<unknown>) =>
    assert.rejects(
      new MockActivityEnvironment(undefined, { logger: new DefaultLogger('ERROR') }).run(call),
      { type: 'StepLimited' },
    );
  const callAs = (userId: string, key: string) =>
    limited(() =>
      postStep(service, ATTEMPT, { path: '/', key, body: { userId }, isDone: () => true }),
    );
  /** The second of two calls gets no turn if they are spaced. */
  async function mustWait(): Promise<boolean> {
    const turn = (key: string) =>
      service.limit.throttle.takeTurn({ key, place: 'canQueue', signal, patienceMs: 0 });
    return (await Promise.all([turn('new 1'), turn('new 2')])).includes(false);
  }

  before(async () => {
    server = await startServer((_request, response) => response.writeHead(429).end());
  });
  beforeEach(async () => {
    clock = install({ toFake: ['performance'] });
    const limit = { throttle: createThrottle(), overflowQueue: 'overflow' };
    service = { url: server.url, token: undefined, limit };
    for (let n = 0; n < 15; n += 1) await callAs('ada', `order ${n}`);
    clock.tick(2_000);
  });
  afterEach(() => clock.uninstall());
  after(() => server.close());

  it('does not wait for one customer’s orders', async () => {
    await callAs('ada', 'one more');

    assert.equal(await mustWait(), false);
  });

  it('waits once five customers in a row are limited', async () => {
    for (const userId of ['bo', 'cy', 'di', 'ed']) await callAs(userId, userId);

    assert.equal(await mustWait(), true);
  });

  it('waits for a partial return', async () => {
    const items = [{ sku: 'BOOK', quantity: 1 }];
    const partial = { key: 'REF-1:restock', orderId: 'ORD-1', reservationKey: 'ORD-1:inv', items };

    await limited(() => inventoryActivities(service).releaseInventory(partial, ATTEMPT));

    assert.equal(await mustWait(), true);
  });
});
