import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { MAX_BODY_BYTES } from '../domain/limits.js';
import { createHttpApp, unavailable } from '../platform/http/app.js';
import type { HttpApp } from '../platform/http/app.js';
import { createTokenCheck, unauthorized } from '../platform/http/bearer-token.js';
import { PROBES } from '../platform/http/connections.js';
import { isFromOutside } from '../platform/http/local-host.js';
import { allowEmptyBody } from '../platform/http/no-body.js';
import { addProblemRoutes } from '../platform/http/problem-routes.js';
import { Problem } from '../platform/http/problem.js';
import type { ProblemType } from '../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../platform/http/protocol-problems.js';
import { addMetricsRoute } from '../platform/metrics/route.js';
import { createCallLog } from './call-log.js';
import { createFaults, FaultList } from './faults.js';
import type { Faults } from './faults.js';
import { createKeyedCalls } from './keyed-call.js';
import type { AnswerKeyedCall } from './keyed-call.js';
import { INJECTED_FAULT, SERVICE_PROBLEMS } from './problems.js';
import { OrderQuery } from './schemas.js';

export interface ServiceDeps {
  readonly logger: FastifyBaseLogger;
  readonly pool: pg.Pool;
  /** Demanded as a bearer token; undefined where none is needed. */
  readonly token: string | undefined;
  /** Demanded of those who read the metrics; undefined where everybody may. */
  readonly metricsToken?: string | undefined;
  /** Whether the fault endpoints are open. */
  readonly faults: boolean;
  /** The payment service's address for a browser. Default: the Host at which it is called. */
  readonly publicUrl?: string | undefined;
  /** Tells the API that an order's pending payment has settled. It never rejects. */
  readonly notify?: (orderId: string) => Promise<void>;
}

/** What is of one service alone, but for its routes. */
export interface ServiceTraits {
  /** A statement that fails where the database is away, not migrated, or takes no writes. */
  readonly probe: string;
  readonly problems: Readonly<Record<string, ProblemType>>;
  /** Routes for a customer's browser. They need no bearer token, so their URLs must be unguessable. */
  readonly browserRoutes?: readonly string[];
}

/** Builds what the two services have in common: token, probes, call log and faults. It does not listen. */
export function createServiceApp(
  deps: ServiceDeps,
  { probe, problems, browserRoutes = [] }: ServiceTraits,
  addRoutes: (app: HttpApp, answerKeyedCall: AnswerKeyedCall) => void,
): HttpApp {
  const callLog = createCallLog();
  const faults = deps.faults ? createFaults() : undefined;
  const addAllRoutes = (app: HttpApp): void => {
    refusePages(app, deps.faults && deps.token === undefined, browserRoutes);
    if (deps.token !== undefined) demandToken(app, deps.token, browserRoutes);
    addProbes(app, deps.pool, probe);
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
  };
  // A reservation can be longer than the order that it is made of.
  return createHttpApp(deps.logger, addAllRoutes, { maxBodyBytes: 2 * MAX_BODY_BYTES });
}

const NO_PAGES =
  'No page in a browser may call this service. Send the request without an Origin and, with FAULTS=on and no token ' +
  'set, to an address or a local name.';

/**
 * Workers call us, and no page in a browser: one from anywhere could, on the machine of who opens it.
 *
 * @param isForTrials only a service in earnest, or with a token, has a public name: what comes by one is a page.
 */
function refusePages(app: HttpApp, isForTrials: boolean, browserRoutes: readonly string[]): void {
  app.addHook('onRequest', (request, _reply, done) => {
    const isPage = request.headers.origin !== undefined || (isForTrials && isFromOutside(request));
    const isAllowed = !isPage || browserRoutes.includes(request.routeOptions.url ?? '');
    done(isAllowed ? undefined : new Problem(PROTOCOL_PROBLEMS['forbidden'], { detail: NO_PAGES }));
  });
}

/** A probe has no token, nor has who follows the `type` of a refusal; neither learns anything from these. */
const OPEN: ReadonlySet<string> = new Set([...PROBES, '/problems/:slug']);

/** Demands a bearer token on every address but those, unknown addresses included. */
function demandToken(app: HttpApp, token: string, browserRoutes: readonly string[]): void {
  const open = new Set([...OPEN, ...browserRoutes]);
  const isAllowed = createTokenCheck(token);
  app.addHook('onRequest', (request, _reply, done) => {
    const isOpen = open.has(request.routeOptions.url ?? '');
    done(isOpen || isAllowed(request) ? undefined : unauthorized());
  });
}

function addProbes(app: HttpApp, pool: pg.Pool, probe: string): void {
  app.get('/healthz', () => ({ status: 'ok' }));
  app.get('/readyz', async () => {
    try {
      await pool.query(probe);
    } catch (error) {
      throw unavailable('store-unavailable', error);
    }
    return { status: 'ok' };
  });
}

/** Anybody who can call the service can break it here: hence only where the configuration says so. */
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
  app.post('/faults/release', noBody, async () => ({ released: await faults.release() }));
  // Before the server waits for its open requests: those that are held would never end.
  app.addHook('preClose', (done) => {
    faults.close();
    done();
  });
}
