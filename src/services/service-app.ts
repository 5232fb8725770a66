import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { MAX_BODY_BYTES } from '../domain/limits.ts';
import { createHttpApp, unavailable } from '../platform/http/app.ts';
import type { HttpApp } from '../platform/http/app.ts';
import { createTokenCheck, unauthorized } from '../platform/http/bearer-token.ts';
import { PROBES } from '../platform/http/connections.ts';
import { isFromOutside, namesPublicHost } from '../platform/http/local-host.ts';
import { allowEmptyBody } from '../platform/http/no-body.ts';
import { addProblemRoutes } from '../platform/http/problem-routes.ts';
import { Problem } from '../platform/http/problem.ts';
import type { ProblemType } from '../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../platform/http/protocol-problems.ts';
import { addStartupRoute } from '../platform/http/startup-route.ts';
import { addMetricsRoute } from '../platform/metrics/route.ts';
import type { DatabaseName } from '../platform/postgres/migrate.ts';
import { checkDatabase, createStartupCheck } from '../platform/postgres/startup.ts';
import { COMPOSE_INVENTORY_TOKEN } from '../platform/tokens/tokens.ts';
import { remembered } from '../util/remembered.ts';
import { within } from '../util/within.ts';
import { createCallLog } from './call-log.ts';
import { createFaults, FaultList } from './faults.ts';
import type { Faults } from './faults.ts';
import { createKeyedCalls } from './keyed-call.ts';
import type { HandleKeyedCall } from './keyed-call.ts';
import { INJECTED_FAULT, SERVICE_PROBLEMS } from './problems.ts';
import { OrderQuery } from './schemas.ts';

export interface ServiceDeps {
  readonly logger: FastifyBaseLogger;
  readonly pool: pg.Pool;
  /** The bearer token that callers must send. Undefined if none is required. */
  readonly token: string | undefined;
  /** The bearer token for `/metrics`. Undefined if none is required. */
  readonly metricsToken?: string | undefined;
  /** Whether the fault endpoints are enabled. */
  readonly faults: boolean;
  /** The payment service's address for a browser. Default: the Host at which it is called. */
  readonly publicUrl?: string | undefined;
  /** Tells the API that an order's pending payment has settled. It never rejects. */
  readonly notify?: (orderId: string) => Promise<void>;
  /** Must succeed once before the service is ready or takes a call. It is repeated, because the database may be down. */
  readonly prepare?: () => Promise<void>;
}

/** What differs between the services, apart from their routes. */
export interface ServiceTraits {
  readonly database: DatabaseName;
  readonly problems: Readonly<Record<string, ProblemType>>;
  /** Routes for a customer's browser. They need no bearer token, so their URLs must be unguessable. */
  readonly browserRoutes?: readonly string[];
}

/**
 * Builds the parts that both services share: authentication, probes, call log and faults. The caller starts listening.
 */
export function createServiceApp(
  deps: ServiceDeps,
  { database, problems, browserRoutes = [] }: ServiceTraits,
  addRoutes: (app: HttpApp, handleKeyedCall: HandleKeyedCall) => void,
): HttpApp {
  const callLog = createCallLog();
  const faults = deps.faults ? createFaults() : undefined;
  const prepared = remembered(async () => deps.prepare?.(), { resultMs: Infinity, errorMs: 0 });
  const addAllRoutes = (app: HttpApp): void => {
    rejectBrowsers(app, deps.faults && deps.token === undefined, browserRoutes);
    if (deps.token !== undefined) requireToken(app, deps.token, browserRoutes);
    addProbes(app, deps, database, prepared);
    addMetricsRoute(app, { token: deps.metricsToken });
    const types = [PROTOCOL_PROBLEMS, SERVICE_PROBLEMS, problems].flatMap(
      Object.values<ProblemType>,
    );
    if (faults !== undefined) types.push(INJECTED_FAULT);
    addProblemRoutes(app, new Map(types.map((type) => [type.slug, type])));
    app.get('/calls', { schema: { querystring: OrderQuery } }, (request) =>
      callLog.list(request.query.orderId),
    );
    if (faults !== undefined) addFaultRoutes(app, faults);
    addRoutes(app, createKeyedCalls(app, callLog, faults));
    if (deps.prepare !== undefined) holdCallsUntil(app, prepared);
  };
  // A reservation's body can be larger than its order's.
  return createHttpApp(deps.logger, addAllRoutes, { maxBodyBytes: 2 * MAX_BODY_BYTES });
}

const NO_BROWSERS =
  'No page in a browser may call this service. Send the request without an Origin and, with FAULTS=on and no token ' +
  'set, to an address or a local name.';

/**
 * Rejects requests from browsers. Otherwise any website could call a service on its visitor's machine.
 *
 * @param isLocalOnly true with faults on and no token. Such a service has no public name, so a request to one comes
 * from a web page.
 */
function rejectBrowsers(
  app: HttpApp,
  isLocalOnly: boolean,
  browserRoutes: readonly string[],
): void {
  app.addHook('onRequest', (request, _reply, done) => {
    const isBrowser =
      request.headers.origin !== undefined || (isLocalOnly && namesPublicHost(request));
    const isAllowed = !isBrowser || browserRoutes.includes(request.routeOptions.url ?? '');
    done(
      isAllowed ? undefined : new Problem(PROTOCOL_PROBLEMS['forbidden'], { detail: NO_BROWSERS }),
    );
  });
}

/** Probes and readers of a problem's `type` link have no token. These routes reveal no data. */
const PUBLIC_ROUTES: ReadonlySet<string> = new Set([...PROBES, '/problems/:slug']);

const PUBLIC_TOKEN =
  'The default token is public, so it works only at local addresses, and not through a proxy. Set INVENTORY_TOKEN.';

/** Requires a bearer token on all other paths, including unknown ones. */
function requireToken(app: HttpApp, token: string, browserRoutes: readonly string[]): void {
  const open = new Set([...PUBLIC_ROUTES, ...browserRoutes]);
  const isAllowed = createTokenCheck(token);
  app.addHook('onRequest', (request, _reply, done) => {
    const isOpen = open.has(request.routeOptions.url ?? '');
    if (isOpen) done();
    else if (token === COMPOSE_INVENTORY_TOKEN && isFromOutside(request))
      done(unauthorized(PUBLIC_TOKEN));
    else done(isAllowed(request) ? undefined : unauthorized());
  });
}

function holdCallsUntil(app: HttpApp, prepared: () => Promise<void>): void {
  app.addHook('onListen', () => prepared().catch(() => undefined));
  app.addHook('preHandler', async ({ routeOptions: { url = '' } }) => {
    if (!PUBLIC_ROUTES.has(url) && url !== '/metrics') await prepared();
  });
}

/** `doctor` and the probes of Compose and the chart give up after 5 s, as does a new connection. */
const READY_TIMEOUT_MS = 4_000;

function addProbes(
  app: HttpApp,
  { pool, logger }: ServiceDeps,
  database: DatabaseName,
  prepared: () => Promise<void>,
): void {
  app.get('/healthz', () => ({ status: 'ok' }));
  addStartupRoute(app, createStartupCheck(pool, database, logger));
  app.get('/readyz', async () => {
    try {
      await within(READY_TIMEOUT_MS, checkDatabase(pool, database).then(prepared));
    } catch (error) {
      throw unavailable('store-unavailable', error);
    }
    return { status: 'ok' };
  });
}

/** Any caller can break the service through these routes, so they exist only with `FAULTS=on`. */
function addFaultRoutes(app: HttpApp, faults: Faults): void {
  app.get('/faults', () => faults.list());
  app.put('/faults', { schema: { body: FaultList } }, (request) => {
    faults.replace(request.body);
    return faults.list();
  });
  const noBody = { onRequest: allowEmptyBody };
  app.delete('/faults', noBody, () => {
    faults.replace([]);
    return faults.list();
  });
  app.post(
    '/faults/release',
    { ...noBody, schema: { querystring: OrderQuery } },
    async ({ query }) => ({ released: await faults.release(query.orderId) }),
  );
  // Must run before the server waits for its open requests, because held calls would never end.
  app.addHook('preClose', (done) => {
    faults.close();
    done();
  });
}
