import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { PlaceOrderBody } from '../../src/api/schemas/place-order.ts';
import { until } from '../support/until.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const LOCATION = /^\/orders\/ORD-[0-9a-f]{32}$/;

/** The part of a response that a replay repeats. */
const replayed = ({ status, body, headers }: ApiResponse) => ({
  status,
  body,
  location: headers['location'],
  contentType: headers['content-type'],
});

function assertProblem(response: ApiResponse, status: number, slug: string): void {
  assert.equal(response.json['type'], `/problems/${slug}`, response.body);
  assert.equal(response.status, status);
  assert.equal(response.json['status'], status);
  assert.match(response.headers['content-type'] ?? '', /^application\/problem\+json/);
  assert.equal(response.json['requestId'], response.headers['x-request-id']);
  assert.equal(response.headers['cache-control'], 'no-store');
  assert.ok(
    typeof response.json['title'] === 'string' && typeof response.json['detail'] === 'string',
  );
}

describe('POST /orders with a worker', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi();
    await api.startWorker();
  });
  after(() => api.stop());

  it('confirms an order', async () => {
    const response = await api.post();

    const { orderId, sagaId } = response.json;
    assert.equal(response.status, 201);
    assert.match(response.headers['location'] ?? '', LOCATION);
    assert.equal(response.headers['location'], `/orders/${String(orderId)}`);
    assert.match(String(sagaId), /^order-[0-9a-f]{32}$/);
    assert.equal(response.body, JSON.stringify({ orderId, sagaId, status: 'confirmed' }));
    assert.match(response.headers['content-type'] ?? '', /^application\/json/);
    assert.equal(response.headers['cache-control'], 'no-store');
    assert.ok(response.headers['x-request-id']);
    assert.equal(response.headers['idempotent-replayed'], undefined);
    assert.equal(response.headers['preference-applied'], undefined);
  });

  for (const [what, body, status, slug, further] of [
    ['declined', { paymentMethod: 'pm_declined' }, 402, 'payment-declined', {}],
    ['out of stock', { items: [{ sku: 'SOLD-OUT', quantity: 1 }] }, 422, 'out-of-stock', {}],
    [
      'without a payment response',
      { paymentMethod: 'pm_lost' },
      502,
      'payment-unavailable',
      { final: true },
    ],
    [
      'without an inventory response',
      { items: [{ sku: 'LOST', quantity: 2 }] },
      502,
      'inventory-unavailable',
      { final: true },
    ],
  ] as const) {
    it(`returns and replays ${status} for an order that is ${what}`, async () => {
      const post = { key: randomUUID(), body: { ...A_BODY, ...body } };

      const first = await api.post(post);
      const again = await api.post(post);

      assert.equal(first.status, status, first.body);
      assert.equal(first.json['type'], `/problems/${slug}`);
      assert.match(first.headers['content-type'] ?? '', /^application\/problem\+json/);
      assert.match(first.headers['location'] ?? '', LOCATION);
      assert.equal(first.headers['location'], `/orders/${String(first.json['orderId'])}`);
      assert.ok(first.json['sagaId']);
      assert.equal(first.json['requestId'], undefined);
      assert.equal(first.headers['retry-after'], undefined);
      assert.deepEqual({ ...first.json, ...further }, first.json);
      assert.equal(first.headers['idempotent-replayed'], undefined);
      assert.deepEqual(replayed(again), replayed(first));
      assert.equal(again.headers['idempotent-replayed'], 'true');
      assert.notEqual(again.headers['x-request-id'], first.headers['x-request-id']);
    });
  }

  it('creates one order from parallel requests with one key', async () => {
    const request = { key: randomUUID(), headers: { prefer: 'wait=60' } };
    const { orders } = await api.rows();

    const responses = await Promise.all(Array.from({ length: 10 }, () => api.post(request)));

    for (const { status, body } of responses)
      assert.deepEqual([status, body], [201, responses[0]!.body]);
    assert.equal((await api.rows()).orders, orders + 1);
  });

  it('replays the first response byte for byte, also for an equal body in another format', async () => {
    const key = randomUUID();
    const first = await api.post({ key, body: '{"userId":"u1","amount":1000,"currency":"JPY"}' });

    const again = await api.post({
      key: `"${key}"`,
      body: ' {"currency":"\\u004aPY",\n"amount":1000,"userId":"u1"} ',
      headers: { prefer: 'respond-async' },
    });

    assert.equal(first.status, 201);
    assert.deepEqual(replayed(again), replayed(first));
    assert.equal(again.headers['idempotent-replayed'], 'true');
    assert.equal(again.headers['preference-applied'], undefined);
  });

  it('rejects another body for a finished key, and keeps the stored response', async () => {
    const key = randomUUID();
    const first = await api.post({ key });
    const before = await api.rows();

    const other = await api.post({ key, body: { ...A_BODY, amount: 2000 } });

    assertProblem(other, 409, 'idempotency-key-reused');
    assert.deepEqual(await api.rows(), before);
    assert.deepEqual(replayed(await api.post({ key })), replayed(first));
  });

  it('tells a repeat with a new payment token how to find the paid order', async () => {
    const key = `a+b#${randomUUID()}`;
    const first = await api.post({ key });

    const other = await api.post({ key, body: { ...A_BODY, paymentMethod: 'pm_new' } });

    const detail = String(other.json['detail']);
    assert.match(detail, /may have taken effect/);
    assert.doesNotMatch(detail, /use a new key/i);
    const found = await api.get(
      /GET (\S+)\{URL-encoded key\}/.exec(detail)![1]! + encodeURIComponent(key),
    );
    assert.ok(found.body.includes(String(first.json['orderId'])), found.body);
  });

  it('treats an explicit default as another body, because requests are compared as sent', async () => {
    const key = randomUUID();
    await api.post({ key });

    assertProblem(
      await api.post({ key, body: { ...A_BODY, currency: 'JPY' } }),
      409,
      'idempotency-key-reused',
    );
  });

  it('reports the applied wait preference', async () => {
    const response = await api.post({ headers: { prefer: 'wait=100' } });

    assert.equal(response.status, 201);
    assert.equal(response.headers['preference-applied'], 'wait=60');
  });
});

describe('POST /orders without a worker', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi({ config: { waitSeconds: 1 } });
  });
  after(() => api.stop());

  function assertProcessing(response: ApiResponse): void {
    const { orderId, sagaId } = response.json;
    assert.equal(response.status, 202, response.body);
    assert.deepEqual(response.json, { orderId, sagaId, status: 'processing' });
    assert.equal(response.headers['location'], `/orders/${String(orderId)}`);
    assert.match(response.headers['location'], LOCATION);
    assert.match(response.headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
    assert.equal(response.headers['cache-control'], 'no-store');
    assert.equal(response.headers['idempotent-replayed'], undefined);
  }

  it('returns 202 after the default wait', async () => {
    const response = await api.post();

    assertProcessing(response);
    assert.equal(response.headers['preference-applied'], undefined);
  });

  for (const [prefer, applied] of [
    ['respond-async', 'respond-async'],
    ['wait=0', 'wait=0'],
    ['respond-async, wait=0', 'respond-async, wait=0'],
    ['wait=1', 'wait=1'],
  ] as const) {
    it(`returns 202 for Prefer: ${prefer}`, async () => {
      const response = await api.post({ headers: { prefer } });

      assertProcessing(response);
      assert.equal(response.headers['preference-applied'], applied);
    });
  }

  it('returns 409 for a duplicate of a running order, or 202 if it has a wait preference', async () => {
    const key = randomUUID();
    const first = await api.post({ key, headers: { prefer: 'respond-async' } });
    const before = await api.rows();

    const plain = await api.post({ key });
    const malformed = await api.post({ key, headers: { prefer: 'wait=soon, handling=strict' } });
    const patient = await api.post({ key, headers: { prefer: 'wait=1' } });
    const other = await api.post({ key, body: { ...A_BODY, amount: 2 } });

    for (const response of [plain, malformed]) {
      assertProblem(response, 409, 'request-in-progress');
      assert.equal(response.headers['location'], first.headers['location']);
      assert.match(response.headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
    }
    assertProcessing(patient);
    assert.equal(patient.body, first.body);
    assertProblem(other, 409, 'idempotency-key-reused');
    assert.deepEqual(await api.rows(), before);
  });

  it('sends a Retry-After that starts at one second and grows with the order’s age', async () => {
    const key = randomUUID();
    const prefer = { prefer: 'respond-async' };
    const { headers } = await api.post({ key, headers: prefer });
    const cancel = { url: `${headers['location'] ?? ''}/cancel`, body: '{}' };
    const { now } = Date;
    /** The Retry-After of each of the three kinds of response. */
    const asked = async (ageSeconds: number): Promise<number[]> => {
      Date.now = () => now() + ageSeconds * 1_000;
      try {
        const responses = [await api.post({ key }), await api.post({ key, headers: prefer })];
        responses.push(await api.post(cancel));
        assert.deepEqual(
          responses.map(({ status }) => status),
          [409, 202, 202],
        );
        return responses.map((response) => Number(response.headers['retry-after']));
      } finally {
        Date.now = now;
      }
    };

    const afterFiveMinutes = await asked(300);

    assert.equal(headers['retry-after'], '1');
    // 30 s, or a little more if the machine has stalled.
    assert.ok(Math.min(...afterFiveMinutes) >= 30, afterFiveMinutes.join());
    assert.ok(Math.max(...afterFiveMinutes) < 60, afterFiveMinutes.join());
    assert.deepEqual(await asked(86_400), [60, 60, 60]);
  });

  it('keeps the key, the user and the token out of the workflow, and shows the order there', async () => {
    const key = `secret-key-${randomUUID()}`;
    const body = { ...A_BODY, userId: 'secret-user', items: [{ sku: 'a`b', quantity: 2 }] };
    const response = await api.post({ key, body, headers: { prefer: 'respond-async' } });

    const handle = api.client.workflow.getHandle(String(response.json['sagaId']));
    const description = await handle.describe();
    const history = JSON.stringify(await handle.fetchHistory());

    assert.equal(description.type, 'placeOrder');
    assert.equal(
      description.typedSearchAttributes.get({ name: 'OrderId', type: 'KEYWORD' }),
      response.json['orderId'],
    );
    assert.equal(
      description.typedSearchAttributes.get({ name: 'OrderStatus', type: 'KEYWORD' }),
      'processing',
    );
    assert.equal(await description.staticSummary(), `${String(response.json['orderId'])}: ¥1,000`);
    assert.match((await description.staticDetails()) ?? '', /- 2 × `a b`/);
    const started = description.raw.executionConfig;
    assert.equal(Number(started?.workflowExecutionTimeout?.seconds ?? 0), 0);
    assert.equal(Number(started?.workflowRunTimeout?.seconds ?? 0), 0);
    assert.equal(Number(started?.defaultWorkflowTaskTimeout?.seconds), 5);
    const written = [history, JSON.stringify(description.memo), ...api.logLines].map((text) =>
      text.includes('"data"') ? text + decodedData(text) : text,
    );
    for (const text of written) assert.doesNotMatch(text, /secret-key|secret-user|token-a/);
  });

  it('ends waiting requests at once at shutdown', async () => {
    // An hour: only the drain can end these requests.
    const stopping = await startApi({ config: { waitSeconds: 3_600 } });
    const waiting = stopping.post();
    await until(async () => (await stopping.workflows()) > 0);

    stopping.draining.abort();

    const responses = await Promise.all([waiting, stopping.post()]).finally(stopping.stop);
    responses.forEach(assertProcessing);
  });
});

/** Decodes the base64 payloads of a history. */
function decodedData(text: string): string {
  return [...text.matchAll(/"data":"([^"]*)"/g)]
    .map(([, data = '']) => Buffer.from(data, 'base64').toString('utf8'))
    .join('\n');
}

describe('POST /orders rejects', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi();
  });
  after(async () => {
    const left = { ...(await api.rows()), workflows: await api.workflows() };
    await api.stop();
    assert.deepEqual(
      left,
      { claims: 0, orders: 0, workflows: 0 },
      'a rejected request stores nothing',
    );
  });

  const item = { sku: 's', quantity: 1 };
  for (const [what, body] of [
    ['no user', { amount: 1 }],
    ['an empty user', { userId: '', amount: 1 }],
    ['a long user', { userId: 'x'.repeat(256), amount: 1 }],
    ['no amount', { userId: 'u' }],
    ['an amount as text', { userId: 'u', amount: '1000' }],
    ['an amount as a boolean', { userId: 'u', amount: true }],
    ['no amount but null', { userId: 'u', amount: null }],
    ['nothing to pay', { userId: 'u', amount: 0 }],
    ['a negative amount', { userId: 'u', amount: -1 }],
    ['a large amount', { userId: 'u', amount: 1_000_000_000_000 }],
    ['a fraction', '{"userId":"u","amount":1.5}'],
    ['a fraction that is none', '{"userId":"u","amount":1000.0}'],
    ['an exponent', '{"userId":"u","amount":1e3}'],
    ['an unknown field', { ...A_BODY, discount: 500 }],
    ['an unknown field of an item', { ...A_BODY, items: [{ ...item, price: 1 }] }],
    ['a currency that is none', { ...A_BODY, currency: 'QQQ' }],
    ['a currency that is no more', { ...A_BODY, currency: 'HRK' }],
    ['no items', { ...A_BODY, items: [] }],
    ['a SKU twice', { ...A_BODY, items: [item, { sku: 's', quantity: 2 }] }],
    [
      '1,001 items',
      {
        ...A_BODY,
        items: Array.from({ length: 1_001 }, (_, i) => ({ sku: `s${i}`, quantity: 1 })),
      },
    ],
    ['a quantity of 0', { ...A_BODY, items: [{ sku: 's', quantity: 0 }] }],
    ['a quantity of 1,000,001', { ...A_BODY, items: [{ sku: 's', quantity: 1_000_001 }] }],
    ['a long SKU', { ...A_BODY, items: [{ sku: 's'.repeat(256), quantity: 1 }] }],
    ['an empty payment method', { ...A_BODY, paymentMethod: '' }],
    ['a long payment method', { ...A_BODY, paymentMethod: 'p'.repeat(2_049) }],
    ['U+0000', '{"userId":"\\u0000","amount":1}'],
    ['a lone surrogate', '{"userId":"\\ud800","amount":1}'],
    ['a list', []],
  ] as const) {
    it(`${what}: 400`, async () => {
      assertProblem(await api.post({ body }), 400, 'validation-failed');
    });
  }

  it('an unknown query parameter: 400', async () => {
    assertProblem(await api.post({ url: '/orders?dryRun=1' }), 400, 'validation-failed');
  });

  it('with a detail that says what is wrong and what would be valid', async () => {
    const item = { sku: 's', quantity: 1 };
    const details = [
      api.post({ body: { ...A_BODY, discount: 500 } }),
      api.post({ body: { ...A_BODY, items: [{ ...item, price: 1 }] } }),
      api.post({ url: '/orders?dryRun=1' }),
      api.post({ body: { ...A_BODY, currency: 'euro' } }),
      api.post({ body: { ...A_BODY, amount: 0 } }),
      api.get('/orders?status=done'),
    ].map(async (response) => (await response).json['detail']);

    assert.deepEqual(await Promise.all(details), [
      `body has the unknown field discount. It may have ${Object.keys(PlaceOrderBody.properties).join(', ')}`,
      'body/items/0 has the unknown field price. It may have sku, quantity',
      'querystring has the unknown field dryRun. It must be empty',
      'body/currency is not valid. The ISO 4217 code of a currency in use, such as USD, in any case.',
      'body/amount must be >= 1',
      'querystring/status must be one of processing, compensating, needs_attention, confirmed, cancelled',
    ]);
  });

  for (const [what, body] of [
    ['a duplicate field', '{"userId":"u","amount":1,"amount":1000}'],
    ['an empty body', ''],
    ['half a body', '{"userId":'],
    ['__proto__', '{"userId":"u","amount":1,"__proto__":{}}'],
  ] as const) {
    it(`${what}: 400`, async () => {
      assertProblem(await api.post({ body }), 400, 'malformed-json');
    });
  }

  for (const [what, headers] of [
    ['text', { 'content-type': 'text/plain' }],
    ['another charset', { 'content-type': 'application/json; charset=utf-16' }],
    ['a compressed body', { 'content-encoding': 'gzip' }],
  ] as const) {
    it(`${what}: 415`, async () => {
      assertProblem(await api.post({ headers }), 415, 'unsupported-media-type');
    });
  }

  it('a body over 512 KiB: 413', async () => {
    const body = { ...A_BODY, userId: 'x'.repeat(524_288) };

    assertProblem(await api.post({ body }), 413, 'body-too-large');
  });

  for (const [what, post] of [
    ['in the key', { key: '4111-1111-1111-1111' }],
    ['in the user', { body: { ...A_BODY, userId: '4111 1111 1111 1111' } }],
    ['in the payment method', { body: { ...A_BODY, paymentMethod: '378282246310005' } }],
  ] as const) {
    it(`a card number ${what}: 400, without repeating it`, async () => {
      const response = await api.post(post);

      assertProblem(response, 400, 'card-data-refused');
      assert.match(
        response.body,
        'key' in post ? /"In the Idempotency-Key\. / : /"In body\/\w+\. /,
      );
      // Random digits and the time may well hold six of these.
      const log = api.logLines.join('').replaceAll(/"(?:time|reqId|keyDigest)":[^,}]+/g, '');
      assert.doesNotMatch(response.body + log, /4111.1111|378282/);
    });
  }

  for (const [what, key] of [
    ['empty', ''],
    ['only spaces', '   '],
    ['too long', 'k'.repeat(256)],
    ['split by a space', 'a b'],
    ['with a lone quote', '"k'],
    ['with an inner quote', 'a"b'],
    ['of nothing in quotes', '""'],
  ] as const) {
    it(`a key that is ${what}: 400`, async () => {
      assertProblem(await api.post({ key }), 400, 'idempotency-key-invalid');
    });
  }

  it('a missing key, before it reads the body: 400', async () => {
    const response = await api.app.inject({
      method: 'POST',
      url: '/orders',
      headers: { authorization: 'Bearer token-a', 'content-type': 'text/plain' },
      payload: 'no JSON',
    });

    assert.equal(response.statusCode, 400);
    assert.equal(response.json<{ type: string }>().type, '/problems/idempotency-key-missing');
  });

  for (const [what, authorization] of [
    ['no token', undefined],
    ['an unknown token', 'Bearer token-c'],
    ['another scheme', 'Basic token-a'],
    ['a token with more behind it', 'Bearer token-a token-a'],
    ['an empty token', 'Bearer '],
  ] as const) {
    it(`${what}, before any other check: 401`, async () => {
      const response = await api.app.inject({
        method: 'POST',
        url: '/orders',
        headers: {
          'content-type': 'text/plain',
          ...(authorization === undefined ? {} : { authorization }),
        },
        payload: 'no JSON',
      });

      assert.equal(response.statusCode, 401);
      assert.equal(response.json<{ type: string }>().type, '/problems/unauthorized');
      assert.match(String(response.headers['www-authenticate']), /^Bearer/);
      assert.equal(response.headers['cache-control'], 'no-store');
    });
  }

  it("an operator's token: 403", async () => {
    assertProblem(await api.post({ token: 'token-ops' }), 403, 'forbidden');
  });

  it('another method: 405', async () => {
    const response = await api.app.inject({ method: 'PUT', url: '/orders' });

    assert.equal(response.statusCode, 405);
    assert.equal(response.headers['allow'], 'GET, HEAD, POST');
    assert.equal(response.headers['cache-control'], 'no-store');
  });

  it('an unknown path: 404', async () => {
    for (const url of ['/order', '/Orders', '/orders/x/y']) {
      assert.equal((await api.post({ url })).json['type'], '/problems/not-found', url);
    }
  });
});

describe('POST /orders accepts', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi({ config: { waitSeconds: 0 } });
  });
  after(() => api.stop());

  it('the SKUs that take most room in a workflow’s details', async () => {
    const items = Array.from({ length: 100 }, (_, index) => ({
      sku: String(index).padEnd(255, '\u0001'),
      quantity: 1_000_000,
    }));

    assert.equal((await api.post({ body: { ...A_BODY, items } })).status, 202);
  });

  it('a number in a SKU that looks like a card', async () => {
    const body = { ...A_BODY, items: [{ sku: '4111111111111111', quantity: 1 }] };

    assert.equal((await api.post({ body })).status, 202);
  });

  it('a key of 255 characters, as the same key with or without quotes', async () => {
    const key = 'k'.repeat(255);

    const responses = [await api.post({ key }), await api.post({ key: `"${key}"` })];

    assert.deepEqual(
      responses.map(({ status }) => status),
      [202, 409],
    );
    assert.equal(responses[1]?.json['type'], '/problems/request-in-progress');
  });
});
