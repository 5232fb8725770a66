import assert from 'node:assert/strict';
import type { Delivery } from '../../src/webhooks/deliveries.js';
import { EVENT_TYPES } from '../../src/webhooks/endpoints.js';
import { startApi } from '../api/stack.js';
import type { ApiResponse, ApiStack } from '../api/stack.js';
import { insertOrder, startReceiver } from './support.js';
import type { Receiver } from './support.js';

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
    ];

    assert.deepEqual(statuses, [404, 404, 404, 404, 404, 404]);
    assert.deepEqual(await rows(), before);
    assert.equal(
      ((await api.get('/webhook-endpoints', 'token-b')).json['endpoints'] as unknown[]).length,
      1,
    );
    assert.deepEqual(deliveriesIn(await api.get(ofOrder, 'token-ops')), deliveries);
    assert.equal((await post(path + resend)).status, 202);
  });
});
