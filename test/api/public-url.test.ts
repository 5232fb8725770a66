import assert from 'node:assert/strict';
import type { InjectOptions, LightMyRequestResponse } from 'fastify';
import { urlCleaner } from '../../src/api/hooks/clean-url.ts';
import { built } from '../support/build.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

const PUBLIC_URL = 'https://example.com/shop';
const PROXY = '10.1.2.3';

const order = (key: string, body: object = A_BODY): InjectOptions => ({
  method: 'POST',
  url: '/orders',
  headers: { authorization: 'Bearer token-a', 'idempotency-key': key },
  payload: body,
});
const linksOf = ({ body }: LightMyRequestResponse): string[] =>
  body.match(/(?<= (?:src|href)=")[^"]+/g) ?? [];
const serversOf = (response: LightMyRequestResponse): unknown =>
  response.json<{ servers: unknown }>().servers;

describe('behind a proxy that strips a prefix', () => {
  let configured: ApiStack;
  let trusting: ApiStack;
  const forwarded = (request: InjectOptions, prefix: string, remoteAddress = PROXY) =>
    trusting.app.inject({
      ...request,
      remoteAddress,
      headers: { ...request.headers, 'x-forwarded-prefix': prefix },
    });

  before(async () => {
    await built();
    [configured, trusting] = await Promise.all([
      startApi({ config: { publicUrl: PUBLIC_URL, trustProxy: ['127.0.0.1'], waitSeconds: 0 } }),
      startApi({ config: { trustProxy: ['10.0.0.0/8', '::1'] } }),
    ]);
    await trusting.startWorker();
  });
  after(() => Promise.all([configured.stop(), trusting.stop()]));

  it('PUBLIC_URL is in every Location, whatever a proxy says', async () => {
    const request = order('k');
    const headers = { ...request.headers, 'x-forwarded-prefix': '/other' };

    const accepted = await configured.app.inject({ ...request, headers });
    const busy = await configured.app.inject(request);
    const redirect = await configured.app.inject('/docs/static/index.html');

    const location = `${PUBLIC_URL}/orders/${accepted.json<{ orderId: string }>().orderId}`;
    assert.deepEqual([accepted.statusCode, accepted.headers.location], [202, location]);
    assert.deepEqual([busy.statusCode, busy.headers.location], [409, location]);
    assert.equal(redirect.headers.location, `${PUBLIC_URL}/docs/`);
  });

  it('the OpenAPI document names the public address', async () => {
    const document = await configured.app.inject('/openapi.json');

    assert.deepEqual(serversOf(document), [{ url: PUBLIC_URL }]);
    assert.doesNotMatch(document.body, /"\^\/orders/);
    assert.deepEqual(serversOf(await configured.app.inject('/docs/json')), [{ url: '/shop' }]);
    assert.deepEqual(serversOf(await trusting.app.inject('/openapi.json')), [{ url: '/' }]);
  });

  it('both pages link to their assets with the prefix, which the API also takes unstripped', async () => {
    for (const page of ['/', '/docs', '/shop', '/shop/docs']) {
      const links = linksOf(await configured.app.inject(page));

      assert.ok(links.length >= 3, page);
      for (const link of links) {
        assert.match(link, /^\/shop\/(?:desk|docs)\//);
        assert.equal((await configured.app.inject(link)).statusCode, 200, link);
      }
    }
  });

  it('a cached console page is not reused under another prefix', async () => {
    const { headers } = await trusting.app.inject('/');

    const page = await forwarded({ url: '/', headers: { 'if-none-match': headers.etag } }, '/shop');

    assert.ok(linksOf(page).includes('/shop/desk/desk.js'));
  });

  it('a stored response keeps its bytes and its problem type', async () => {
    const request = order('declined', { ...A_BODY, paymentMethod: 'pm_declined' });

    const through = await forwarded(request, '/shop');
    const direct = await trusting.app.inject(request);

    assert.deepEqual([through.statusCode, through.body], [402, direct.body]);
    assert.match(String(direct.headers.location), /^\/orders\/ORD-/);
    assert.equal(through.headers.location, `/shop${direct.headers.location}`);
    assert.equal(through.headers['link'], '</shop/problems/payment-declined>; rel="help"');
  });

  for (const [header, peer, prefix] of [
    ['/shop/', PROXY, '/shop'],
    ['shop', `::ffff:${PROXY}`, '/shop'],
    ['/eu, /shop/v1', '::1', '/eu/shop/v1'],
    ['/', PROXY, ''],
    ['/shop', '192.0.2.1', ''],
    ['//other.example', PROXY, '/other.example'],
    ['/a/../b', PROXY, ''],
    ['/"><script>', PROXY, ''],
  ] as const) {
    it(`X-Forwarded-Prefix ${header} from ${peer} gives "${prefix}"`, async () => {
      const { headers } = await forwarded({ url: '/docs/static/index.html' }, header, peer);

      assert.equal(headers.location, `${prefix}/docs/`);
    });
  }

  it('a URL keeps a prefix that is itself a route, and probes do not work under the prefix', async () => {
    for (const [prefix, sent, routed] of [
      ['/orders', '/orders', '/orders'],
      ['/orders', '/orders/ORD-1', '/orders/ORD-1'],
      ['/orders', '/orders/desk/desk.js', '/desk/desk.js'],
      ['/shop', '/shop/orders/?a=//', '/orders?a=//'],
      ['/shop', '/shopping/orders', '/shopping/orders'],
      ['/shop', '/shop/metrics', '/shop/metrics'],
      ['', '//metrics', '//metrics'],
      ['', '/orders//cancel', '/orders//cancel'],
    ] as const) {
      assert.equal(urlCleaner(prefix, new Set(['orders', 'desk']))(sent), routed);
    }
    for (const probe of ['/metrics', '/healthz', '/startupz', '/readyz']) {
      assert.equal((await configured.app.inject(`/shop${probe}`)).statusCode, 404, probe);
    }
  });
});
