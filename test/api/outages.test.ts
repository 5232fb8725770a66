import assert from 'node:assert/strict';
import { keyedRequests } from '../../src/orders/metrics.ts';
import { randomUUID } from 'node:crypto';
import type { TcpProxy } from '../support/tcp-proxy.ts';
import { digestOf } from '../../src/saga/internal/index.ts';
import { builtInSteps } from '../support/added-steps.ts';
import { openPool } from '../support/postgres.ts';
import { proxyTo } from '../support/proxy-to.ts';
import { loseRecord } from '../support/records.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { until } from '../support/until.ts';
import { storeSecondOrder } from './shared-key.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

/** 100 requests call Temporal at once, 100 more get a slot when those time out, and the rest get none in time. */
const CROWD = 250;

describe('while Temporal is down', () => {
  let line: TcpProxy;
  let api: ApiStack;

  before(async () => {
    line = await proxyTo(`tcp://${(await sharedTemporal()).address}`);
    await line.close();
    api = await startApi({ temporalAddress: `127.0.0.1:${line.port}` });
    await api.startWorker();
  });
  after(async () => {
    await api.stop();
    await line.close();
  });

  it('keeps the idempotency record, returns 503, and resumes the same order afterwards', async () => {
    const key = randomUUID();
    await line.close();

    const unavailable = await api.post({ key });

    assert.equal(unavailable.status, 503);
    assert.equal(unavailable.json['type'], '/problems/engine-unavailable');
    assert.match(unavailable.headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
    assert.equal(unavailable.headers['location'], `/orders/${String(unavailable.json['orderId'])}`);
    assert.ok(unavailable.json['requestId']);
    assert.equal((await api.get(unavailable.headers['location'])).json['status'], 'processing');
    const other = await api.post({ key, body: { ...A_BODY, amount: 2 } });
    assert.equal(other.json['type'], '/problems/idempotency-key-reused');

    await line.heal();
    let back: ApiResponse = await api.post({ key });
    await until(async () => (back = await api.post({ key })).status === 201);
    assert.equal(back.json['orderId'], unavailable.json['orderId']);
  });

  it('names each client’s order under load, even if its request gets no slot to call Temporal', async () => {
    await line.close();

    const responses = await Promise.all(Array.from({ length: CROWD }, () => api.post()));

    for (const { status, json, headers } of responses) {
      assert.deepEqual([status, json['type']], [503, '/problems/engine-unavailable']);
      assert.equal(headers['location'], `/orders/${String(json['orderId'])}`);
    }
    assert.equal(new Set(responses.map(({ json }) => json['orderId'])).size, CROWD);
  });

  for (const expiresIn of ['1 day', '-1 second']) {
    it(`replays, rejects other bodies and shows orders from Postgres alone, if the key expires in ${expiresIn}`, async () => {
      await line.heal();
      const key = randomUUID();
      let first: ApiResponse = await api.post({ key });
      await until(async () => (first = await api.post({ key })).status === 201);
      await api.database.pool.query(
        'update claims set expires_at = now() + $1::interval where key_digest = $2',
        [expiresIn, digestOf(key)],
      );
      await line.close();

      const other = await api.post({ key, body: { ...A_BODY, amount: 2 } });
      const [again, order] = await Promise.all([
        api.post({ key }),
        api.get(first.headers['location']!),
      ]);

      assert.equal(again.body, first.body);
      assert.equal(other.json['type'], '/problems/idempotency-key-reused');
      assert.equal(order.json['status'], 'confirmed');
    });
  }

  it('stores nothing for a purged key, and accepts no cancel of an order that shares its key', async () => {
    await line.heal();
    const key = randomUUID();
    let first: ApiResponse = await api.post({ key });
    await until(async () => (first = await api.post({ key })).status === 201);
    // As the purge does, days before Temporal forgets the order.
    await loseRecord(api.stores, { key });
    await line.close();
    const before = await api.rows();
    const unavailable = await api.post({ key });
    assert.deepEqual(
      [unavailable.status, unavailable.json['orderId'], unavailable.headers['location']],
      [503, undefined, undefined],
    );
    assert.deepEqual(await api.rows(), before);
    const second = await storeSecondOrder(api, key);

    const cancelled = await api.post({ url: `/orders/${second}/cancel`, body: {} });

    assert.deepEqual(
      [cancelled.status, cancelled.json['type']],
      [503, '/problems/engine-unavailable'],
    );
    await line.heal();
    let back: ApiResponse = cancelled;
    await until(async () => (back = await api.post({ key })).status !== 503);
    assert.equal(back.body, first.body);
  });

  it('shows an open order without waiting for Temporal', async () => {
    await line.close();
    const { headers } = await api.post();

    const order = await api.get(headers['location']!);

    assert.equal(order.status, 200);
    assert.deepEqual(
      builtInSteps(order.json['steps']).map(({ state }) => state),
      ['pending', 'pending'],
    );
  });

  it('is not ready but alive', async () => {
    await line.close();

    const [ready, alive] = [await api.get('/readyz'), await api.get('/healthz')];

    assert.equal(alive.status, 200);
    assert.equal(ready.status, 503);
    const checks = ready.json['checks'] as { name: string; ok: boolean }[];
    assert.deepEqual(
      checks.map(({ name, ok }) => [name, ok]),
      [
        ['postgres', true],
        ['temporal', false],
        ['search-attributes', false],
        ['worker', false],
      ],
    );
  });
});

describe('when Temporal goes down while a request waits', () => {
  it('returns 202, because the order has started', async () => {
    const line = await proxyTo(`tcp://${(await sharedTemporal()).address}`);
    const api = await startApi({
      temporalAddress: `127.0.0.1:${line.port}`,
      config: { waitSeconds: 3 },
    });
    try {
      const counted = async () =>
        (await keyedRequests.get()).values.reduce((sum, { value }) => sum + value, 0);
      const before = await counted();
      const waiting = api.post();
      // Temporal has the workflow before the API has its response. The API counts the request after that.
      await until(async () => (await counted()) > before);

      await line.close();

      const response = await waiting;
      assert.equal(response.status, 202);
      assert.equal(response.json['status'], 'processing');
    } finally {
      await api.stop();
      await line.close();
    }
  });
});

describe('while Postgres is read-only', () => {
  it('is not ready, and is ready again at the first check afterwards', async () => {
    const api = await startApi({ pool: ({ url }) => Promise.resolve(openPool(url, { max: 1 })) });
    const postgres = async () => {
      const { json } = await api.get('/readyz');
      const checks = json['checks'] as { name: string; ok: boolean; detail: string }[];
      const { ok, detail } = checks.find(({ name }) => name === 'postgres')!;
      return [ok, detail];
    };
    await api.database.makeReadOnly(true);

    const [before, posted] = [await postgres(), await api.post()];
    await api.database.makeReadOnly(false);
    const after = await postgres();

    assert.deepEqual(before, [false, 'takes no writes']);
    assert.deepEqual([posted.status, posted.json['type']], [503, '/problems/store-unavailable']);
    assert.deepEqual(after, [true, 'reachable and migrated']);
    await api.stop();
  });
});

describe('while Postgres is down', () => {
  let line: TcpProxy;
  let api: ApiStack;

  before(async () => {
    api = await startApi({
      pool: async ({ url }) => {
        line = await proxyTo(url);
        await line.close();
        const own = new URL(url);
        own.port = String(line.port);
        return openPool(own.href, { max: 5 });
      },
    });
    await api.startWorker();
  });
  after(async () => {
    await line.heal();
    await api.stop();
    await line.close();
  });

  it('returns 503, starts nothing, and accepts the order afterwards', async () => {
    const key = randomUUID();

    const unavailable = await api.post({ key });
    const order = await api.get('/orders/ORD-0123456789abcdef0123456789abcdef');

    for (const response of [unavailable, order]) {
      assert.equal(response.status, 503);
      assert.equal(response.json['type'], '/problems/store-unavailable');
      assert.match(response.headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
    }
    const ready = await api.get('/readyz');
    assert.equal(ready.status, 503);
    assert.doesNotMatch(ready.body, /127\.0\.0\.1|ECONN/);

    await line.heal();
    assert.equal((await api.post({ key })).status, 201);
    // Visibility lags, and must then show only that workflow.
    await until(async () => (await api.workflows()) > 0);
    assert.equal(await api.workflows(), 1);
    await line.close();
  });
});
