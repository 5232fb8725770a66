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
import { MAX_BODY_BYTES, ORDER_LIMITS } from '../../domain/limits.js';
import type { HttpApp } from './app-type.js';
import { measureRequests } from '../metrics/http.js';
import { Overloaded } from '../../saga/runtime/index.js';
import { isDatabaseUnavailable, isNotMigrated } from '../postgres/pool.js';
import { traceRequests } from '../tracing/requests.js';
import { endConnectionsWhenClosing, limitConnections, MAX_CONNECTIONS } from './connections.js';
import { acceptStrictJson } from './json-body.js';
import { Problem, sendProblem } from './problem.js';
import type { ProblemType } from './problem.js';
import { createProtocolErrors } from './protocol-errors.js';
import { PROTOCOL_PROBLEMS } from './protocol-problems.js';
import { validationDetail } from './validation-detail.js';
import { refusalOf } from './well-formed.js';

/**
 * 10 s for a whole request: our largest body fits a slow line; without it a dribbling client holds a socket
 * for ever.
 */
const REQUEST_TIMEOUT_MS = 10_000;
/**
 * 120 s for an idle connection: longer than a load balancer keeps one, so that it, not we, closes first. Some have one
 * limit for that and for an answer, which may take 75 s.
 */
const KEEP_ALIVE_TIMEOUT_MS = 120_000;

/** 90 s without a byte either way: longer than any answer takes to begin, so it is one that nobody reads. */
const SILENCE_TIMEOUT_MS = 90_000;

/** The longest path parameter, counted as it is encoded: a SKU whose characters each take four `%XX`. */
const MAX_PARAM_LENGTH = ORDER_LIMITS.skuLength * 12;

/** What a client does while something of ours is away: come back soon, as the fault may pass in a second. */
export const RETRY_AFTER_SECONDS = 1;

export type { HttpApp };

export interface HttpAppOptions {
  /** Addresses and subnets of proxies whose `X-Forwarded-For` is believed. */
  readonly trustProxy?: readonly string[];
  readonly maxConnections?: number;
  readonly maxBodyBytes?: number;
  /** Changes a request's URL before routing. */
  readonly cleanUrl?: (url: string) => string;
}

/**
 * Builds a Fastify server whose every error, also of the protocol, is a problem document, and whose bodies
 * are read as sent: nothing coerced, nothing dropped, nothing rounded. It does not listen.
 *
 * @param addRoutes adds every route, plugin and hook; afterwards each address refuses its other methods.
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
    // Off where none is named: anybody can send X-Forwarded-For, and be limited under another's address.
    trustProxy: trustProxy.length > 0 && [...trustProxy],
    keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS,
    connectionTimeout: SILENCE_TIMEOUT_MS,
    routerOptions: { maxParamLength: MAX_PARAM_LENGTH },
    http: {
      headersTimeout: REQUEST_TIMEOUT_MS,
      connectionsCheckingInterval: 1_000,
      // Node's own refusal has no body; ours is in the first hook.
      requireHostHeader: false,
    },
    // A closing server still answers what arrives on open connections: a refusal here would be a lost answer.
    return503OnClosing: false,
    forceCloseConnections: 'idle',
    genReqId: () => randomUUID(),
    ajv: {
      customOptions: {
        // A body stays as it was sent: it is fingerprinted.
        coerceTypes: false,
        removeAdditional: false,
        useDefaults: false,
        // A refusal says what would be right.
        verbose: true,
      },
    },
    clientErrorHandler: (error, socket) => protocolErrors.answer(error, socket),
    frameworkErrors: (error, request, reply) => {
      // No hook runs for these, so the header is set here.
      void reply.header('x-request-id', request.id);
      void sendProblem(reply, refusalOf(request.raw) ?? toProblem(error, request));
    },
  }).withTypeProvider<TypeBoxTypeProvider>();
  protocolErrors.attach(app.server);
  // Methods that Node knows and Fastify does not: an address that is there refuses them as it does others.
  for (const method of METHODS) {
    if (method !== 'CONNECT' && !app.supportedMethods.includes(method)) app.addHttpMethod(method);
  }
  acceptStrictJson(app);
  traceRequests(app);
  measureRequests(app);

  app.addHook('onRequest', async (request, reply) => {
    void reply.header('x-request-id', request.id);
    if (protocolErrors.isBehindTheLast(request.raw)) return reply.hijack();
    const refusal = refusalOf(request.raw);
    if (refusal !== undefined) throw refusal;
  });
  app.addHook('preParsing', (request, _reply, _payload, done) => {
    // Before a body is read: whatever it holds, there is nothing here. After limits and headers, which hold here too.
    done(request.is404 ? new Problem(PROTOCOL_PROBLEMS['not-found']) : null);
  });
  // For plugins, which may ask for it where a route of theirs finds nothing.
  app.setNotFoundHandler(() => {
    throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  });
  limitConnections(app, maxConnections, () => unavailable('overloaded'));
  endConnectionsWhenClosing(app);
  app.setErrorHandler((error, request, reply) => {
    // Fastify closes where it read a body in vain; what is left of it is dropped, as after any other refusal.
    void reply.removeHeader('connection');
    return sendProblem(reply, toProblem(error, request));
  });

  const routes = new Map<string, RouteOptions>();
  app.addHook('onRoute', (route) => {
    if (!routes.has(route.url)) routes.set(route.url, route);
  });
  addRoutes(app);
  // Registered last, hence loaded when every route is known.
  void app.register((scope, _options, done) => {
    for (const [url, { config }] of [...routes]) refuseOtherMethods(scope, url, config);
    done();
  });
  return app;
}

/**
 * Adds the 405 responses of a path. It asks the router for the allowed methods, because `onRoute` misses some routes
 * of plugins.
 *
 * @param config of the path's first route, so that hooks which read it, such as a rate limit, treat a 405 alike.
 */
function refuseOtherMethods(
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
    // Thrown before a body is read: whatever it holds, the method is wrong.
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

/** Sorts whatever a route threw into the problem it answers; what nobody expected is a bare 500 and logged. */
function toProblem(error: unknown, request: FastifyRequest): Problem {
  if (error instanceof Problem) {
    if (error.type.status >= 500)
      request.log.warn({ err: error }, 'answered with a server problem');
    return error;
  }
  const { code, statusCode, validation, validationContext } = error as FastifyError;
  if (error instanceof Overloaded) {
    request.log.warn({ err: error }, 'there is too much to do');
    return unavailable('overloaded', error);
  }
  // An error of a request may have its address, and so any text.
  if (statusCode === undefined && isDatabaseUnavailable(error)) {
    request.log.warn({ err: error }, 'the database can not be reached');
    return unavailable('store-unavailable', error);
  }
  if (isNotMigrated(error)) {
    request.log.error({ err: error }, 'the database is not migrated: run "npx order-saga migrate"');
    return unavailable('store-unavailable', error);
  }
  if (validation !== undefined) {
    // Neither a body nor a type, where a body is needed: Fastify has parsed nothing.
    const isUntyped = request.body === undefined && request.headers['content-type'] === undefined;
    if (validationContext === 'body' && isUntyped)
      return new Problem(PROTOCOL_PROBLEMS['unsupported-media-type']);
    // One is all that there is: the first ends the check.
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
    // Without its message, which may repeat the address with all that is in it.
    request.log.info({ code }, 'malformed request');
    return new Problem(PROTOCOL_PROBLEMS['malformed-request'], { cause: error });
  }
  request.log.error({ err: error }, 'unexpected error');
  return new Problem(PROTOCOL_PROBLEMS['internal-error'], { cause: error });
}

/** A 503 that says when to come back. */
export function unavailable(
  slug: 'store-unavailable' | 'overloaded' | 'not-ready',
  cause?: unknown,
  members: Readonly<Record<string, unknown>> = {},
): Problem {
  const headers = { 'retry-after': String(RETRY_AFTER_SECONDS) };
  return new Problem(PROTOCOL_PROBLEMS[slug], { headers, cause, members });
}
