import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import Stripe from 'stripe';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { DEADLINE_ERROR } from '../../src/saga/common/index.ts';
import { builtInSteps } from '../support/added-steps.ts';
import { eventsOf } from '../support/order-runs.ts';
import { until } from '../support/until.ts';
import { A_BODY, REFUND_AMOUNTS, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const SECRET = 'whsec_test';
const FULL = {
  ...A_BODY,
  currency: 'USD',
  items: [{ sku: 'BOOK', quantity: 1 }],
  paymentMethod: 'pm_ok',
};

describe('an API with ORDER_DEFAULTS=off and a Stripe webhook secret', () => {
  let api: ApiStack;

  before(async () => {
    const { payments, orderDefaults } = parseConfig({
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_WEBHOOK_SECRET: SECRET,
    });
    api = await startApi({ config: { payments, orderDefaults, paymentToken: 'service-token' } });
    await api.startWorker();
  });
  after(() => api.stop());

  const pathOf = ({ headers }: ApiResponse): string => headers['location']!;
  const read = async (order: ApiResponse) => (await api.get(pathOf(order))).json as OrderDocument;

  it('keeps metadata and reference out of Temporal and the log, and in the fingerprint', async () => {
    const own = { reference: '4242424242424242', metadata: { note: '<b>canary</b>', empty: '' } };
    const key = randomUUID();

    const order = await api.post({ key, body: { ...FULL, ...own } });

    const { reference, metadata, sagaId, steps } = await read(order);
    assert.deepEqual({ reference, metadata }, own);
    assert.ok(steps.every(({ startedAt, endedAt }) => startedAt! <= endedAt!));
    for (const change of [{ reference: 'other' }, { metadata: {} }]) {
      assert.equal((await api.post({ key, body: { ...FULL, ...own, ...change } })).status, 409);
    }
    const { events } = await api.client.workflow.getHandle(sagaId).fetchHistory();
    const input = String(
      events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[0]?.data,
    );
    assert.match(input, /BOOK/);
    assert.doesNotMatch(input + api.logLines.join(), /canary|4242424242424242/);
  });

  const many = Object.fromEntries(Array.from({ length: 51 }, (_, index) => [index, 'v']));
  for (const [change, detail] of [
    [{ currency: undefined, items: null }, /^body\/currency, body\/items must be set/],
    [{ metadata: many }, /^body\/metadata must NOT have more than 50/],
    [
      { metadata: { ['k'.repeat(41)]: 'v' } },
      /^A key of body\/metadata must NOT have more than 40/,
    ],
    [{ metadata: { note: 'v'.repeat(501) } }, /^body\/metadata\/note must NOT have more than 500/],
    [{ metadata: { cart: [1] } }, /^body\/metadata\/cart must be string, not an array/],
    [{ metadata: ['a'] }, /^body\/metadata must be object or null, not an array/],
    [{ paymentMethod: '' }, /^body\/paymentMethod must not be empty/],
    [{ returnUrl: 'https://my shop.example/' }, /^body\/returnUrl is not/],
    [{ returnUrl: '/done' }, /^body\/returnUrl is not valid/],
  ] as const) {
    it(`rejects an order with ${detail.source}`, async () => {
      const { status, json } = await api.post({ body: { ...FULL, ...change } });

      assert.equal(status, 400);
      assert.match(String(json['detail']), detail);
    });
  }

  it('shows the service’s last error in place of a deadline that Temporal reports without it', async () => {
    const order = await api.post({ body: FULL });
    await api.database.pool.query(
      `update orders set step_notes = '{"payment": {"lastError": "returned 503"}}',
         steps = (select jsonb_agg(step || jsonb_build_object('state', 'unknown', 'lastError', $2::text)) from jsonb_array_elements(steps) step)
       where order_id = $1`,
      [order.json['orderId'], DEADLINE_ERROR],
    );

    assert.deepEqual(
      builtInSteps((await read(order)).steps).map(({ lastError }) => lastError),
      ['returned 503', DEADLINE_ERROR],
    );
  });

  it('lets an operator cancel, and records both names', async () => {
    const order = await api.post({ body: { ...FULL, paymentMethod: 'pm_pending' } });
    assert.deepEqual([order.status, order.json['nextAction']], [202, null]);

    await api.post({ url: `${pathOf(order)}/cancel`, token: 'token-ops', body: { who: 'ada' } });

    await until(async () => (await read(order)).status === 'cancelled');
    const { operator, who } = (await read(order)).cancelRequest!;
    assert.deepEqual([operator, who], ['ops', 'ada']);
  });

  it('frees the amount of a refund that the provider rejects', async () => {
    const url = `${pathOf(await api.post({ body: FULL }))}/refunds`;

    const rejected = await api.post({ url, body: { amount: REFUND_AMOUNTS.rejected } });

    assert.equal((await api.get(pathOf(rejected))).json['status'], 'failed');
    assert.equal((await api.post({ url, body: {} })).json['amount'], FULL.amount);
  });

  it('gives another tenant 404 on each route of a refund', async () => {
    const url = `${pathOf(await api.post({ body: FULL }))}/refunds`;
    const refund = pathOf(
      await api.post({
        url,
        body: { amount: REFUND_AMOUNTS.stuck },
        headers: { prefer: 'respond-async' },
      }),
    );
    const stuckOf = async (token: string) =>
      (await api.get('/refunds/needing-attention', token)).json['refunds'] as unknown[];
    await until(async () => (await stuckOf('token-a')).length === 1);

    const responses = [
      await api.post({ url, body: {}, token: 'token-b' }),
      await api.get(url, 'token-b'),
      await api.get(refund, 'token-b'),
    ];

    assert.deepEqual(
      [responses.map(({ status }) => status), await stuckOf('token-b')],
      [[404, 404, 404], []],
    );
  });

  it('takes a payment notification only with the service’s token', async () => {
    const notify = async (token: string) =>
      (
        await api.app.inject({
          method: 'POST',
          url: '/payment-notifications',
          headers: { authorization: `Bearer ${token}` },
          payload: { orderId: 'x' },
        })
      ).statusCode;

    assert.deepEqual([await notify('token-a'), await notify('service-token')], [401, 204]);
  });

  describe('takes a Stripe event', () => {
    const eventOf = (orderId: unknown, type = 'payment_intent.succeeded'): string =>
      JSON.stringify(
        {
          object: 'event',
          type,
          data: { object: { client_secret: 'canary', metadata: { order_id: orderId } } },
        },
        null,
        2,
      );
    const sign = (payload: string, change = {}) =>
      Stripe.webhooks.generateTestHeaderString({ payload, secret: SECRET, ...change });
    const send = async (payload: string, signature: string | null = sign(payload), to = api) => {
      const headers = {
        'content-type': 'application/json; charset=utf-8',
        ...(signature && { 'stripe-signature': signature }),
      };
      return (await to.app.inject({ method: 'POST', url: '/stripe/webhook', headers, payload }))
        .statusCode;
    };

    it('only with a valid, recent signature', async () => {
      const event = eventOf('of another system');
      const bad = [
        null,
        't=1',
        sign(event, { secret: 'whsec_other' }),
        sign(event, { timestamp: 1 }),
        sign(`${event} `),
      ];

      assert.deepEqual(
        await Promise.all(bad.map((signature) => send(event, signature))),
        [400, 400, 400, 400, 400],
      );
      assert.equal(await send(event), 200);
      assert.doesNotMatch(api.logLines.join(), /canary/);
    });

    it('or warns once of each cause, but not of a probe', async () => {
      const { payments } = parseConfig({ STRIPE_WEBHOOK_SECRET: SECRET });
      const own = await startApi({ config: { payments } });
      const event = eventOf('of another system');
      const [wrong, old] = [sign(event, { secret: 'whsec_other' }), sign(event, { timestamp: 1 })];

      for (const signature of [null, sign(event), wrong, wrong, old, old, wrong])
        await send(event, signature, own);
      const headers = { 'user-agent': 'Stripe/1.0 (+https://stripe.com/docs/webhooks)' };
      await own.app.inject({ method: 'POST', url: '/stripe/webhook', headers });
      await own.stop();

      const warnings = own.logLines.filter((line) =>
        /"level":(40|"warn").*STRIPE_WEBHOOK_SECRET/.test(line),
      );
      assert.deepEqual(
        warnings.map((line) => /matches no secret|too old|no signature/.exec(line)?.[0]),
        ['matches no secret', 'too old', 'no signature'],
      );
      assert.doesNotMatch(own.logLines.join(), /canary|whsec_/);
    });

    it('without a rate limit, unless it is unsigned', async () => {
      const { payments } = parseConfig({ STRIPE_WEBHOOK_SECRET: SECRET });
      const strict = await startApi({ config: { payments, rateLimitPerMinute: 1 } });
      const event = eventOf('of another system');
      const statuses = [];
      for (const signature of [null, null, sign(event), sign(event)])
        statuses.push(await send(event, signature, strict));
      await strict.stop();

      assert.deepEqual(statuses, [400, 429, 200, 200]);
    });

    it('as a reason to read the payment again, and never as proof of payment', async () => {
      const order = await api.post({ body: { ...FULL, paymentMethod: 'pm_pending' } });

      for (let count = 0; count < 2; count += 1)
        assert.equal(await send(eventOf(order.json['orderId'])), 200);

      const handle = api.client.workflow.getHandle(String(order.json['sagaId']));
      const signals = async () =>
        (await eventsOf(handle)).filter((event) => event.workflowExecutionSignaledEventAttributes);
      await until(async () => (await signals()).length === 2);
      assert.equal((await read(order)).status, 'processing');
    });

    it('about a refund only on a later retry, if the payment service is down', async () => {
      const { orderId } = (await api.post({ body: FULL })).json;

      assert.deepEqual(
        [await send(eventOf(orderId)), await send(eventOf(orderId, 'refund.failed'))],
        [200, 503],
      );
    });
  });
});
