import type { FastifyRequest } from 'fastify';
import type { HttpApp } from '../http/app-type.ts';
import { PROBES } from '../http/connections.ts';
import { currentTracing } from './tracing.ts';
import type { RequestSpan } from './tracing.ts';

/** If tracing is on, gives each request except probes a span, from its headers to the end of its response. */
export function traceRequests(app: HttpApp): void {
  const tracing = currentTracing();
  if (tracing === undefined) return;
  const spans = new WeakMap<FastifyRequest, RequestSpan>();

  app.addHook('onRequest', (request, { raw }, done) => {
    // Use the route pattern, because the URL contains a client's text.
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
  // Enter the span again. After the body is read, the request continues from a socket event outside the span.
  app.addHook('preValidation', (request, _reply, done) => {
    const span = spans.get(request);
    if (span === undefined) done();
    else span.run(done);
  });
}
