import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import type { HttpApp } from './app-type.ts';
import type { Problem } from './problem.ts';

/** This many connections take about 200 MB if each has sent a request. */
export const MAX_CONNECTIONS = 10_000;

/** How many connections above the limit get a 503. Node closes any further ones without a response. */
const OVERFLOW_CONNECTIONS = 1_000;

/** During shutdown, the time for a request to finish arriving, and for an idle connection to close. */
const UNSENT_MS = 2_000;

/** During shutdown, the time for slow clients to read their responses. The rest of the shutdown must still fit. */
const UNREAD_MS = 10_000;

/** Probes come at a fixed rate. They must work under overload too, or an orchestrator would kill the process. */
export const PROBES: ReadonlySet<string> = new Set([
  '/healthz',
  '/startupz',
  '/readyz',
  '/metrics',
]);

export interface Connections {
  /** The open connections, each with its current request. */
  readonly requests: ReadonlyMap<Socket, IncomingMessage | undefined>;
  /** The connections that are kept alive after a response, the longest idle first. */
  readonly idle: ReadonlySet<Socket>;
}

export function trackConnections(server: Server): Connections {
  const requests = new Map<Socket, IncomingMessage | undefined>();
  const idle = new Set<Socket>();
  server.on('connection', (socket) => {
    requests.set(socket, undefined);
    socket.once('close', () => {
      requests.delete(socket);
      idle.delete(socket);
    });
  });
  server.on('request', (request, response) => {
    const { socket } = request;
    requests.set(socket, request);
    idle.delete(socket);
    response.once('close', () => {
      // A pipelined request may already have replaced this one.
      if (requests.get(socket) !== request) return;
      requests.set(socket, undefined);
      idle.add(socket);
    });
  });
  return { requests, idle };
}

/**
 * Limits the open connections. At the limit, a new connection replaces the one that has been idle for longest. If none
 * is idle, it serves only probes, and closes after its first response.
 *
 * A connection that asks for a protocol upgrade closes after its response too.
 */
export function limitConnections(
  app: HttpApp,
  { idle }: Connections,
  max: number,
  overloaded: () => Problem,
): void {
  const tooMany = new WeakSet<Socket>();
  const admitted = new Set<Socket>();
  app.server.maxConnections = max + OVERFLOW_CONNECTIONS;
  app.server.on('connection', (socket) => {
    for (const oldest of idle) {
      if (admitted.size < max) break;
      if (admitted.delete(oldest)) oldest.destroy();
    }
    if (admitted.size < max) admitted.add(socket);
    else tooMany.add(socket);
    socket.once('close', () => admitted.delete(socket));
  });
  app.addHook('onRequest', ({ raw, routeOptions }, _reply, done) => {
    const isProbe = PROBES.has(routeOptions.url ?? '');
    done(tooMany.has(raw.socket) && !isProbe ? overloaded() : undefined);
  });
  app.addHook('onSend', ({ raw }, reply, payload, done) => {
    // A client that asks for an upgrade may already be sending the other protocol.
    const isLast = tooMany.has(raw.socket) || raw.headers.upgrade !== undefined;
    if (isLast) void reply.header('connection', 'close');
    done(null, payload);
  });
}

/**
 * During shutdown, closes each connection after its current response.
 *
 * Node and Fastify close only the connections that are idle when the shutdown begins. They keep a busy one for the
 * whole keep-alive time, and wait forever for one that never completes its request.
 */
export function endConnectionsWhenClosing(app: HttpApp, { requests }: Connections): void {
  let closing = false;
  app.addHook('preClose', (done) => {
    closing = true;
    let before = new Map(requests);
    // This repeats, because a response that began before the shutdown has no `Connection: close`.
    const cutting = setInterval(() => {
      for (const [socket, request] of requests) {
        const isStuck = request?.complete === false && before.get(socket) === request;
        if (request === undefined || isStuck) socket.destroy();
      }
      before = new Map(requests);
    }, UNSENT_MS).unref();
    app.server.once('close', () => clearInterval(cutting));
    setTimeout(() => app.server.closeAllConnections(), UNREAD_MS).unref();
    done();
  });
  app.addHook('onSend', (_request, reply, payload, done) => {
    if (closing) void reply.header('connection', 'close');
    done(null, payload);
  });
}
