import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { clearFaults } from '../../support/heal.ts';
import { ended } from '../../support/money.ts';
import { shortTimeoutStack, startStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { retried } from '../../support/wire.ts';
import type { SeenCall } from '../../support/wire.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const WAIT = { prefer: 'wait=60' };

describe('guarantee: a 2xx response means that the order has started', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000);
    stack = await shortTimeoutStack();
  });

  it('returns 503 while Temporal is down, keeps the idempotency record, and starts the order on the next request', async () => {
    await assertUnavailableThenStarts(stack);
  }).timeout(180_000);

  it('returns 503 while Postgres is down, and accepts the order when it is back', async () => {
    const { key, rejected } = await stack.whileDown('postgres', async () => {
      for (;;) {
        const options = { key: randomUUID(), headers: { prefer: 'respond-async' } };
        const response = await stack.post(ORDER, options);
        // Postgres backends can keep responding for a few milliseconds after the kill.
        if (response.status !== 202) return { key: options.key, rejected: response };
      }
    });
    const afterwards = await retried(() => stack.post(ORDER, { key, headers: WAIT }));

    assert.equal(rejected.status, 503);
    assert.equal(rejected.json['type'], '/problems/store-unavailable');
    assert.ok(rejected.headers.has('retry-after'));
    assert.equal(afterwards.status, 201);
    assert.deepEqual(await stack.payment.kinds(String(afterwards.json['orderId'])), ['charge']);
  }).timeout(180_000);
});

describe('guarantee: a process can be killed at any point', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    // As with `npm start`, the API and the worker are one process and die together.
    stack = await startStack({ SPLIT_ROLES: 'off' });
  });
  after(() => stack.stop());
  afterEach(() => clearFaults(stack));

  it('charges once when the worker dies while the response to a charge is delayed', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'delay-after', delayMs: 60_000 }]);
    const isCharging = await newCallInFlight('payment');
    const key = randomUUID();
    const response = retried(() => stack.post(ORDER, { key, headers: WAIT }));
    await until(isCharging);

    await stack.whileDown('worker', () => clearFaults(stack));

    const { status, headers, json } = await response;
    assert.equal(status, 201);
    // The API died with the worker, so the client retried.
    assert.equal(headers.get('idempotent-replayed'), 'true');
    const orderId = String(json['orderId']);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
    assert.ok((await stack.payment.calls(orderId)).length >= 2, 'the charge was retried');
  }).timeout(180_000);

  it('returns 503 while Temporal is suspended, and starts the order on the next request', async () => {
    await assertUnavailableThenStarts(stack);
  }).timeout(180_000);

  for (const role of ['payment', 'inventory'] as const) {
    it(`has one effect when ${role} dies between its commit and its response`, async () => {
      const operation = role === 'payment' ? 'charge' : 'reserve';
      await stack[role].faults([{ operation, fault: 'delay-after', delayMs: 60_000 }]);
      const isInFlight = await newCallInFlight(role);
      const response = stack.post(ORDER, { headers: WAIT });
      await until(isInFlight);

      await stack.kill(role);

      const { status, json } = await response;
      assert.equal(status, 201);
      const orderId = String(json['orderId']);
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
      assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
    }).timeout(180_000);
  }

  it('finishes an open order after the whole stack is killed and restarted', async () => {
    await stack.inventory.faults([{ operation: 'reserve', fault: 'hold' }]);
    const key = randomUUID();
    const accepted = await stack.post(ORDER, { key, headers: { prefer: 'respond-async' } });
    const orderId = String(accepted.json['orderId']);
    await until(async () => (await stack.inventory.calls(orderId)).length > 0);

    await stack.killAll();
    await stack.startAgain();

    // Check before the client retries, because the retry would restart a lost order.
    assert.equal(await ended(stack, orderId), 'confirmed');
    const retry = await stack.post(ORDER, { key, headers: WAIT });
    assert.deepEqual([retry.status, retry.json['orderId']], [201, orderId]);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
  }).timeout(180_000);

  /**
   * @returns a check for a new call that has taken effect but has no response yet. It ignores the
   * calls of earlier tests.
   */
  async function newCallInFlight(role: 'payment' | 'inventory'): Promise<() => Promise<boolean>> {
    const inFlight = async (): Promise<readonly string[]> => {
      const calls = (await stack[role].json('/calls')) as unknown as readonly SeenCall[];
      return calls.filter(({ effect, status }) => effect && status === null).map(({ key }) => key);
    };
    const before = new Set(await inFlight());
    return async () => (await inFlight()).some((key) => !before.has(key));
  }
});

async function assertUnavailableThenStarts(stack: RunningStack): Promise<void> {
  const key = randomUUID();
  const rejected = await stack.whileTemporalIsSuspended(() => stack.post(ORDER, { key }));

  assert.equal(rejected.status, 503);
  assert.equal(rejected.json['type'], '/problems/engine-unavailable');
  assert.ok(rejected.headers.has('retry-after'));
  const retry = await retried(() => stack.post(ORDER, { key, headers: WAIT }));
  assert.equal(retry.status, 201);
  assert.equal(retry.json['orderId'], rejected.json['orderId']);
  assert.equal(rejected.headers.get('location'), retry.headers.get('location'));
}
