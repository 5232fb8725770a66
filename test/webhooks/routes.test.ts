import assert from 'node:assert/strict';
import type { Delivery } from '../../src/webhooks/deliveries.ts';
import { EVENT_TYPES } from '../../src/webhooks/endpoints.ts';
import { createQueue, queryOf } from '../../src/webhooks/queue.ts';
import { startApi } from '../api/stack.ts';
import type { ApiResponse, ApiStack } from '../api/stack.ts';
import { insertOrder, startReceiver } from './support.ts';
import type { Receiver } from './support.ts';

describe('the webhook routes', () => {
  let api: ApiStack;
  let receiver: Receiver;

  const post = (url: string, body: object = {}, token = 'token-a') =>
    api.post({ url, body, token });
  const register = (body: object = {}) =>
    post('/webhook-endpoints', { url: receiver.url, ...body });
  const pathOf = ({ json }: ApiResponse) => `/webhook-endpoints/${String(json['id'])}`;
  const remove = async (url: string, token = 'token-a') =>
    (await api.app.inject({ method: 'DELETE', url, headers: { authorization: `Bearer ${token}` } }))
      .statusCode;
  const patch = async (url: string, payload: object, token = 'token-a') => {
    const response = await api.app.inject({
      method: 'PATCH',
      url,
      payload,
      headers: { authorization: `Bearer ${token}` },
    });
    return { status: response.statusCode, json: response.json<Record<string, unknown>>() };
  };
  const withLogin = (login: string) => `${receiver.url.replace('//', `//${login}@`)}/`;
  const deliveriesIn = ({ json }: ApiResponse) => json['deliveries'] as Delivery[];
  const order = () => insertOrder(api.database.pool, 'tenant-a');

  before(async () => {
    [api, receiver] = await Promise.all([
      startApi({ config: { webhookAllowPrivate: true } }),
      startReceiver(),
    ]);
  });
  beforeEach(() =>
    api.database.pool.query('delete from webhook_events; delete from webhook_endpoints'),
  );
  after(async () => {
    receiver.close();
    await api.stop();
  });

  it('register, list, rotate and delete an endpoint, and show each secret once', async () => {
    const created = await register({ events: null });
    const { secret, ...shown } = created.json;
    const rotated = await post(`${pathOf(created)}/rotate-secret`);

    assert.deepEqual(
      [created.status, shown['url'], shown['events']],
      [201, receiver.url, EVENT_TYPES],
    );
    assert.match(String(secret), /^whsec_[A-Za-z0-9+/]{43}=$/);
    assert.equal(rotated.status, 200);
    assert.notEqual(rotated.json['secret'], secret);
    assert.deepEqual((await api.get('/webhook-endpoints')).json, { endpoints: [shown] });
    assert.deepEqual([await remove(pathOf(created)), await remove(pathOf(created))], [204, 404]);
    assert.deepEqual((await api.get('/webhook-endpoints')).json, { endpoints: [] });
  });

  it('change only the fields that an update names', async () => {
    const path = pathOf(await register());
    let [expected] = (await api.get('/webhook-endpoints')).json['endpoints'] as object[];

    for (const change of [
      { status: 'disabled' },
      { url: `${receiver.url}/new` },
      { events: ['order.disputed'] },
      {},
      { status: 'enabled' },
    ]) {
      expected = { ...expected, ...change };
      assert.deepEqual(await patch(path, { url: null, ...change }), {
        status: 200,
        json: expected,
      });
    }
    for (const change of [
      { status: 'deleted' },
      { url: 'ftp://a' },
      { events: [] },
      { secret: 'a' },
    ]) {
      const { status, json } = await patch(path, change);
      assert.equal(status, 400);
      assert.match(String(json['detail']), new RegExp(Object.keys(change).join()));
    }
  });

  it('never show credentials, and keep them only while an update has the mask and the same server', async () => {
    const created = await register({ url: withLogin('jo:hunter%402') });
    const path = pathOf(created);
    const shown: unknown[] = [
      created.json,
      (await api.get(`/orders/${await order()}/deliveries`)).json,
    ];
    const storedAfter = async (change: object, expected = 200) => {
      const { status, json } = await patch(path, change);
      assert.equal(status, expected);
      shown.push(json, (await api.get('/webhook-endpoints')).json);
      const { rows } = await api.database.pool.query<{ credentials: string | null }>(
        'select credentials from webhook_endpoints',
      );
      return rows[0]?.credentials && atob(rows[0].credentials);
    };

    assert.equal(created.json['url'], withLogin('***'));
    for (const change of [
      { url: withLogin('***') },
      { url: `${withLogin('***')}new` },
      { status: 'enabled' },
    ])
      assert.equal(await storedAfter(change), 'jo:hunter@2');
    for (const url of [
      withLogin('***').replace('http', 'https'),
      withLogin('jo:hunter 2'),
      withLogin(`jo:${'hunter'.repeat(400)}`),
    ])
      assert.equal(await storedAfter({ url }, 400), 'jo:hunter@2');
    assert.equal(await storedAfter({ url: withLogin('jo:hunter3') }), 'jo:hunter3');
    assert.equal(await storedAfter({ url: receiver.url }), null);
    assert.equal(await storedAfter({ url: withLogin('***') }, 400), null);
    assert.equal((await register({ url: withLogin('***') })).status, 400);
    assert.doesNotMatch(JSON.stringify(shown), /hunter|jo:|am86/);
  });

  it('recover a disabled endpoint’s events and enable it, unless the time is invalid', async () => {
    const path = pathOf(await register());
    await patch(path, { status: 'disabled' });
    await order();
    await createQueue(queryOf(api.database.pool)).endOrphans();

    for (const since of [
      undefined,
      'yesterday',
      '2026-02-30',
      '2026-13-01',
      '2026-01-31T25:00Z',
      '2026-01-31T09:30',
      1,
    ]) {
      const { status, json } = await post(`${path}/recover`, { since });
      assert.equal(status, 400, String(since));
      assert.match(String(json['detail']), /since/);
    }
    assert.equal((await patch(path, {})).json['status'], 'disabled');
    for (const [since, queued] of [
      ['9999-12-31T23:59:59.999999-12:00', 0],
      ['0000-01-01', 1],
      ['2020-01-31T09:30:00+0900', 0],
    ] as const) {
      const { status, json } = await post(`${path}/recover`, { since });
      assert.deepEqual([status, json], [202, { queued }]);
    }
    assert.equal((await patch(path, {})).json['status'], 'enabled');
  });

  it('show an operator a failed delivery’s payload, response and next attempt, and resend it', async () => {
    await register();
    const orderId = await order();
    const queue = createQueue(queryOf(api.database.pool));
    const [taken] = await queue.take();
    await queue.record(taken!, { statusCode: 500, error: 'Failed.', response: 'Oops' }, 60_000);
    const path = `/orders/${orderId}/deliveries/${taken!.deliveryId}`;

    const { json } = await api.get(path, 'token-ops');
    const resent = await post(`${path}/resend`, {}, 'token-ops');

    assert.equal(json['lastResponse'], 'Oops');
    assert.equal(
      Date.parse(String(json['nextAttemptAt'])) - Date.parse(String(json['lastAttemptAt'])),
      60_000,
    );
    assert.deepEqual([resent.status, resent.json['nextAttemptAt']], [202, null]);
    assert.ok(String(json['payload']).includes(orderId));
    assert.equal((await queue.read((await queue.take())[0]!))?.body, json['payload']);
    assert.equal((await api.get(path.replace(orderId, await order()))).status, 404);
  });

  it('are documented with the payload of each event type', async () => {
    const { webhooks } = (await api.get('/openapi.json')).json as {
      webhooks: Record<string, object>;
    };

    assert.deepEqual(Object.keys(webhooks), EVENT_TYPES);
    assert.match(JSON.stringify(webhooks['order.disputed']), /schemas\/WebhookOrderEvent/);
    assert.match(JSON.stringify(webhooks['refund.failed']), /schemas\/WebhookRefundEvent/);
  });

  it('name the field that is wrong', async () => {
    for (const [body, detail] of [
      [{ url: 'shop.example/hook' }, /^body\/url must be an absolute/],
      [{ events: [] }, /^body\/events must/],
      [{ events: ['order.shipped'] }, /^body\/events\/0 must be one of order\.confirmed/],
    ] as const) {
      const { json } = await register(body);
      assert.equal(json['type'], '/problems/validation-failed');
      assert.match(String(json['detail']), detail);
    }
    assert.equal((await api.get('/webhook-endpoints/%00/deliveries')).status, 404);
  });

  it('reject a loopback URL by default', async () => {
    const strict = await startApi();
    const { json } = await strict
      .post({ url: '/webhook-endpoints', body: { url: receiver.url } })
      .finally(strict.stop);

    assert.match(String(json['detail']), /^body\/url points to a private.*WEBHOOK_ALLOW_PRIVATE/);
  });

  it('allow a tenant 16 endpoints, also if the requests race', async () => {
    const responses = await Promise.all(Array.from({ length: 20 }, () => register()));

    const rejected = responses.filter(({ status }) => status !== 201);
    assert.equal(rejected.length, 4);
    assert.match(String(rejected[0]?.json['detail']), /at most 16/);
  });

  it('list an endpoint’s deliveries in pages, newest first', async () => {
    const path = `${pathOf(await register())}/deliveries?limit=2`;
    const orderIds = [await order(), await order(), await order()];

    const first = await api.get(path);
    const second = await api.get(`${path}&cursor=${String(first.json['nextCursor'])}`);

    assert.deepEqual(
      [first, second].flatMap(deliveriesIn).map(({ orderId }) => orderId),
      orderIds.reverse(),
    );
    assert.equal(second.json['nextCursor'], null);
  });

  it('give another tenant 404 and change nothing, and show an operator an order’s deliveries', async () => {
    const path = pathOf(await register());
    const own = pathOf(await post('/webhook-endpoints', { url: receiver.url }, 'token-b'));
    const ofOrder = `/orders/${await order()}/deliveries`;
    const deliveries = deliveriesIn(await api.get(ofOrder));
    const resend = `/deliveries/${deliveries[0]!.id}/resend`;
    const rows = async () =>
      (
        await api.database.pool.query<object>(
          'select * from webhook_deliveries join webhook_endpoints using (endpoint_id)',
        )
      ).rows;
    const before = await rows();

    const statuses = [
      await remove(path, 'token-b'),
      (await post(`${path}/rotate-secret`, {}, 'token-b')).status,
      (await api.get(`${path}/deliveries`, 'token-b')).status,
      (await post(path + resend, {}, 'token-b')).status,
      (await post(own + resend, {}, 'token-b')).status,
      (await api.get(ofOrder, 'token-b')).status,
      (await patch(path, { status: 'disabled' }, 'token-b')).status,
      (await post(`${path}/recover`, { since: '2026-01-31' }, 'token-b')).status,
      (await api.get(`${ofOrder}/${deliveries[0]!.id}`, 'token-b')).status,
      (await post(`${ofOrder}/${deliveries[0]!.id}/resend`, {}, 'token-b')).status,
    ];

    assert.deepEqual(statuses, Array<number>(10).fill(404));
    assert.deepEqual(await rows(), before);
    assert.equal(
      ((await api.get('/webhook-endpoints', 'token-b')).json['endpoints'] as unknown[]).length,
      1,
    );
    assert.deepEqual(deliveriesIn(await api.get(ofOrder, 'token-ops')), deliveries);
    assert.equal((await post(path + resend)).status, 202);
  });
});
