import assert from 'node:assert/strict';
import { install } from '@sinonjs/fake-timers';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { postStep } from '../../src/activities/downstream.ts';
import { inventoryActivities } from '../../src/activities/inventory.ts';
import { subjectsOf } from '../../src/pacing/limit-scope.ts';
import type { PacedService } from '../../src/pacing/paced-call.ts';
import { createThrottle } from '../../src/pacing/throttle.ts';
import type { Body } from '../../src/platform/downstream/response.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';

const { signal } = new AbortController();
const ATTEMPT = { signal, timeoutMs: 100, retryDelayMs: () => undefined, canOverflow: true };
const DEADLINE_MS = 300_000;

const cart = (...skus: string[]) => skus.map((sku) => ({ sku, quantity: 1 }));

describe('a new order at a service that returns 429', () => {
  let clock: ReturnType<typeof install>;
  let server: LocalServer;
  let service: PacedService;
  let received = 0;
  let orders = 0;

  const limited = (call: () => Promise<unknown>) =>
    assert.rejects(
      new MockActivityEnvironment(
        { scheduleToCloseTimeoutMs: DEADLINE_MS },
        { logger: new DefaultLogger('ERROR') },
      ).run(call),
      (error: Error & { type?: string }) => {
        assert.equal(error.type, 'StepLimited');
        assert.doesNotMatch(JSON.stringify([error.message, error]), /ada|BOOK|big/);
        return true;
      },
    );
  const call = (body: Body, attempt: object = {}) => {
    const step = { path: '/', key: `order ${(orders += 1)}`, body, isDone: () => true };
    return limited(() => postStep(service, { ...ATTEMPT, tenant: 'big', ...attempt }, step));
  };
  /** The second of two calls gets no turn if they are spaced. */
  async function mustWait(body: Body, attempt?: object): Promise<boolean> {
    const before = received;
    await call(body, attempt);
    await call(body, attempt);
    return received - before < 2;
  }
  const adasOrder = { userId: 'ada', items: cart('BOOK', 'BAG') };
  async function start(options?: { pacesFirstCall: boolean }) {
    const limit = { throttle: createThrottle(options), overflowQueue: 'overflow' };
    service = { url: server.url, token: undefined, limit };
    for (let n = 0; n < 15; n += 1) await call(adasOrder);
  }

  before(async () => {
    server = await startServer((_request, response) => {
      received += 1;
      response.writeHead(429).end();
    });
  });
  beforeEach(() => {
    clock = install({ toFake: ['performance'] });
  });
  afterEach(() => clock.uninstall());
  after(() => server.close());

  async function stall(ms: number, options?: { pacesFirstCall: boolean }) {
    await start(options);
    clock.tick(ms);
    for (let n = 0; n < 16; n += 1) {
      const subjects = subjectsOf('big', { ...adasOrder, userId: `user ${n}` });
      service.limit.throttle.record({ key: `waiting ${n}`, subjects }, 'limited');
    }
  }

  it('does not wait for one customer’s orders', async () => {
    await start();
    clock.tick(2_000);
    await call(adasOrder);

    assert.equal(await mustWait(adasOrder), false);
  });

  it('waits if it is like the limited ones', async () => {
    await stall(2_000);

    assert.equal(await mustWait(adasOrder), true);
  });

  for (const [what, body, tenant] of [
    ['item', { ...adasOrder, items: cart('LAMP', 'BAG') }, 'big'],
    ['tenant', adasOrder, 'small'],
  ] as const) {
    it(`is sent at once if it has another ${what}`, async () => {
      await stall(2_000);
      await call(adasOrder);
      const before = received;

      await call(body, { tenant });

      assert.equal(received, before + 1);
    });
  }

  it('is sent without a turn before the workflow gives it up', async () => {
    await stall(2.35 * DEADLINE_MS);

    assert.equal(await mustWait(adasOrder, { waitedMs: 2.35 * DEADLINE_MS }), false);
    assert.equal(await mustWait(adasOrder, { waitedMs: 2 * DEADLINE_MS }), true);
  });

  it('is sent without a turn if it has no overflow queue', async () => {
    await stall(2_000);

    assert.equal(await mustWait(adasOrder, { canOverflow: undefined }), false);
  });

  it('keeps its pace if it is a payment', async () => {
    await stall(2.35 * DEADLINE_MS, { pacesFirstCall: true });

    assert.equal(await mustWait({ userId: 'bo' }, { tenant: 'small' }), true);
  });

  it('waits for a partial return', async () => {
    await start();
    const items = cart('BOOK');
    const partial = { key: 'REF-1:restock', orderId: 'ORD-1', reservationKey: 'ORD-1:inv', items };

    await limited(() => inventoryActivities(service).releaseInventory(partial, ATTEMPT));

    assert.equal(await mustWait(adasOrder), true);
  });
});
