import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { FastifyInstance, InjectOptions, RouteOptions } from 'fastify';
import { policyOf } from '../../src/api/hooks/route-policy.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { until } from '../support/until.ts';
import { as, BODIES } from './openapi-requests.ts';
import { REFUND_AMOUNTS, startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

interface Holder {
  readonly kind: 'tenant' | 'operator';
  readonly tenant?: string;
  readonly readOnly?: true;
}

/** The orders belong to tenant-a. */
const HOLDERS: readonly Holder[] = [
  { kind: 'tenant', tenant: 'tenant-a' },
  { kind: 'tenant', tenant: 'tenant-b' },
  { kind: 'operator' },
  { kind: 'operator', readOnly: true },
  { kind: 'operator', tenant: 'tenant-a' },
  { kind: 'operator', tenant: 'tenant-b' },
  { kind: 'operator', tenant: 'tenant-a', readOnly: true },
  { kind: 'operator', tenant: 'tenant-b', readOnly: true },
];

// Stated here and not read from the policies, so that a wrong declaration fails.
const POSTS_THAT_ONLY_READ = ['/codec/decode'];
const OF_ALL_TENANTS = /^\/(?:codec|desk\/faults|checkout\/)/;
const WITH_ORDER_QUERY = ['/desk/ledgers', '/desk/faults/release'];
const namesOrder = (url: string): boolean =>
  url.includes(':orderId') || WITH_ORDER_QUERY.includes(url);

describe('staff tokens', () => {
  const declared: RouteOptions[] = [];
  let api: ApiStack;
  let service: LocalServer;
  let ids: Readonly<Record<string, string>>;

  before(async () => {
    service = await startServer((_request, response) =>
      response.setHeader('content-type', 'application/json').end('[]'),
    );
    const { encryptionKeys } = parseConfig({
      PAYLOAD_ENCRYPTION_KEYS: `k:${Buffer.alloc(32).toString('base64')}`,
    });
    const fake = { url: service.url, token: undefined };
    const collect = (message: unknown): void =>
      void (message as { fastify: FastifyInstance }).fastify.addHook(
        'onRoute',
        (route) => void declared.push(route),
      );
    subscribe('fastify.initialization', collect);
    api = await startApi({
      config: {
        encryptionKeys,
        faults: true,
        payment: fake,
        inventory: fake,
        webhookAllowPrivate: true,
      },
    }).finally(() => unsubscribe('fastify.initialization', collect));
    await api.startWorker();
    const orderId = String((await api.post({ key: 'key-of-a' })).json['orderId']);
    const { headers, json } = await api.post({
      url: `/orders/${orderId}/refunds`,
      body: { amount: REFUND_AMOUNTS.stuck },
      headers: { prefer: 'respond-async' },
    });
    await until(async () => (await api.get(headers['location']!)).json['needsAttention'] === true);
    ids = { orderId, refundId: String(json['refundId']) };
  });
  after(async () => {
    await api.stop();
    service.close();
  });

  const tokenOf = async ({ kind, ...limits }: Holder): Promise<string> =>
    kind === 'tenant' ? `token-${limits.tenant?.at(-1)}` : api.addOperator(limits);

  function requestTo({ method, url, schema }: RouteOptions, token: string): InjectOptions {
    const hasBody = method !== 'GET' && method !== 'HEAD';
    const hidden = url.startsWith('/codec') ? { payloads: [] } : url === '/desk/faults' ? [] : {};
    // No test here may register an address that a worker would call.
    const body =
      schema?.operationId === 'createWebhookEndpoint'
        ? { url: service.url }
        : (BODIES[schema?.operationId ?? ''] ?? hidden);
    return {
      method: method as NonNullable<InjectOptions['method']>,
      url: url.replaceAll(/:(\w+)/g, (_match, name: string) => ids[name] ?? 'unknown'),
      ...(WITH_ORDER_QUERY.includes(url) && { query: { orderId: ids['orderId']! } }),
      headers: { ...as(token), 'idempotency-key': randomUUID() },
      ...(hasBody && { payload: body }),
    };
  }

  function expected(route: RouteOptions, { kind, tenant, readOnly }: Holder): number | 'admitted' {
    const { method, url } = route;
    if (![kind, 'anyone'].includes(policyOf(route).access)) return 403;
    const isRead = method === 'GET' || method === 'HEAD' || POSTS_THAT_ONLY_READ.includes(url);
    if (readOnly && !isRead) return 403;
    if (tenant !== undefined && OF_ALL_TENANTS.test(url)) return 403;
    return tenant === 'tenant-b' && namesOrder(url) ? 404 : 'admitted';
  }

  it('show a stuck refund and its order only within their reach, however they are looked up', async () => {
    const { orderId = '' } = ids;
    const queries = ['', 'attention=true', 'userId=u1', 'status=confirmed'].concat(
      [orderId, 'key-of-a', 'u1'].flatMap((text) => [`q=${text}`, `search=${text}`]),
    );
    for (const holder of HOLDERS) {
      const token = await tokenOf(holder);
      for (const url of ['/refunds/needing-attention', ...queries.map((one) => `/orders?${one}`)]) {
        const { status, body } = await api.get(url, token);
        assert.deepEqual(
          [status, body.includes(orderId)],
          [200, holder.tenant !== 'tenant-b'],
          `${url} for ${JSON.stringify(holder)}`,
        );
      }
    }
  });

  it('cannot list another tenant by naming it', async () => {
    const token = await api.addOperator({ tenant: 'tenant-b' });

    assert.equal((await api.get('/orders?tenant=tenant-a', token)).status, 404);
    assert.equal((await api.get('/orders?tenant=tenant-b', token)).status, 200);
  });

  for (const holder of HOLDERS) {
    it(`give ${JSON.stringify(holder)} its rights on every declared route`, async () => {
      const token = await tokenOf(holder);
      // An array of methods is a path's 405.
      const routes = declared.filter(
        (route) =>
          !Array.isArray(route.method) && !['public', 'custom'].includes(policyOf(route).access),
      );
      for (const url of ['/codec/decode', '/orders/:orderId/events', '/desk/faults'])
        assert.ok(
          routes.some((route) => route.url === url),
          url,
        );

      for (const route of routes) {
        const { statusCode, body } = await api.app.inject(requestTo(route, token));
        const name = `${String(route.method)} ${route.url}: ${statusCode} ${body}`;
        const wanted = expected(route, holder);
        const hasUnknownId = /:(?!orderId|refundId)/.test(route.url);
        if (wanted !== 'admitted') assert.equal(statusCode, wanted, name);
        else assert.ok(statusCode < 400 || [409, hasUnknownId && 404].includes(statusCode), name);
        if (holder.tenant === 'tenant-b') assert.ok(!body.includes(ids['orderId']!), name);
      }
    });
  }

  it('keep their limits when they are sent as a Basic password', async () => {
    const token = await api.addOperator({ tenant: 'tenant-a' });
    const authorization = `Basic ${Buffer.from(`ada:${token}`).toString('base64')}`;

    const login = await api.app.inject({ url: '/codec/login', headers: { authorization } });

    assert.equal(login.statusCode, 403);
  });

  it('say who they are at /caller', async () => {
    const limited = await api.addOperator({ tenant: 'tenant-a', readOnly: true }, 'ada');
    const callers = [limited, 'token-ops', 'token-a'].map((token) => api.get('/caller', token));

    assert.deepEqual(
      (await Promise.all(callers)).map(({ json }) => json),
      [
        { kind: 'operator', name: 'ada', tenant: 'tenant-a', readOnly: true },
        { kind: 'operator', name: 'ops', tenant: null, readOnly: false },
        { kind: 'tenant', name: 'tenant-a', tenant: 'tenant-a', readOnly: false },
      ],
    );
  });
});
