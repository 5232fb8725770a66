import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { held } from '../support/money.ts';
import { until } from '../support/until.ts';
import { retried } from '../support/wire.ts';
import { NOTHING, ORDER, SOLD_OUT, WAIT } from './orders.ts';
import type { Program } from './program.ts';
import { sharedRig } from './rig.ts';
import type { Rig } from './rig.ts';
import { createHttpProxy } from './http-proxy.ts';
import type { HttpResponse, HttpCall, HttpProxy } from './http-proxy.ts';

/** Ways to corrupt the response to a call that the service has already processed. */
const CORRUPTIONS: Readonly<Record<string, (original: HttpResponse) => HttpResponse>> = {
  'an HTML page': () => ({
    status: 200,
    headers: { 'content-type': 'text/html' },
    body: '<html><body>Welcome to the proxy</body></html>',
  }),
  'truncated JSON': ({ body, ...original }) => ({
    ...original,
    body: body.slice(0, body.length / 2),
  }),
  'an empty body': (original) => ({ ...original, body: '' }),
  'a response for another key': ({ body, ...original }) => ({
    ...original,
    body: body.replaceAll('ORD-', 'ORD-0'),
  }),
  'JSON of another shape': (original) => ({ ...original, body: '[true]' }),
};

describe('faults: a service’s response is corrupted, or a call is duplicated', () => {
  let rig: Rig;
  let api: Program & { readonly url: string };
  /** An API whose steps have a deadline of 20 s instead of five minutes. */
  let shortDeadlineApi: Program & { readonly url: string };
  let worker: Program;
  let payment: HttpProxy;
  let inventory: HttpProxy;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await sharedRig();
    payment = await createHttpProxy(
      `http://127.0.0.1:${rig.environment('payment')['PAYMENT_PORT']}`,
    );
    inventory = await createHttpProxy(
      `http://127.0.0.1:${rig.environment('inventory')['INVENTORY_PORT']}`,
    );
    // Use a separate task queue, because the rig's worker bypasses these proxies.
    const queue = { TASK_QUEUE: 'corrupted' };
    const urls = { PAYMENT_URL: payment.url, INVENTORY_URL: inventory.url };
    [api, shortDeadlineApi, worker] = await Promise.all([
      rig.another('api', {
        // A hanging call stays open for a minute, or until the test releases it.
        env: { ...queue, STEP_TIMEOUT_MS: '60000', STEP_DEADLINE_MS: '300000' },
      }),
      rig.another('api', { env: { ...queue, STEP_DEADLINE_MS: '20000' } }),
      rig.another('worker', { env: { ...queue, ...urls } }),
    ]);
    await Promise.all([api.start(), shortDeadlineApi.start(), worker.start()]);
  });
  afterEach(async () => {
    payment.intercept = undefined;
    inventory.intercept = undefined;
    await rig.heal();
  });
  after(async () => {
    await Promise.all([api.kill(), shortDeadlineApi.kill(), worker.kill()]);
    payment.close();
    inventory.close();
  });

  const place = (body: object, { url } = api) => rig.post(body, { api: url, headers: WAIT });

  /** Corrupts the responses to the first `times` calls of a path. The calls still take effect. */
  const corruptFirst =
    (times: number, path: string, corrupt: (original: HttpResponse) => HttpResponse) =>
    async (call: HttpCall): Promise<HttpResponse> => {
      const original = await call.deliver();
      if (call.path !== path || times === 0) return original;
      times -= 1;
      return corrupt(original);
    };

  for (const [what, corrupt] of Object.entries(CORRUPTIONS)) {
    it(`treats ${what} as a lost response, and retries with the same key`, async () => {
      payment.intercept = corruptFirst(2, '/charges', corrupt);
      inventory.intercept = corruptFirst(1, '/reservations', corrupt);
      const bought = await place(ORDER);
      payment.intercept = corruptFirst(1, '/refunds', corrupt);
      const refunded = await place(SOLD_OUT);

      assert.deepEqual([bought.status, refunded.status], [201, 422]);
      const [orderId, other] = [bought, refunded].map(({ json }) => String(json['orderId']));
      assert.deepEqual(await rig.payment.kinds(orderId!), ['charge']);
      assert.deepEqual(await rig.inventory.kinds(orderId!), ['reserve']);
      assert.deepEqual(await rig.payment.kinds(other!), ['charge', 'refund']);
      assert.ok((await rig.payment.calls(orderId!)).length >= 3);
    }).timeout(240_000);
  }

  it('has one effect when a service returns 500 after its commit', async () => {
    const failed = (original: HttpResponse): HttpResponse => ({ ...original, status: 500 });
    payment.intercept = corruptFirst(2, '/charges', failed);
    inventory.intercept = corruptFirst(2, '/reservations', failed);

    const { status, json } = await place(ORDER);

    assert.equal(status, 201);
    const orderId = String(json['orderId']);
    assert.deepEqual(await rig.payment.kinds(orderId), ['charge']);
    assert.deepEqual(await rig.inventory.kinds(orderId), ['reserve']);
    for (const service of [rig.payment, rig.inventory]) {
      assert.ok((await service.calls(orderId)).length >= 3);
    }
  }).timeout(240_000);

  it('waits at least as long as the Retry-After of a 429 and a 503', async () => {
    const statuses = [429, 503];
    payment.intercept = corruptFirst(2, '/charges', (original) => ({
      ...original,
      status: statuses.shift()!,
      headers: { ...original.headers, 'retry-after': '7' },
    }));

    const { json } = await place(ORDER);

    const calls = await rig.payment.calls(String(json['orderId']));
    const at = calls.map((call) => Date.parse(call.at));
    const gaps = at.slice(1).map((time, index) => time - at[index]!);
    assert.ok(gaps.length >= 2);
    for (const gap of gaps.slice(0, 2)) assert.ok(gap >= 7_000, `${gap} ms`);
  }).timeout(240_000);

  it('abandons neither a step nor a compensation when a 503 has a Retry-After of an hour', async () => {
    const closed = (original: HttpResponse): HttpResponse => ({
      ...original,
      status: 503,
      headers: { ...original.headers, 'retry-after': '3600' },
    });
    payment.intercept = corruptFirst(2, '/charges', closed);
    const bought = await place(ORDER, shortDeadlineApi);
    payment.intercept = corruptFirst(2, '/refunds', closed);
    const refunded = await place(SOLD_OUT, shortDeadlineApi);

    assert.deepEqual([bought.status, refunded.status], [201, 422]);
    const orderId = String(refunded.json['orderId']);
    assert.deepEqual(await rig.payment.kinds(orderId), ['charge', 'refund']);
  }).timeout(240_000);

  it('completes an order while the calls of 130 other orders hang', async () => {
    const order = (prefer: string) => {
      const key = randomUUID();
      return retried(() => rig.post(ORDER, { api: api.url, key, headers: { prefer } }));
    };
    let charges = 0;
    const waiting: (() => void)[] = [];
    payment.intercept = async ({ deliver }) => {
      charges += 1;
      await new Promise<void>((release) => waiting.push(release));
      return deliver();
    };
    const hanging = Array.from({ length: 130 }, () => order('respond-async'));
    const orderIds = (await Promise.all(hanging)).map(({ json }) => String(json['orderId']));
    // More calls hang than the SDK's default of 100 activity slots would allow.
    await until(() => charges >= orderIds.length);

    payment.intercept = undefined;
    inventory.intercept = corruptFirst(1, '/reservations', (original) => ({
      ...original,
      status: 500,
    }));
    const { status } = await order('wait=30');
    for (const release of waiting) release();

    assert.equal(status, 201);
    // One at a time: polling all of them would take the CPU and the connections that they need.
    for (const orderId of orderIds) {
      await until(async () => (await rig.inventory.kinds(orderId))[0] === 'reserve');
    }
  }).timeout(240_000);

  it('moves money and stock once when every call is delivered five times concurrently', async () => {
    const fiveTimes = async ({ deliver }: HttpCall): Promise<HttpResponse> => {
      const responses = await Promise.all([deliver(), deliver(), deliver(), deliver(), deliver()]);
      return responses[2];
    };
    payment.intercept = fiveTimes;
    inventory.intercept = fiveTimes;

    const [bought, refunded] = await Promise.all([place(ORDER), place(SOLD_OUT)]);

    assert.deepEqual([bought.status, refunded.status], [201, 422]);
    const [orderId, other] = [bought, refunded].map(({ json }) => String(json['orderId']));
    assert.ok((await rig.payment.calls(orderId!)).length >= 5);
    assert.deepEqual(await rig.payment.kinds(orderId!), ['charge']);
    assert.deepEqual(await rig.inventory.kinds(orderId!), ['reserve']);
    assert.deepEqual(await rig.payment.kinds(other!), ['charge', 'refund']);
    assert.deepEqual(await held(rig, other!), NOTHING);
  }).timeout(240_000);
});
