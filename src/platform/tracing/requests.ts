import type { FastifyRequest } from 'fastify';
import type { HttpApp } from '../http/app-type.js';
import { PROBES } from '../http/connections.js';
import { currentTracing } from './tracing.js';
import type { RequestSpan } from './tracing.js';

/** Gives each request a span, from its head to the end of its answer, where this process is traced. Not probes. */
export function traceRequests(app: HttpApp): void {
  const tracing = currentTracing();
  if (tracing === undefined) return;
  const spans = new WeakMap<FastifyRequest, RequestSpan>();

  app.addHook('onRequest', (request, { raw }, done) => {
    // The route, not the address: that is the client's text.
    const route = request.routeOptions.url ?? 'none';
    if (PROBES.has(route)) {
      done();
      return;
    }
    const facts = { 'http.request.method': request.method, 'http.route': route };
    const name = `${request.method} ${route}`;
    const span = tracing.startRequest(name, facts, request.headers['traceparent']);
    spans.set(request, span);
    raw.once('close', () => span.end(raw.writableFinished ? raw.statusCode : undefined));
    span.run(done);
  });
  // Once more: what follows the body of a request begins at an event of its socket, outside of the span.
  app.addHook('preValidation', (request, _reply, done) => {
    const span = spans.get(request);
    if (span === undefined) done();
    else span.run(done);
  });
}
