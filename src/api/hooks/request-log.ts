import type { FastifyRequest } from 'fastify';
import { isOrderId } from '../../domain/order-id.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { PROBES } from '../../platform/http/connections.ts';
import { readIdempotencyKey } from '../../platform/http/idempotency-key.ts';
import { digestOf } from '../../saga/internal/index.ts';
import type { Authentication } from './auth.ts';
import { isCardNumber } from './card-data.ts';

/**
 * Logs one entry per request, with its caller, route and status. Of the client's input it logs only the order ID and
 * the key's digest, which the idempotency record has too. It never logs the key, a token, a query or a body.
 */
export function logRequests(app: HttpApp, authentication: Authentication): void {
  const fieldsOf = (request: FastifyRequest) => ({
    method: request.method,
    // The route's pattern, because the URL may hold any text.
    route: request.routeOptions.url,
    ...authentication.bearerOf(request),
    ...keyOf(request),
    ...orderOf(request),
  });
  app.addHook('onResponse', (request, reply, done) => {
    const durationMs = Math.round(reply.elapsedTime);
    const line = { ...fieldsOf(request), status: reply.statusCode, durationMs };
    if (PROBES.has(request.routeOptions.url ?? '')) request.log.debug(line, 'request');
    else request.log.info(line, 'request');
    done();
  });
  // Fastify 5.12 does not run onRequestAbort once the body has been read.
  app.addHook('onRequest', (request, { raw }, done) => {
    raw.once('close', () => {
      if (!raw.writableFinished)
        request.log.info(
          fieldsOf(request),
          'the client disconnected before the response was complete',
        );
    });
    done();
  });
}

function keyOf({ raw }: FastifyRequest) {
  try {
    const key = readIdempotencyKey(raw);
    // A card number could be recovered from its digest by brute force.
    return isCardNumber(key) ? {} : { keyDigest: digestOf(key) };
  } catch {
    // The key is missing or invalid.
    return {};
  }
}

function orderOf({ params }: FastifyRequest) {
  const { orderId } = (params ?? {}) as { readonly orderId?: unknown };
  return typeof orderId === 'string' && isOrderId(orderId) ? { orderId } : {};
}
