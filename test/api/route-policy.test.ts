import assert from 'node:assert/strict';
import { pino } from 'pino';
import { createAuthentication } from '../../src/api/hooks/auth.ts';
import { createRateLimits } from '../../src/api/hooks/rate-limits.ts';
import { enforcePolicies } from '../../src/api/hooks/route-policy.ts';
import type { RoutePolicy } from '../../src/api/hooks/route-policy.ts';
import { createHttpApp } from '../../src/platform/http/app.ts';
import type { HttpApp } from '../../src/platform/http/app.ts';

const PER_MINUTE = 2;

function appWith(config: Partial<RoutePolicy>, segments = new Set<string>()): HttpApp {
  const limits = createRateLimits(PER_MINUTE);
  const authentication = createAuthentication({
    apiKeys: [{ name: 'a', token: 'tenant' }],
    operatorKeys: [{ name: 'ops', token: 'operator' }],
    storedTokens: { find: () => Promise.resolve(undefined) },
    limits,
  });
  return createHttpApp(pino({ level: 'silent' }), (app) => {
    enforcePolicies(app, { authentication, limits }, segments);
    app.get('/things', { config }, () => ({}));
  });
}

/** Sends one request per token, in order. An empty token sends none. */
async function statusesOf(
  config: Partial<RoutePolicy>,
  tokens: readonly string[],
  method: 'GET' | 'HEAD' | 'PUT' = 'GET',
): Promise<number[]> {
  const app = appWith(config);
  const statuses: number[] = [];
  for (const token of tokens) {
    const headers = token === '' ? {} : { authorization: `Bearer ${token}` };
    statuses.push((await app.inject({ method, url: '/things', headers })).statusCode);
  }
  return statuses;
}

describe('a route’s policy', () => {
  it('must name an access rule, and a rate limit that fits it', () => {
    assert.throws(() => appWith({}), /must declare config\.access/);
    assert.throws(() => appWith({ access: 'public', limitBy: 'client' }), /cannot have/);
    assert.throws(() => appWith({ access: 'tenant', limitBy: 'none' }), /cannot have/);
  });

  for (const [access, expected] of [
    ['public', [200, 200, 429]],
    ['tenant', [200, 403, 401]],
    ['operator', [403, 200, 401]],
    ['anyone', [200, 200, 401]],
  ] as const) {
    it(`enforces the access rule "${access}" for GET and HEAD`, async () => {
      for (const method of ['GET', 'HEAD'] as const) {
        assert.deepEqual(
          await statusesOf({ access }, ['tenant', 'operator', ''], method),
          expected,
        );
      }
    });
  }

  it('checks the token, the limit, the access rule and the key, in that order', async () => {
    const tokens = ['', 'tenant', 'operator', 'operator', 'operator'];

    assert.deepEqual(
      await statusesOf({ access: 'tenant', requiresKey: true }, tokens),
      [401, 400, 403, 403, 429],
    );
  });

  it('can limit all clients of an address together, or nobody', async () => {
    const tokens = ['tenant', 'tenant', 'operator'];

    assert.deepEqual(await statusesOf({ access: 'anyone' }, tokens), [200, 200, 200]);
    assert.deepEqual(
      await statusesOf({ access: 'anyone', limitBy: 'address' }, tokens),
      [200, 200, 429],
    );
    assert.deepEqual(
      await statusesOf({ access: 'public', limitBy: 'none' }, tokens),
      [200, 200, 200],
    );
  });

  it('gives a 405 the limit by address of its path, and checks no token for it', async () => {
    assert.deepEqual(await statusesOf({ access: 'public' }, ['', '', ''], 'PUT'), [405, 405, 429]);
    assert.deepEqual(await statusesOf({ access: 'tenant' }, ['', '', ''], 'PUT'), [405, 405, 405]);
  });

  it('forbids caching by default if the route takes a token', async () => {
    const request = { url: '/things', headers: { authorization: 'Bearer tenant' } };

    assert.equal(
      (await appWith({ access: 'tenant' }).inject(request)).headers['cache-control'],
      'no-store',
    );
    assert.equal(
      (await appWith({ access: 'public' }).inject(request)).headers['cache-control'],
      undefined,
    );
  });

  it('decides whether the path works under the prefix of PUBLIC_URL', async () => {
    const [accepted, declined] = [new Set<string>(), new Set<string>()];

    await appWith({ access: 'public' }, accepted).ready();
    await appWith({ access: 'public', acceptsPrefix: false }, declined).ready();

    assert.deepEqual([[...accepted], [...declined]], [['things'], []]);
  });
});
