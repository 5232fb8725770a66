import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { newKey } from '../support/corpus/corpus.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack, WireResponse } from '../support/stack.ts';

const ORDER = { userId: 'u1', amount: 1_000 };

/** The number of requests, ten per key. Set `CROWD=2000` for a larger run. */
const POSTS = Number(process.env['CROWD'] ?? 200);
const KEYS = POSTS / 10;

describe('guarantee: many concurrent requests', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(120_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
  });

  it('creates one order per key from many concurrent requests to two API processes', async () => {
    const second = await stack.startApi();
    const keys = Array.from({ length: KEYS }, () => randomUUID());
    const order = { ...ORDER, userId: newKey() };
    const seen = new Map<string, number>();

    const responses = await Promise.all(
      Array.from({ length: POSTS }, async (_, index) => {
        const key = keys[index % KEYS]!;
        const api = index % 2 === 0 ? {} : { api: second };
        return { key, ...(await untilFinal(() => stack.post(order, { key, ...api }), seen)) };
      }),
    );

    const worse = [...seen.keys()].filter((what) => what.startsWith('5'));
    assert.deepEqual(
      worse.filter((what) => !/^503 \/problems\/(?:overloaded|engine-unavailable)$/.test(what)),
      [],
    );
    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([201]));
    for (const key of keys) {
      const texts = new Set(responses.filter((one) => one.key === key).map(({ text }) => text));
      assert.equal(texts.size, 1);
    }
    const orderIds = [...new Set(responses.map(({ json }) => String(json['orderId'])))];
    assert.equal(orderIds.length, KEYS);
    for (const orderId of orderIds) {
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
      assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
    }
    // Count the rows, because a duplicate order might not appear in any response.
    const placed = await stack.ordersPool.query('select from orders where user_id = $1', [
      order.userId,
    ]);
    assert.equal(placed.rowCount, KEYS);
    assert.equal((await untilFinal(() => stack.post(ORDER), seen)).status, 201);
  }).timeout(300_000);
});

/** Retries a request after its Retry-After, as a client must, until the response is final. */
async function untilFinal(
  post: () => Promise<WireResponse>,
  seen: Map<string, number>,
): Promise<WireResponse> {
  for (;;) {
    const response = await post();
    const type = response.json['type'];
    const what = typeof type === 'string' ? `${response.status} ${type}` : String(response.status);
    seen.set(what, (seen.get(what) ?? 0) + 1);
    const retryAfter = response.headers.get('retry-after');
    if (retryAfter === null) return response;
    await sleep(Number(retryAfter) * 1_000);
  }
}
