import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Validator } from '@seriousme/openapi-schema-validator';
import type { InjectOptions } from 'fastify';
import Mocha from 'mocha';
import type { OpenAPIV3_1 } from 'openapi-types';
import type { TcpProxy } from '../support/tcp-proxy.ts';
import { ALL_PROBLEMS } from '../../src/api/problems.ts';
import { OUTCOME_PROBLEMS } from '../../src/orders/responses.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { STEP_NAMES } from '../../src/workflows/order-saga.ts';
import { isAddedProblem } from '../support/added-steps.ts';
import { openPool } from '../support/postgres.ts';
import { proxyTo } from '../support/proxy-to.ts';
import { forgetKey } from '../support/records.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { reported } from '../support/reported-refund.ts';
import { insertRefund } from '../webhooks/support.ts';
import { until } from '../support/until.ts';
import { as, BODIES, operationsOf, schemesOf, validRequest } from './openapi-requests.ts';
import type { Operation } from './openapi-requests.ts';
import { A_BODY, REFUND_AMOUNTS, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

/** Any request can get these from Node's parser or from a bug. test/platform/http covers them. */
const OF_ANY_REQUEST = [
  'malformed-request',
  'request-timeout',
  'header-too-large',
  'internal-error',
];

type Provoke = () => Promise<ApiResponse>;

describe('/openapi.json', () => {
  let temporal: TcpProxy;
  let postgres: TcpProxy;
  let api: ApiStack;
  /** An API whose rate limit is one request per minute. */
  let strict: ApiStack;
  let document: OpenAPIV3_1.Document;
  let byId: ReadonlyMap<string, Operation>;
  /** The path of a confirmed order. */
  let order: string;

  before(async () => {
    temporal = await proxyTo(`tcp://${(await sharedTemporal()).address}`);
    api = await startApi({
      config: { metricsToken: 'token-metrics', webhookAllowPrivate: true },
      temporalAddress: `127.0.0.1:${temporal.port}`,
      pool: async ({ url }) => {
        postgres = await proxyTo(url);
        const own = new URL(url);
        own.port = String(postgres.port);
        return openPool(own.href, { max: 5 });
      },
    });
    strict = await startApi({ config: { rateLimitPerMinute: 1 } });
    await api.startWorker();
    document = JSON.parse((await api.get('/openapi.json')).body) as OpenAPIV3_1.Document;
    byId = new Map(operationsOf(document).map((one) => [one.operationId, one]));
    order = (await api.post()).headers['location']!;
  });
  after(async () => {
    await Promise.all([temporal.heal(), postgres.heal()]);
    await Promise.all([api.stop(), strict.stop()]);
    await Promise.all([temporal.close(), postgres.close()]);
  });

  /** Uses up each counter. A counter starts again after a minute, so it must also have some time left. */
  async function areLimitsExhausted(): Promise<boolean> {
    const responses = await Promise.all([
      strict.get('/problems/not-found'),
      ...['token-a', 'token-ops'].flatMap((token) => [
        strict.get('/orders/ORD-1', token),
        strict.post({ token, url: '/orders/ORD-1/cancel' }),
      ]),
    ]);
    return responses.every(({ headers }) => Number(headers['retry-after']) > 3);
  }

  it('is a valid OpenAPI 3.1 document, and needs no token', async () => {
    const { valid, errors } = await new Validator().validate(structuredClone(document));

    assert.ok(valid, JSON.stringify(errors));
    assert.match(document.openapi, /^3\.1\./);
    assert.equal((await api.app.inject('/openapi.json')).statusCode, 200);
  });

  it('has every route, described', () => {
    const operations = operationsOf(document);

    assert.ok(operations.length >= 25);
    assert.equal(byId.size, operations.length);
    for (const { path, operationId, tags, summary, responses = {}, security } of operations) {
      assert.ok(operationId && tags && summary && security, path);
      assert.ok(
        Object.keys(responses).some((status) => status.startsWith('2')),
        path,
      );
    }
  });

  // The requests below take their tokens from the document, so they cannot notice a wrong access rule.
  it('gives each kind of operation its access rule', () => {
    const expected = ({ operationId, path, tags }: Operation): string[] => {
      if (tags?.includes('server')) return [];
      if (/\/(?:retry|resolve|withdraw|decide|acknowledge)$/.test(path)) return ['operator'];
      if (path.startsWith('/checkout')) return ['operator'];
      const isForTenants = operationId === 'placeOrder' || path.startsWith('/webhook-endpoints');
      return isForTenants ? ['bearer'] : ['bearer', 'operator'];
    };

    for (const operation of operationsOf(document)) {
      assert.deepEqual(schemesOf(operation), expected(operation), operation.operationId);
    }
  });

  it('has an example and a page for every problem', async () => {
    const { examples = {} } = document.components ?? {};
    for (const { slug, status, title, detail } of ALL_PROBLEMS.values()) {
      const page = await api.get(`/problems/${slug}`);
      const { value } = examples[slug] as { value: Record<string, unknown> };
      assert.deepEqual(
        [value['type'], value['status'], value['title']],
        [`/problems/${slug}`, status, title],
      );
      assert.equal(page.json['type'], value['type']);
      assert.equal(page.json['status'], status);
      assert.equal(page.json['detail'], detail);
    }
  });

  describe('gives a generated client', () => {
    it('one success type per operation, and one type for all problems', () => {
      for (const { path: name, responses = {} } of operationsOf(document)) {
        const types = (media: string): unknown[] =>
          Object.values(responses).flatMap((response) => {
            const { content = {} } = response as OpenAPIV3_1.ResponseObject;
            return content[media] === undefined ? [] : [content[media].schema];
          });
        const [success, ...others] = types('application/json');
        const problem = { $ref: '#/components/schemas/Problem' };

        for (const other of others) assert.deepEqual(other, success, name);
        for (const type of types('application/problem+json')) assert.deepEqual(type, problem, name);
      }
    });

    it('no enum that a later release may extend', () => {
      const mayGrow = new Set<unknown>([...STEP_NAMES, ...Object.keys(OUTCOME_PROBLEMS)]);
      const lists = nodesOf(document.components?.schemas).flatMap(({ enum: values }) =>
        Array.isArray(values) ? [values as unknown[]] : [],
      );

      assert.ok(lists.length > 5);
      assert.deepEqual(
        lists.filter((values) => values.some((value) => mayGrow.has(value))),
        [],
      );
    });

    it('a pattern for problem types that allows any name of an added step', () => {
      for (const name of ['Problem', 'ProblemType']) {
        const { properties } = document.components!.schemas![name]!;
        const pattern = new RegExp((properties!['type'] as { pattern: string }).pattern);

        for (const step of ['giftMessage', 'gift_message', '3pl']) {
          assert.match(`/problems/${step}-unavailable`, pattern);
        }
      }
    });

    it('built-in problem types that match the pattern in older clients', () => {
      for (const slug of ALL_PROBLEMS.keys()) {
        if (!isAddedProblem(slug)) assert.match(slug, /^[a-z-]+$/);
      }
    });

    it('numbers, flags and times for the parameters that are such', () => {
      const typesOf = (operationId: string) =>
        (byId.get(operationId)!.parameters as OpenAPIV3_1.ParameterObject[]).flatMap((one) => {
          const { type, format = type } = one.schema as OpenAPIV3_1.SchemaObject;
          return format === 'string' ? [] : `${one.name}: ${String(format)}`;
        });

      assert.deepEqual(typesOf('listOrders'), [
        'createdFrom: date-time',
        'createdTo: date-time',
        'limit: integer',
        'attention: boolean',
        'changedFrom: date-time',
      ]);
      assert.deepEqual(typesOf('listWebhookDeliveries'), ['limit: integer']);
    });

    it('stable schema names, and no titles', () => {
      for (const schema of Object.values(document.components?.schemas ?? {})) {
        assert.ok(!('title' in schema), JSON.stringify(schema));
      }
    });

    it('patterns that work outside JavaScript', () => {
      const patterns = nodesOf(document).flatMap(({ pattern }) =>
        typeof pattern === 'string' ? pattern : [],
      );

      assert.ok(patterns.length > 5);
      assert.deepEqual(
        patterns.filter((pattern) => pattern.includes('\\u')),
        [],
      );
    });

    it('the same order type in a list as on its own', () => {
      const { properties } = document.components!.schemas!['OrderList'] as OpenAPIV3_1.SchemaObject;

      assert.deepEqual(properties?.['orders'], {
        type: 'array',
        items: { $ref: '#/components/schemas/Order' },
      });
    });

    it('no optional body, and no schema for an event stream', () => {
      const stream = byId.get('watchOrder')?.responses?.['200'] as OpenAPIV3_1.ResponseObject;

      assert.equal(byId.get('cancelOrder')?.requestBody, undefined);
      assert.deepEqual(stream.content, { 'text/event-stream': {} });
    });
  });

  describe('documents only problems that can be provoked, for', function () {
    const json = { 'content-type': 'application/json' };
    const undo = { step: 'payment', why: 'test' };
    let refundId = '';
    /** A read-only operator of tenant-a. */
    let viewer = '';
    /** Each test changes one thing in a valid request. */
    const valid = (id: string, orderPath = order) =>
      validRequest(byId.get(id)!, { orderId: orderPath.slice('/orders/'.length), refundId });
    before(async () => {
      refundId = String((await send('refundOrder')).json['refundId']);
      viewer = await api.addOperator({ tenant: 'tenant-a', readOnly: true });
    });

    /** Sends an operation's valid request with one change. */
    const send = (
      id: string,
      { headers = {}, path = order, ...change }: InjectOptions & { path?: string } = {},
    ): Promise<ApiResponse> => {
      const request = valid(id, path);
      return api.inject({ ...request, ...change, headers: { ...request.headers, ...headers } });
    };
    const sendBody = (id: string, body: object, headers = {}): Promise<ApiResponse> =>
      send(id, { payload: JSON.stringify(body), headers });
    const withoutPostgres = async (id: string, headers = {}): Promise<ApiResponse> => {
      await postgres.close();
      const response = await send(id, { headers });
      await postgres.heal();
      return response;
    };

    /** The problems that are provoked in the same way for every operation. */
    const common: Readonly<Record<string, (id: string) => Promise<ApiResponse>>> = {
      'validation-failed': (id) => send(id, { url: `${valid(id).url}?unknown=1` }),
      unauthorized: (id) => send(id, { headers: { authorization: 'Bearer nobody' } }),
      forbidden: (id) => send(id, { headers: as(viewer) }),
      'not-found': (id) =>
        id === 'explainProblem'
          ? send(id, { url: '/problems/none' })
          : send(id, { path: `/orders/ORD-${'0'.repeat(32)}` }),
      'malformed-json': (id) => send(id, { payload: '{' }),
      'body-too-large': (id) => send(id, { payload: `"${'a'.repeat(600_000)}"` }),
      'unsupported-media-type': (id) => send(id, { headers: { 'content-type': 'text/plain' } }),
      'store-unavailable': withoutPostgres,
      'rate-limited': async (id) => {
        await until(areLimitsExhausted);
        return strict.inject(valid(id));
      },
    };

    const ACTIONS = ['retryUndo', 'resolveUndo', 'retryRefund', 'resolveRefund'];
    const keptKey = { 'idempotency-key': randomUUID() };
    let duringOutage: Promise<Record<string, ApiResponse>> | undefined;
    /**
     * The responses of the operations that call Temporal, while it is down. They run in parallel, because each waits.
     */
    const withoutTemporal = (): Promise<Record<string, ApiResponse>> => {
      duringOutage ??= (async () => {
        const [retried, resolved] = [await stuckOrder(), await stuckOrder()];
        const refunds = [await stuckRefund(), await stuckRefund()] as const;
        const second = await secondOrder();
        await temporal.close();
        const [
          placeOrder,
          cancelOrder,
          retryUndo,
          resolveUndo,
          refundOrder,
          retryRefund,
          resolveRefund,
        ] = await Promise.all([
          send('placeOrder', { headers: keptKey }),
          send('cancelOrder', { path: second }),
          send('retryUndo', { path: retried }),
          send('resolveUndo', { path: resolved }),
          send('refundOrder'),
          send('retryRefund', { url: `${refunds[0]}/retry` }),
          send('resolveRefund', { url: `${refunds[1]}/resolve` }),
        ]);
        await temporal.heal();
        return {
          placeOrder,
          cancelOrder,
          retryUndo,
          resolveUndo,
          refundOrder,
          retryRefund,
          resolveRefund,
        };
      })();
      return duringOutage;
    };

    const outcome = (change: object): Promise<ApiResponse> =>
      sendBody('placeOrder', { ...A_BODY, ...change });
    const compensationProblems = (id: string): Record<string, Provoke> => ({
      'card-data-refused': () => sendBody(id, { ...undo, why: '4242 4242 4242 4242' }),
      'undo-not-stuck': () => send(id),
    });
    const stuckRefund = async (headers = {}): Promise<string> => {
      const body = { amount: REFUND_AMOUNTS.stuck };
      const path = (await sendBody('refundOrder', body, { ...headers, prefer: 'respond-async' }))
        .headers['location']!;
      await until(async () => (await api.get(path)).json['needsAttention'] === true);
      return path;
    };
    const refundProblems = (id: string): Record<string, Provoke> => ({
      'card-data-refused': () => sendBody(id, { why: '4242 4242 4242 4242' }),
      'refund-not-stuck': () => send(id),
    });
    /** A stuck refund of an order that someone has refunded in full at the provider. */
    async function besideFullRefund() {
      const { headers, json } = await outcome({});
      const { location: url = '' } = (
        await api.post({
          url: `${headers['location']!}/refunds`,
          body: { amount: REFUND_AMOUNTS.stuck },
          headers: { prefer: 'respond-async' },
        })
      ).headers;
      await until(async () => (await api.get(url)).json['needsAttention'] === true);
      const whole = reported(A_BODY.amount, { createdAt: new Date().toISOString() });
      await api.database.pool.query(
        `insert into order_payments values ($1, $2, '{}', false, '[]', 0, '{}')`,
        [
          json['orderId'],
          { version: 1, amountCharged: A_BODY.amount, providerRefunds: [whole], dispute: null },
        ],
      );
      return { url, inAdditionTo: [whole.id] };
    }
    /** Sends a request to an API with other payment settings. */
    const withSettings = async (
      env: Record<string, string>,
      act: (other: ApiStack) => Promise<ApiResponse>,
    ) => {
      const { payments, shopServices } = parseConfig(env);
      const other = await startApi({ config: { payments, shopServices } });
      await other.startWorker();
      return act(other).finally(other.stop);
    };
    const withEntry = (setting: string, name: string) => () =>
      withSettings({ [setting]: `${name}=http://127.0.0.1/unused` }, (other) => other.post());
    const special: Readonly<Record<string, Readonly<Record<string, Provoke>>>> = {
      placeOrder: {
        'idempotency-key-missing': () =>
          api.inject({ ...valid('placeOrder'), headers: { ...as('token-a'), ...json } }),
        'idempotency-key-invalid': () =>
          send('placeOrder', { headers: { 'idempotency-key': '"' } }),
        'card-data-refused': () => outcome({ userId: '4242424242424242' }),
        'idempotency-key-reused': async () => {
          const key = { 'idempotency-key': randomUUID() };
          await send('placeOrder', { headers: key });
          return sendBody('placeOrder', { ...A_BODY, amount: 1 }, key);
        },
        'idempotency-key-expired': async () => {
          const key = randomUUID();
          await send('placeOrder', { headers: { 'idempotency-key': key } });
          await forgetKey(api.stores, key);
          return send('placeOrder', { headers: { 'idempotency-key': key } });
        },
        'idempotency-key-taken': async () => {
          const key = randomUUID();
          const other = await startApi();
          await other.post({ key, headers: { prefer: 'respond-async' } }).finally(other.stop);
          return send('placeOrder', { headers: { 'idempotency-key': key } });
        },
        'request-in-progress': async () => {
          const headers = { 'idempotency-key': randomUUID() };
          const body = { ...A_BODY, paymentMethod: 'pm_hold' };
          await sendBody('placeOrder', body, { ...headers, prefer: 'respond-async' });
          return sendBody('placeOrder', body, headers);
        },
        overloaded: async () => {
          await api.database.pool.query(LOSE_RECORDS);
          try {
            return await send('placeOrder');
          } finally {
            await api.database.pool.query('drop trigger lose on claims');
          }
        },
        'engine-unavailable': async () => (await withoutTemporal())['placeOrder']!,
        'orders-paused': async () => {
          await send('pauseCheckout');
          return send('placeOrder').finally(() => send('resumeCheckout'));
        },
        'payment-expired': () =>
          withSettings({ PAYMENT_ACTION_TIMEOUT_SECONDS: '1' }, async (other) => {
            const post = { key: randomUUID(), body: { ...A_BODY, paymentMethod: 'pm_pending' } };
            const { headers } = await other.post(post);
            await until(
              async () => (await other.get(headers['location']!)).json['status'] === 'cancelled',
            );
            return other.post(post);
          }),
        'order-rejected': withEntry('ORDER_CHECKS', 'rejects'),
        'check-unavailable': withEntry('ORDER_CHECKS', 'fails'),
        'custom-unavailable': withEntry('ORDER_STEPS', 'fails'),
        'custom-expired': withEntry('ORDER_STEPS', 'expires'),
        'payment-declined': () => outcome({ paymentMethod: 'pm_declined' }),
        'duplicate-order': () => outcome({ paymentMethod: 'pm_duplicate' }),
        'out-of-stock': () => outcome({ items: [{ sku: 'SOLD-OUT', quantity: 1 }] }),
        'payment-unavailable': () => outcome({ paymentMethod: 'pm_lost' }),
        'inventory-unavailable': () => outcome({ items: [{ sku: 'LOST', quantity: 1 }] }),
        'order-cancelled': async () => {
          const { placeOrder } = await withoutTemporal();
          await send('cancelOrder', { path: placeOrder!.headers['location']! });
          return send('placeOrder', { headers: { ...keptKey, prefer: 'wait=60' } });
        },
      },
      listOrders: {
        forbidden: () => send('listOrders', { url: '/orders?tenant=tenant-b' }),
        'not-found': () => api.get('/orders?tenant=tenant-b', viewer),
      },
      // Only a stored token needs Postgres here.
      readCaller: {
        'store-unavailable': async () =>
          withoutPostgres('readCaller', as(await api.addOperator({}))),
      },
      redactOrder: {
        'order-not-finished': async () => send('redactOrder', { path: await stuckOrder() }),
      },
      cancelOrder: {
        'card-data-refused': () => sendBody('cancelOrder', { who: '4242 4242 4242 4242' }),
        'order-not-cancellable': () => send('cancelOrder'),
        'engine-unavailable': async () => (await withoutTemporal())['cancelOrder']!,
      },
      refundOrder: {
        'idempotency-key-missing': () =>
          api.inject({ ...valid('refundOrder'), headers: { ...as('token-a'), ...json } }),
        'idempotency-key-invalid': () =>
          send('refundOrder', { headers: { 'idempotency-key': '"' } }),
        'idempotency-key-reused': async () => {
          const key = { 'idempotency-key': randomUUID() };
          await send('refundOrder', { headers: key });
          return sendBody('refundOrder', { amount: 2 }, key);
        },
        'card-data-refused': () => sendBody('refundOrder', { reason: '4242424242424242' }),
        'request-in-progress': async () => {
          const key = { 'idempotency-key': randomUUID() };
          await stuckRefund(key);
          return sendBody('refundOrder', { amount: REFUND_AMOUNTS.stuck }, key);
        },
        'engine-unavailable': async () => (await withoutTemporal())['refundOrder']!,
        'order-not-refundable': async () =>
          send('refundOrder', {
            path: (await outcome({ paymentMethod: 'pm_declined' })).headers['location']!,
          }),
        'order-disputed': async () => {
          const { headers, json } = await outcome({});
          const dispute = { id: 'du_1', status: 'lost', amount: 1, reason: null };
          await api.database.pool.query(
            `insert into order_payments values ($1, $2, '{}', false, '[]', 0, '{}')`,
            [json['orderId'], { version: 1, amountCharged: 1, providerRefunds: [], dispute }],
          );
          return send('refundOrder', { path: headers['location']! });
        },
        'refund-exceeds-charge': () => sendBody('refundOrder', { amount: A_BODY.amount + 1 }),
        'restock-exceeds-order': () =>
          sendBody('refundOrder', {
            amount: 1,
            restock: true,
            items: [{ sku: 'OTHER', quantity: 1 }],
          }),
        'returns-not-supported': () =>
          sendBody('refundOrder', {
            amount: 1,
            restock: true,
            items: [{ sku: 'DEFAULT', quantity: 1 }],
          }),
        'refund-not-owed': () => sendBody('refundOrder', { replaces: `REF-${'0'.repeat(32)}` }),
        'refund-failed': () => sendBody('refundOrder', { amount: REFUND_AMOUNTS.rejected }),
        'refunds-not-supported': () =>
          withSettings({}, async (other) =>
            other.inject(valid('refundOrder', (await other.post()).headers['location'])),
          ),
      },
      retryRefund: {
        ...refundProblems('retryRefund'),
        'retry-refused': async () => {
          const { url, inAdditionTo } = await besideFullRefund();
          return api.post({
            url: `${url}/retry`,
            token: 'token-ops',
            body: { why: 'test', inAdditionTo },
          });
        },
      },
      withdrawRefund: {
        'card-data-refused': () => sendBody('withdrawRefund', { why: '4242 4242 4242 4242' }),
        'refund-not-owed': () => send('withdrawRefund'),
        'refund-not-stuck': async () => {
          const { headers } = await outcome({});
          const id = await insertRefund(
            api.database.pool,
            'tenant-a',
            headers['location']!.replace('/orders/', ''),
            {
              status: 'processing',
            },
          );
          return send('withdrawRefund', { url: `${headers['location']!}/refunds/${id}/withdraw` });
        },
      },
      decideRefund: {
        'card-data-refused': () => sendBody('decideRefund', { why: '4242 4242 4242 4242' }),
        'refund-not-owed': () => send('decideRefund'),
      },
      acknowledgeOrder: {
        'card-data-refused': () => sendBody('acknowledgeOrder', { why: '4242 4242 4242 4242' }),
        'order-not-overpaid': () => send('acknowledgeOrder'),
      },
      resolveRefund: {
        ...refundProblems('resolveRefund'),
        'paid-outside-refused': () =>
          sendBody('resolveRefund', { step: 'restock', why: 'test', paidOutside: true }),
      },
      readCheckout: { forbidden: () => send('readCheckout', { headers: as('token-a') }) },
      pauseCheckout: {
        'card-data-refused': () => sendBody('pauseCheckout', { why: '4242 4242 4242 4242' }),
      },
      readStartup: { 'not-ready': () => withoutPostgres('readStartup') },
      readReadiness: { 'not-ready': () => withoutPostgres('readReadiness') },
      retryUndo: compensationProblems('retryUndo'),
      resolveUndo: {
        ...compensationProblems('resolveUndo'),
        'paid-outside-refused': () =>
          sendBody('resolveUndo', { step: 'inventory', why: 'test', paidOutside: true }),
      },
    };

    // One test per operation. They are added here, because the operations are known only once the API runs.
    before(() => {
      for (const [id, operation] of byId) {
        this.addTest(
          Object.assign(new Mocha.Test(id, () => provokeAll(id, operation)), { file: this.file }),
        );
      }
    });

    async function provokeAll(id: string, operation: Operation): Promise<void> {
      // Most operations need thousands of connections for this. test/platform/http covers it.
      const needsLoad = (slug: string): boolean => slug === 'overloaded' && id !== 'placeOrder';
      const isRetired = (slug: string): boolean =>
        slug === 'engine-unavailable' && ACTIONS.includes(id);
      const provocable = slugsOf(operation).filter(
        (slug) =>
          !OF_ANY_REQUEST.includes(slug) &&
          !needsLoad(slug) &&
          !isRetired(slug) &&
          !isAddedProblem(slug),
      );

      assert.deepEqual(
        OF_ANY_REQUEST.filter((slug) => !slugsOf(operation).includes(slug)),
        [],
      );
      assert.deepEqual(
        Object.keys(special[id] ?? {}).filter((slug) => !provocable.includes(slug)),
        [],
      );
      for (const slug of provocable) {
        const response = await (special[id]?.[slug] ?? (() => common[slug]!(id)))();
        assert.deepEqual(
          [response.json['type'], response.status],
          [`/problems/${slug}`, ALL_PROBLEMS.get(slug)?.status],
        );
      }
    }

    describe('all operations:', () => {
      it('an operator’s action gets no problem while Temporal is down', async () => {
        const responses = await withoutTemporal();

        assert.deepEqual(
          ACTIONS.map((id) => responses[id]?.status),
          [202, 202, 202, 202],
        );
      });

      it('the test data names only operations that exist', () => {
        assert.deepEqual(
          Object.keys({ ...BODIES, ...special }).filter((id) => !byId.has(id)),
          [],
        );
      });
    });
  });

  describe('has a page at /docs that', () => {
    it('loads nothing from another server', async () => {
      const page = await api.app.inject('/docs');
      const parts = [...page.body.matchAll(/(?:href|src)="([^"]+)"/g)].map(([, url]) => url!);

      assert.equal(page.statusCode, 200);
      assert.ok(parts.length > 3);
      for (const url of [...parts, '/docs/json']) {
        assert.match(url, /^\/docs\//);
        assert.equal((await api.app.inject(url)).statusCode, 200, url);
      }
    });

    it('returns the usual 404 problem for an unknown file', async () => {
      const response = await api.app.inject('/docs/static/nothing?of=mine');

      assert.equal(response.statusCode, 404);
      assert.equal(response.headers['content-type'], 'application/problem+json; charset=utf-8');
      assert.equal(response.json<{ type: string }>().type, '/problems/not-found');
    });
  });

  /** Creates an order whose payment compensation is stuck. */
  async function stuckOrder(): Promise<string> {
    const { headers, json } = await api.post({ body: { ...A_BODY, paymentMethod: 'pm_declined' } });
    await api.database.pool.query(
      `update orders set status = 'needs_attention', decision = 'undo', steps =
         jsonb_set(steps, '{0,compensationState}', '"stuck"') where order_id = $1`,
      [json['orderId']],
    );
    return headers['location']!;
  }

  /** Creates an order that has not started, and whose key had an earlier order. */
  async function secondOrder(): Promise<string> {
    const path = `/orders/ORD-${'1'.repeat(32)}`;
    await api.database.pool.query(
      `insert into orders (order_id, tenant, workflow_id, amount_minor, currency, items, payment_method)
       select $1, tenant, workflow_id, amount_minor, currency, items, payment_method from orders where order_id = $2`,
      [path, order].map((one) => one.slice('/orders/'.length)),
    );
    return path;
  }
});

/** Drops each new idempotency record, as if a purge deleted it between the insert and the read. */
const LOSE_RECORDS = `
  create or replace function lose() returns trigger language plpgsql as 'begin return null; end';
  create trigger lose before insert on claims for each row execute function lose()`;

/** Every object and array in a document. */
function nodesOf(value: unknown): Readonly<Record<string, unknown>>[] {
  if (typeof value !== 'object' || value === null) return [];
  return [value as Record<string, unknown>, ...Object.values(value).flatMap(nodesOf)];
}

/** The slugs of an operation's documented problems. */
function slugsOf({ responses = {} }: Operation): string[] {
  return Object.values(responses).flatMap((response) => {
    const { content = {} } = response as OpenAPIV3_1.ResponseObject;
    return Object.keys(content['application/problem+json']?.examples ?? {});
  });
}
