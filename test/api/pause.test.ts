import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import pg from 'pg';
import { createPauseMetric } from '../../src/api/orders/outage-metrics.ts';
import type { Checkout } from '../../src/domain/checkout.ts';
import { connectionName } from '../../src/platform/postgres/older-processes.ts';
import { command } from '../cli/command.ts';
import { useStubApi, problem } from '../client/stub-api.ts';
import { seriesOf } from '../support/promql.ts';
import { forgetKey } from '../support/records.ts';
import { until } from '../support/until.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const WHY = { who: 'ada', why: 'the inventory is down' };
const OPEN = {
  body: { ...A_BODY, paymentMethod: 'pm_hold' },
  headers: { prefer: 'respond-async' },
};

const typeOf = ({ status, json }: ApiResponse): string => `${status} ${String(json['type'])}`;

describe('a pause of the checkout', () => {
  const stub = useStubApi();
  let api: ApiStack;
  let url: string;

  before(async () => {
    api = await startApi();
    await api.startWorker();
    url = await api.app.listen({ host: '127.0.0.1', port: 0 });
  });
  afterEach(() => resume());
  after(() => api.stop());

  const pause = (body: object = WHY) =>
    api.post({ url: '/checkout/pause', token: 'token-ops', body });
  const resume = () =>
    api.inject({
      method: 'POST',
      url: '/checkout/resume',
      headers: { authorization: 'Bearer token-ops' },
    });
  const read = async () => (await api.get('/checkout', 'token-ops')).json as unknown as Checkout;
  const run = (args: readonly string[], env = {}) =>
    command({ ORDER_SAGA_URL: url, ORDER_SAGA_OPERATOR_TOKEN: 'token-ops', ...env }, args);

  it('rejects the new keys of every tenant and stores nothing, so that they work later', async () => {
    const posts = ['token-a', 'token-b'].map((token) => ({ token, key: randomUUID() }));
    const before = await api.rows();
    await pause();

    for (const post of posts) {
      const response = await api.post(post);
      assert.deepEqual(
        [typeOf(response), response.headers['retry-after']],
        ['503 /problems/orders-paused', '120'],
      );
      assert.doesNotMatch(response.body, /ada|inventory/);
    }
    assert.deepEqual(await api.rows(), before);

    assert.deepEqual((await resume()).json, { pause: null });
    for (const post of posts) {
      const { status, headers } = await api.post({ ...post, body: { ...A_BODY, amount: 7 } });
      assert.deepEqual([status, headers['idempotent-replayed']], [201, undefined]);
    }
  });

  it('changes nothing for a known key, also with another body', async () => {
    const [ended, open, expired] = [randomUUID(), randomUUID(), randomUUID()];
    const first = await api.post({ key: ended });
    await api.post({ key: open, ...OPEN });
    await api.post({ key: expired });
    await forgetKey(api.stores, expired);
    await pause();

    const body = { ...A_BODY, amount: 1 };
    assert.equal((await api.post({ key: ended })).body, first.body);
    assert.equal((await api.post({ key: open, ...OPEN })).status, 202);
    assert.deepEqual(
      (await Promise.all([ended, open, expired].map((key) => api.post({ key, body })))).map(typeOf),
      ['reused', 'reused', 'expired'].map((what) => `409 /problems/idempotency-key-${what}`),
    );
    assert.equal((await api.post({ key: ended, token: 'token-b' })).status, 503);
  });

  it('lets reads, cancels and refunds go on, and keeps the probes ready', async () => {
    const confirmed = (await api.post()).headers['location']!;
    const open = (await api.post(OPEN)).headers['location']!;
    await pause();

    assert.equal((await api.post({ url: `${confirmed}/refunds`, body: {} })).status, 201);
    assert.equal((await api.post({ url: `${open}/cancel`, body: {} })).status, 202);
    await until(async () => (await api.get(open)).json['status'] === 'cancelled');
    for (const probe of ['/healthz', '/startupz', '/readyz'])
      assert.equal((await api.get(probe)).status, 200, probe);
  });

  it('says who has paused and why, and a second pause leaves that as it is', async () => {
    const first = await pause({ why: 'first' });
    const second = await pause();

    const { since = '', ...by } = (await read()).pause ?? {};
    assert.deepEqual(by, { who: 'ops', operator: 'ops', why: 'first' });
    assert.ok(Date.parse(since) > 0);
    assert.deepEqual([first.json, second.json], [await read(), await read()]);
  });

  it('needs a reason', async () => {
    for (const body of [{}, { why: '' }, { why: null }]) {
      const { status, json } = await pause(body);
      assert.equal(status, 400);
      assert.match(String(json['detail']), /why/);
    }
    assert.deepEqual(await read(), { pause: null });
  });

  it('is polled, so that no order has to read it', async () => {
    const { mock: spy } = mock.method(api.database.pool, 'query');
    const reads = () =>
      spy.calls.filter(({ arguments: [sql] }) => /from checkout_pause/.test(JSON.stringify(sql)));

    await until(() => reads().length >= 2).finally(() => spy.restore());
  });

  it('has a metric with its age and its operator', async () => {
    const metric = () => createPauseMetric(api.database.pool)();
    assert.match(await metric(), /^order_saga_paused_seconds\{who="",operator=""\} 0$/m);
    await pause({ ...WHY, who: 'a "b"\nc' });
    await api.database.pool.query(`update checkout_pause set since = since - interval '1 hour'`);

    assert.match(
      await metric(),
      /^order_saga_paused_seconds\{who="a \\"b\\"\\nc",operator="ops"\} 36\d\d/m,
    );
  });

  it('marks its responses in the metric of requests, so that ApiFails can leave them out', async () => {
    await pause();
    await api.post();

    const labels = seriesOf((await api.app.inject('/metrics')).body)
      .filter(({ metric }) => metric === 'order_saga_http_request_duration_seconds_count')
      .map((series) => series.labels)
      .filter(({ slug }) => slug === 'orders-paused');

    assert.deepEqual(labels, [
      { method: 'POST', route: '/orders', status: '503', slug: 'orders-paused' },
    ]);
  });

  describe('from the command line', () => {
    async function connect(name: string): Promise<AsyncDisposable> {
      const client = new pg.Client({ connectionString: api.database.url, application_name: name });
      await client.connect();
      return { [Symbol.asyncDispose]: () => client.end() };
    }

    it('warns only of an API that ignores it, whatever version its name has', async () => {
      await using connections = new AsyncDisposableStack();
      connections.use(await connect(connectionName('api')));
      connections.use(await connect('order-saga worker 0.9.0 level 6'));
      assert.doesNotMatch((await run(['pause', '--why', 'test'])).err, /Warning/);

      connections.use(await connect('order-saga api 0.9.0 level 6'));
      const { exitCode, err } = await run(['pause', '--why', 'test']);

      assert.equal(exitCode, 0);
      assert.match(
        err,
        /^Warning: .*: "order-saga api 0\.9\.0 level 6" \(1 connection from 127\.0\.0\.1\)\. Stop/m,
      );
    });

    it('prints the reason on one line, and the API’s document with --json', async () => {
      const { out } = await run(['pause', '--who', 'ada', '--why', 'a\nb\u001b[31m']);

      assert.match(
        out,
        /^The checkout is paused since \S+Z by ada \(token ops\): a b\ufffd\[31m\n$/,
      );
      assert.deepEqual(
        JSON.parse((await run(['pause', '--why', 'x', '--json'])).out),
        await read(),
      );
      assert.equal((await run(['resume'])).out, 'The checkout takes orders.\n');
    });

    it('makes submit say to keep the key', async () => {
      await pause();

      const { exitCode, err } = await run(['submit', '-u', 'ada', '-a', '100'], {
        ORDER_SAGA_TOKEN: 'token-a',
      });

      assert.equal(exitCode, 4);
      assert.match(err, /^Idempotency-Key: [^]*503 orders-paused[^]*Keep the key/m);
    });

    it('fails without a reason, for an operator of one tenant, and at an API without the route', async () => {
      const limited = await api.addOperator({ tenant: 'tenant-a' });
      const older = await stub(problem(404, 'not-found'));

      const results = [
        await run(['pause']),
        await run(['pause', '--why', 'test'], { ORDER_SAGA_OPERATOR_TOKEN: limited }),
        await run(['pause', '--why', 'test'], { ORDER_SAGA_URL: older.url }),
      ];

      assert.deepEqual(
        results.map(({ exitCode }) => exitCode),
        [2, 3, 3],
      );
      assert.match(results[1]!.err, /limited to the tenant/);
      assert.match(results[2]!.err, /cannot pause[^]*upgrade/);
      assert.deepEqual(await read(), { pause: null });
    });
  });
});
