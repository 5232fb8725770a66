/** Enforces what each route declares in its `config`. The OpenAPI document derives from the same declarations. */
import type { FastifyReply, FastifyRequest, RouteOptions } from 'fastify';
import type { HttpApp } from '../../platform/http/app.ts';
import { PROBES } from '../../platform/http/connections.ts';
import { readIdempotencyKey } from '../../platform/http/idempotency-key.ts';
import type { Authentication } from './auth.ts';
import type { RateLimits } from './rate-limits.ts';

/** `anyone` is any tenant or operator. A `custom` route checks a credential of its own. */
export type Access = 'public' | 'custom' | 'tenant' | 'operator' | 'anyone';

export interface RoutePolicy {
  /** Who may call the route. Every route must declare it. */
  readonly access: Access;
  /**
   * How requests count against the rate limit.
   *
   * - `client`: the token check counts by client, or by address if the token is invalid. The default with a token.
   * - `address`: by address, before any token check, which then counts too. The default without a token.
   * - `custom`: the route counts the requests that it rejects.
   */
  readonly limitBy: 'client' | 'address' | 'custom' | 'none';
  /** Whether it changes something, so that a read-only token gets 403. The default is true except for GET. */
  readonly writes: boolean;
  /**
   * Whether it reaches every tenant's data, so that a token with one tenant gets 403. The default is true unless the
   * path names an order. Any other route must read through `readOrder`, or keep to `reachOf`.
   */
  readonly spansTenants: boolean;
  /** Whether a request needs an `Idempotency-Key`. Default false. */
  readonly requiresKey: boolean;
  /** Whether to send `Cache-Control: no-store`. The default is true with a token. Problems always have it. */
  readonly noStore: boolean;
  /**
   * Whether paths with the route's first segment also work under the prefix of `PUBLIC_URL`. The default is true
   * except for probes, because a proxy may block those by path.
   */
  readonly acceptsPrefix: boolean;
}

declare module 'fastify' {
  // oxlint-disable-next-line typescript/no-empty-object-type -- declaration merging needs an interface
  interface FastifyContextConfig extends Partial<RoutePolicy> {}
}

/** A route's policy with its defaults. @throws TypeError for a declaration that cannot be enforced. */
export function policyOf(route: Pick<RouteOptions, 'method' | 'url' | 'config'>): RoutePolicy {
  const { method, url, config = {} } = route;
  const { access, requiresKey = false, acceptsPrefix = !PROBES.has(url) } = config;
  if (access === undefined) throw new TypeError(`The route ${url} must declare config.access.`);
  const hasToken = access !== 'public' && access !== 'custom';
  const { limitBy = hasToken ? 'client' : 'address', noStore = hasToken } = config;
  if (limitBy !== 'address' && (limitBy === 'client') !== hasToken) {
    throw new TypeError(
      `The route ${url} cannot have access "${access}" and limitBy "${limitBy}".`,
    );
  }
  const isRead = [method].flat().every((one) => one === 'GET' || one === 'HEAD');
  const { writes = !isRead, spansTenants = !url.startsWith('/orders/:orderId') } = config;
  return { access, limitBy, writes, spansTenants, requiresKey, noStore, acceptsPrefix };
}

/**
 * Enforces the policy of each route that is added after this call.
 *
 * The checks run before the body is read, in this order: the limit by address, the route's own `onRequest` hooks, the
 * token with the limit by client, and the idempotency key.
 *
 * @param prefixedSegments receives the first path segment of each route with `acceptsPrefix`.
 */
export function enforcePolicies(
  app: HttpApp,
  {
    authentication,
    limits,
  }: { readonly authentication: Authentication; readonly limits: RateLimits },
  prefixedSegments: Set<string>,
): void {
  const tokenChecks = {
    public: [],
    custom: [],
    tenant: [authentication.requireTenant],
    operator: [authentication.requireOperator],
    anyone: [authentication.requireAnyone],
  };
  app.addHook('onRoute', (route) => {
    const policy = policyOf(route);
    route.config = { ...route.config, ...policy };
    route.onRequest = [
      ...(policy.noStore ? [forbidCaching] : []),
      ...[route.onRequest ?? []].flat(),
      ...tokenChecks[policy.access],
      ...(policy.requiresKey ? [requireKey] : []),
    ];
    const [, segment] = route.url.split('/');
    if (policy.acceptsPrefix && segment) prefixedSegments.add(segment);
  });
  app.addHook('onRequest', (request, _reply, done) => {
    // A path without a route has no policy.
    const { limitBy = 'address' } = request.routeOptions.config;
    if (limitBy === 'address') limits.countUnknown(request);
    done();
  });
}

function forbidCaching(_request: FastifyRequest, reply: FastifyReply, done: () => void): void {
  void reply.header('cache-control', 'no-store');
  done();
}

function requireKey({ raw }: FastifyRequest, _reply: FastifyReply, done: () => void): void {
  readIdempotencyKey(raw);
  done();
}
