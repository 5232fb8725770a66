import { randomUUID } from 'node:crypto';
import { METHODS } from 'node:http';
import type { TypeBoxTypeProvider } from '@fastify/type-provider-typebox';
import fastify, { LogController } from 'fastify';
import type {
  FastifyBaseLogger,
  FastifyError,
  FastifyInstance,
  FastifyRequest,
  RouteOptions,
} from 'fastify';
import { MAX_BODY_BYTES, ORDER_LIMITS } from '../../domain/limits.ts';
import { Overloaded } from '../../saga/postgres/index.ts';
import type { HttpApp } from './app-type.ts';
import { measureRequests } from '../metrics/http.ts';
import { isDatabaseUnavailable, isNotMigrated } from '../postgres/pool.ts';
import { traceRequests } from '../tracing/requests.ts';
import {
  endConnectionsWhenClosing,
  limitConnections,
  MAX_CONNECTIONS,
  trackConnections,
} from './connections.ts';
import { acceptStrictJson } from './json-body.ts';
import { Problem, sendProblem } from './problem.ts';
import type { ProblemType } from './problem.ts';
import { createProtocolErrors } from './protocol-errors.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';
import { validationDetail } from './validation-detail.ts';
import { headProblemOf } from './well-formed.ts';

/**
 * The largest body arrives in this time on a slow link. Without a timeout, a slow client could hold a socket forever.
 */
const REQUEST_TIMEOUT_MS = 10_000;
/**
 * A load balancer must close an idle connection first, or a request that crosses the close gets no response. Google's
 * keeps one for 600 s, which cannot be changed.
 */
const KEEP_ALIVE_TIMEOUT_MS = 620_000;

/** TCP probes keep an idle connection known to a network balancer or NAT. Azure's forgets one after 240 s. */
const FIRST_PROBE_MS = 60_000;

/** Every response begins sooner than this, so a connection that stays silent has a client that is not reading. */
const SILENCE_TIMEOUT_MS = 90_000;

/** The longest path parameter, counted as it is encoded: a SKU whose characters each take four `%XX`. */
const MAX_PARAM_LENGTH = ORDER_LIMITS.skuLength * 12;

/** The `Retry-After` while a dependency is down. It is short, because many faults pass in a second. */
export const RETRY_AFTER_SECONDS = 1;

export type { HttpApp };

export interface HttpAppOptions {
  /** The addresses and subnets of the proxies whose `X-Forwarded-For` is trusted. */
  readonly trustProxy?: readonly string[];
  readonly maxConnections?: number;
  readonly maxBodyBytes?: number;
  /** Changes a request's URL before routing. */
  readonly cleanUrl?: (url: string) => string;
}

/**
 * Builds a Fastify server that returns every error as a problem document, including protocol errors. It never coerces,
 * drops or rounds a value in a body. It does not listen.
 *
 * @param addRoutes adds every route, plugin and hook. Each path then returns 405 for its other methods.
 */
export function createHttpApp(
  logger: FastifyBaseLogger,
  addRoutes: (app: HttpApp) => void,
  options: HttpAppOptions = {},
): HttpApp {
  const { trustProxy = [], maxConnections = MAX_CONNECTIONS, cleanUrl } = options;
  const protocolErrors = createProtocolErrors();
  const app: HttpApp = fastify({
    loggerInstance: logger,
    logController: new LogController({ disableRequestLogging: true }),
    bodyLimit: options.maxBodyBytes ?? MAX_BODY_BYTES,
    rewriteUrl: ({ url = '' }) => cleanUrl?.(url) ?? url,
    requestTimeout: REQUEST_TIMEOUT_MS,
    // Off without a trusted proxy, because a client could forge X-Forwarded-For and use another address's rate limit.
    trustProxy: trustProxy.length > 0 && [...trustProxy],
    keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS,
    connectionTimeout: SILENCE_TIMEOUT_MS,
    routerOptions: { maxParamLength: MAX_PARAM_LENGTH },
    http: {
      headersTimeout: REQUEST_TIMEOUT_MS,
      connectionsCheckingInterval: 1_000,
      keepAlive: true,
      keepAliveInitialDelay: FIRST_PROBE_MS,
      // Node's own 400 has no body. The first hook checks the header instead.
      requireHostHeader: false,
    },
    // A closing server still handles the requests that arrive on open connections.
    return503OnClosing: false,
    forceCloseConnections: 'idle',
    genReqId: () => randomUUID(),
    ajv: {
      customOptions: {
        // The fingerprint needs the body as it was sent.
        coerceTypes: false,
        removeAdditional: false,
        useDefaults: false,
        // `validationDetail` needs the schema to say what would be valid.
        verbose: true,
      },
    },
    clientErrorHandler: (error, socket) => protocolErrors.respond(error, socket),
    frameworkErrors: (error, request, reply) => {
      // No hook runs for these, so the header is set here.
      void reply.header('x-request-id', request.id);
      void sendProblem(reply, headProblemOf(request.raw) ?? toProblem(error, request));
    },
  }).withTypeProvider<TypeBoxTypeProvider>();
  protocolErrors.attach(app.server);
  // With these, a path returns 405 also for the methods that only Node knows.
  for (const method of METHODS) {
    if (method !== 'CONNECT' && !app.supportedMethods.includes(method)) app.addHttpMethod(method);
  }
  acceptStrictJson(app);
  traceRequests(app);
  measureRequests(app);

  app.addHook('onRequest', async (request, reply) => {
    void reply.header('x-request-id', request.id);
    if (protocolErrors.isAfterLastRequest(request.raw)) return reply.hijack();
    const problem = headProblemOf(request.raw);
    if (problem !== undefined) throw problem;
  });
  app.addHook('preParsing', (request, _reply, _payload, done) => {
    // The 404 comes before the body is read, but after the rate limit and the common headers.
    done(request.is404 ? new Problem(PROTOCOL_PROBLEMS['not-found']) : null);
  });
  // Plugins call this handler if their route finds nothing.
  app.setNotFoundHandler(() => {
    throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  });
  const connections = trackConnections(app.server);
  limitConnections(app, connections, maxConnections, () => unavailable('overloaded'));
  endConnectionsWhenClosing(app, connections);
  app.setErrorHandler((error, request, reply) => {
    // Fastify closes the connection after a body error. Keep it open and discard the rest, as for other errors.
    void reply.removeHeader('connection');
    return sendProblem(reply, toProblem(error, request));
  });

  const routes = new Map<string, RouteOptions>();
  app.addHook('onRoute', (route) => {
    if (!routes.has(route.url)) routes.set(route.url, route);
  });
  addRoutes(app);
  // This plugin is registered last, so it loads after every route is known.
  void app.register((scope, _options, done) => {
    for (const [url, { config }] of [...routes]) rejectOtherMethods(scope, url, config);
    done();
  });
  return app;
}

/**
 * Adds the 405 responses of a path. It asks the router for the allowed methods, because `onRoute` misses some routes
 * of plugins.
 *
 * @param config the config of the path's first route, so that hooks which read it, such as a rate limit, treat a 405 alike.
 */
function rejectOtherMethods(
  app: FastifyInstance,
  url: string,
  config: RouteOptions['config'] = {},
): void {
  const allowed = app.supportedMethods.filter((method) => app.hasRoute({ url, method }));
  const others = app.supportedMethods.filter((method) => !allowed.includes(method));
  app.route({
    url,
    method: others,
    config,
    exposeHeadRoute: false,
    schema: { hide: true },
    // The 405 comes before the body is read.
    onRequest: (_request, _reply, done) => {
      done(
        new Problem(PROTOCOL_PROBLEMS['method-not-allowed'], {
          headers: { allow: allowed.join(', ') },
        }),
      );
    },
    handler: () => undefined,
  });
}

/** Fastify's own errors that have a problem type of their own; its other 4xx are malformed requests. */
const FASTIFY_PROBLEMS: Readonly<Record<string, ProblemType>> = {
  FST_ERR_VALIDATION: PROTOCOL_PROBLEMS['validation-failed'],
  FST_ERR_CTP_INVALID_MEDIA_TYPE: PROTOCOL_PROBLEMS['unsupported-media-type'],
  FST_ERR_CTP_EMPTY_JSON_BODY: PROTOCOL_PROBLEMS['malformed-json'],
  FST_ERR_NOT_FOUND: PROTOCOL_PROBLEMS['not-found'],
  FST_ERR_MAX_PARAM_LENGTH: PROTOCOL_PROBLEMS['not-found'],
};

/** Maps an error to its problem. An unexpected error is logged, and becomes a 500 without details. */
function toProblem(error: unknown, request: FastifyRequest): Problem {
  if (error instanceof Problem) {
    if (error.type.status >= 500) request.log.warn({ err: error }, 'returned a server error');
    return error;
  }
  const { code, statusCode, validation, validationContext } = error as FastifyError;
  if (error instanceof Overloaded) {
    request.log.warn({ err: error }, 'the server is overloaded');
    return unavailable('overloaded', error);
  }
  // The message of a request error may contain the URL, and so could look like a database error.
  if (statusCode === undefined && isDatabaseUnavailable(error)) {
    request.log.warn({ err: error }, 'the database is unreachable');
    return unavailable('store-unavailable', error);
  }
  if (isNotMigrated(error)) {
    request.log.error({ err: error }, 'the database is not migrated: run "npx order-saga migrate"');
    return unavailable('store-unavailable', error);
  }
  if (validation !== undefined) {
    // The route needs a body, and the request has neither a body nor a media type.
    const isUntyped = request.body === undefined && request.headers['content-type'] === undefined;
    if (validationContext === 'body' && isUntyped)
      return new Problem(PROTOCOL_PROBLEMS['unsupported-media-type']);
    // Ajv stops at the first error, so there is only one.
    const detail = validation.map((error) => validationDetail(error, validationContext)).join();
    return new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail });
  }
  if (code === 'FST_ERR_CTP_BODY_TOO_LARGE') {
    const detail = `Send at most ${request.routeOptions.bodyLimit / 1_024} KiB.`;
    return new Problem(PROTOCOL_PROBLEMS['body-too-large'], { detail });
  }
  const type = FASTIFY_PROBLEMS[code];
  if (type !== undefined) return new Problem(type, { cause: error });
  if (statusCode !== undefined && statusCode >= 400 && statusCode < 500) {
    // The message is not logged, because it may contain the URL.
    request.log.info({ code }, 'malformed request');
    return new Problem(PROTOCOL_PROBLEMS['malformed-request'], { cause: error });
  }
  request.log.error({ err: error }, 'unexpected error');
  return new Problem(PROTOCOL_PROBLEMS['internal-error'], { cause: error });
}

/** A 503 with `Retry-After`. */
export function unavailable(
  slug: 'store-unavailable' | 'overloaded' | 'not-ready',
  cause?: unknown,
  fields: Readonly<Record<string, unknown>> = {},
): Problem {
  const headers = { 'retry-after': String(RETRY_AFTER_SECONDS) };
  return new Problem(PROTOCOL_PROBLEMS[slug], { headers, cause, fields });
}
