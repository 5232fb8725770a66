import assert from 'node:assert/strict';
import { pino } from 'pino';
import { createAuthentication } from '../../src/api/hooks/auth.ts';
import type { RateLimits } from '../../src/api/hooks/rate-limits.ts';
import type { StoredTokens } from '../../src/api/hooks/stored-tokens.ts';
import { ConfigError } from '../../src/platform/config/config.ts';
import { createHttpApp } from '../../src/platform/http/app.ts';

describe('authentication', () => {
  it('fails at startup if two tenants have the same token', () => {
    const apiKeys = ['acme', 'other'].map((name) => ({ name, token: 'one-token' }));
    const others = { operatorKeys: [], storedTokens: {} as StoredTokens, limits: {} as RateLimits };

    assert.throws(() => createAuthentication({ apiKeys, ...others }), ConfigError);
  });
});

const FORWARDING_HEADERS = {
  Forwarded: 'for=192.0.2.7',
  Via: '1.1 Caddy',
  'CDN-Loop': 'cloudflare',
  'X-Forwarded-For': '',
  'X-Forwarded-Host': 'localhost',
  'X-Forwarded-Proto': 'https',
  'X-Original-Forwarded-For': '192.0.2.7',
  'X-Real-IP': '127.0.0.1',
  'True-Client-IP': '192.0.2.7',
  'CF-Connecting-IP': '192.0.2.7',
  'X-Envoy-External-Address': '192.0.2.7',
};

describe('a public demo token', () => {
  const PROXY = '10.0.0.1';
  let unknownCount = 0;
  const app = createHttpApp(
    pino({ level: 'silent' }),
    (routes) => {
      const { requireAnyone } = createAuthentication({
        apiKeys: ['demo-token', 'own-token'].map((token) => ({ name: 'demo', token })),
        operatorKeys: [{ name: 'ops', token: 'ops-token' }],
        storedTokens: {} as StoredTokens,
        limits: {
          countKnown: () => undefined,
          countUnknown: () => (unknownCount += 1),
          checkUnknown: () => undefined,
        },
      });
      routes.get('/', { onRequest: requireAnyone }, () => 'taken');
    },
    { trustProxy: [PROXY] },
  );
  after(() => app.close());

  const ask = (headers: Record<string, string>, token = 'demo-token', remoteAddress = '::1') =>
    app.inject({
      url: '/',
      headers: { authorization: `Bearer ${token}`, ...headers },
      remoteAddress,
    });
  const statusesAt = async (hosts: readonly string[], token: string) => {
    const responses = await Promise.all(hosts.map((host) => ask({ host }, token)));
    return Object.fromEntries(hosts.map((host, index) => [host, responses[index]?.statusCode]));
  };
  const all = (hosts: readonly string[], status: number) =>
    Object.fromEntries(hosts.map((host) => [host, status]));

  const PRIVATE = (
    '127.0.0.1:3000 192.168.1.7 [::1]:3000 localhost:3000 LOCALHOST api:3000 desk.localhost:3000 ' +
    'laptop.local api.shop.internal a.test. orders.svc.local:1 shop-api.default.svc:3000'
  ).split(' ');
  const PUBLIC = (
    'evil.example:3000 evil.example. EVIL.EXAMPLE localhost.evil.example 127.0.0.1.evil.example ' +
    'my-local.dev 1.evil evil.internal.example:80 evil.localhosts'
  ).split(' ');

  it('is accepted at private hosts', async () => {
    for (const token of ['demo-token', 'ops-token'])
      assert.deepEqual(await statusesAt(PRIVATE, token), all(PRIVATE, 200));
  });

  it('is rejected at public hosts, while other tokens work there', async () => {
    unknownCount = 0;
    for (const token of ['demo-token', 'ops-token'])
      assert.deepEqual(await statusesAt(PUBLIC, token), all(PUBLIC, 401));
    assert.equal(unknownCount, 2 * PUBLIC.length);
    assert.deepEqual(await statusesAt(PUBLIC, 'own-token'), all(PUBLIC, 200));
  });

  it('is rejected with advice that repeats nothing from the request', async () => {
    const { headers, body } = await ask({ host: 'evil.example' });

    assert.equal(headers['www-authenticate'], 'Bearer');
    assert.match(body, /\/problems\/unauthorized.*API_KEYS.*order-saga clients/);
    assert.doesNotMatch(body, /evil|demo-token/);
  });

  for (const [header, value] of Object.entries(FORWARDING_HEADERS)) {
    it(`is rejected with ${header}, whether the proxy is trusted or not`, async () => {
      const passedOn = { host: '127.0.0.1:3000', [header]: value };

      for (const proxy of [PROXY, '127.0.0.1']) {
        assert.equal((await ask(passedOn, 'demo-token', proxy)).statusCode, 401);
        assert.equal((await ask(passedOn, 'ops-token', proxy)).statusCode, 401);
        assert.equal((await ask(passedOn, 'own-token', proxy)).statusCode, 200);
      }
    });
  }

  it('is accepted directly from the address of a trusted proxy', async () => {
    assert.equal((await ask({ host: 'localhost' }, 'demo-token', PROXY)).statusCode, 200);
  });
});
