import type { FastifyRequest } from 'fastify';
import { isOrderId } from '../../domain/order-id.js';
import type { HttpApp } from '../../platform/http/app.js';
import { PROBES } from '../../platform/http/connections.js';
import { readIdempotencyKey } from '../../platform/http/idempotency-key.js';
import { digestOf } from '../../saga/client/index.js';
import type { Authentication } from './auth.js';
import { isCardNumber } from './card-data.js';

/**
 * Logs a line a request: who, what, under which key, and what came of it. Of what the client sent it has
 * order ids and the digest of the key, as the claims have it; never the key, a token, a query or a body.
 */
export function logRequests(app: HttpApp, authentication: Authentication): void {
  const factsOf = (request: FastifyRequest) => ({
    method: request.method,
    // The route, not the address: that is the client's text.
    route: request.routeOptions.url,
    ...authentication.bearerOf(request),
    ...keyOf(request),
    ...orderOf(request),
  });
  app.addHook('onResponse', (request, reply, done) => {
    const durationMs = Math.round(reply.elapsedTime);
    const line = { ...factsOf(request), status: reply.statusCode, durationMs };
    if (PROBES.has(request.routeOptions.url ?? '')) request.log.debug(line, 'request');
    else request.log.info(line, 'request');
    done();
  });
  // Not by Fastify's onRequestAbort, which does not come where the body was read (5.12).
  app.addHook('onRequest', (request, { raw }, done) => {
    raw.once('close', () => {
      if (!raw.writableFinished)
        request.log.info(factsOf(request), 'the client went away before the end of its answer');
    });
    done();
  });
}

function keyOf({ raw }: FastifyRequest) {
  try {
    const key = readIdempotencyKey(raw);
    // There are so few card numbers that one is found from its digest, by trying them all.
    return isCardNumber(key) ? {} : { keyDigest: digestOf(key) };
  } catch {
    // None, or not acceptable: the status says so.
    return {};
  }
}

function orderOf({ params }: FastifyRequest) {
  const { orderId } = (params ?? {}) as { readonly orderId?: unknown };
  return typeof orderId === 'string' && isOrderId(orderId) ? { orderId } : {};
}
