import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { takeFaultsBack } from '../../support/heal.js';
import { ended } from '../../support/money.js';
import { impatientStack, startStack } from '../../support/stack.js';
import type { RunningStack } from '../../support/stack.js';
import { until } from '../../support/until.js';
import { retried } from '../../support/wire.js';
import type { SeenCall } from '../../support/wire.js';

const ORDER = { userId: 'u1', amount: 1_000 };
const WAIT = { prefer: 'wait=60' };

describe('promise: nothing is answered 2xx that is not started', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000);
    stack = await impatientStack();
  });

  it('answers 503 while Temporal is away, keeps the claim, and starts it on the next request', async () => {
    await answersUnavailableThenStarts(stack);
  }).timeout(180_000);

  it('answers 503 while Postgres is away, and takes the order when it is back', async () => {
    const { key, refused } = await stack.whileGone('postgres', async () => {
      for (;;) {
        const options = { key: randomUUID(), headers: { prefer: 'respond-async' } };
        const answer = await stack.post(ORDER, options);
        // Its last backends may answer for some milliseconds more.
        if (answer.status !== 202) return { key: options.key, refused: answer };
      }
    });
    const afterwards = await retried(() => stack.post(ORDER, { key, headers: WAIT }));

    assert.equal(refused.status, 503);
    assert.equal(refused.json['type'], '/problems/store-unavailable');
    assert.ok(refused.headers.has('retry-after'));
    assert.equal(afterwards.status, 201);
    assert.deepEqual(await stack.payment.kinds(String(afterwards.json['orderId'])), ['charge']);
  }).timeout(180_000);
});

describe('promise: a process may be killed at any line', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    // As `npm start` runs it: API and worker are one process and die together.
    stack = await startStack({ SPLIT_ROLES: 'off' });
  });
  after(() => stack.stop());
  afterEach(() => takeFaultsBack(stack));

  it('charges once when the worker dies while a charge is answered late', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'delay-after', delayMs: 60_000 }]);
    const isCharging = await newCallUnderWay('payment');
    const key = randomUUID();
    const answer = retried(() => stack.post(ORDER, { key, headers: WAIT }));
    await until(isCharging);

    await stack.whileGone('worker', () => takeFaultsBack(stack));

    const { status, headers, json } = await answer;
    assert.equal(status, 201);
    // API and worker died as one, and the client asked again.
    assert.equal(headers.get('idempotent-replayed'), 'true');
    const orderId = String(json['orderId']);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
    assert.ok((await stack.payment.calls(orderId)).length >= 2, 'the charge was asked for again');
  }).timeout(180_000);

  it('answers 503 while Temporal stands, and starts the claim on the next request', async () => {
    await answersUnavailableThenStarts(stack);
  }).timeout(180_000);

  for (const role of ['payment', 'inventory'] as const) {
    it(`has one effect when ${role} dies between its commit and its answer`, async () => {
      const operation = role === 'payment' ? 'charge' : 'reserve';
      await stack[role].faults([{ operation, fault: 'delay-after', delayMs: 60_000 }]);
      const isUnderWay = await newCallUnderWay(role);
      const answer = stack.post(ORDER, { headers: WAIT });
      await until(isUnderWay);

      await stack.kill(role);

      const { status, json } = await answer;
      assert.equal(status, 201);
      const orderId = String(json['orderId']);
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
      assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
    }).timeout(180_000);
  }

  it('ends the order when the whole stack is killed in the middle of it and started again', async () => {
    await stack.inventory.faults([{ operation: 'reserve', fault: 'hold' }]);
    const key = randomUUID();
    const accepted = await stack.post(ORDER, { key, headers: { prefer: 'respond-async' } });
    const orderId = String(accepted.json['orderId']);
    await until(async () => (await stack.inventory.calls(orderId)).length > 0);

    await stack.killAll();
    await stack.startAgain();

    // By itself: the client's retry would start a lost one again.
    assert.equal(await ended(stack, orderId), 'confirmed');
    const retry = await stack.post(ORDER, { key, headers: WAIT });
    assert.deepEqual([retry.status, retry.json['orderId']], [201, orderId]);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
  }).timeout(180_000);

  /** @returns whether a call has taken effect since now and is not answered yet; those of earlier tests may be. */
  async function newCallUnderWay(role: 'payment' | 'inventory'): Promise<() => Promise<boolean>> {
    const underWay = async (): Promise<readonly string[]> => {
      const calls = (await stack[role].json('/calls')) as unknown as readonly SeenCall[];
      return calls.filter(({ effect, status }) => effect && status === null).map(({ key }) => key);
    };
    const before = new Set(await underWay());
    return async () => (await underWay()).some((key) => !before.has(key));
  }
});

async function answersUnavailableThenStarts(stack: RunningStack): Promise<void> {
  const key = randomUUID();
  const refused = await stack.whileTemporalStands(() => stack.post(ORDER, { key }));

  assert.equal(refused.status, 503);
  assert.equal(refused.json['type'], '/problems/engine-unavailable');
  assert.ok(refused.headers.has('retry-after'));
  const retry = await retried(() => stack.post(ORDER, { key, headers: WAIT }));
  assert.equal(retry.status, 201);
  assert.equal(retry.json['orderId'], refused.json['orderId']);
  assert.equal(refused.headers.get('location'), retry.headers.get('location'));
}
