import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { HttpApp } from './app-type.js';
import type { Problem } from './problem.js';

/** 10,000 open connections, some 200 MB where all have sent a request. One more than these is told to come back. */
export const MAX_CONNECTIONS = 10_000;

/** 1,000 connections that are answered though they are too many; beyond them Node hangs up without a word. */
const ANSWERED_CONNECTIONS = 1_000;

/** 2 s for the rest of a request that is on its way when a close begins, and for an idle connection after its last. */
const UNSENT_MS = 2_000;

/** 10 s for answers whose readers are slow; what the process does behind them must still be closed in time. */
const UNREAD_MS = 10_000;

/** They come at a fixed rate, and must be answered when all else is refused: an orchestrator would end us else. */
export const PROBES: ReadonlySet<string> = new Set(['/healthz', '/readyz', '/metrics']);

/** Lets so many connections be open; one too many is refused and closed, but for probes. Closes those that upgrade. */
export function limitConnections(app: HttpApp, max: number, refusal: () => Problem): void {
  const tooMany = new WeakSet<Socket>();
  let open = 0;
  app.server.maxConnections = max + ANSWERED_CONNECTIONS;
  app.server.on('connection', (socket) => {
    open += 1;
    socket.once('close', () => (open -= 1));
    if (open > max) tooMany.add(socket);
  });
  app.addHook('onRequest', ({ raw, routeOptions }, _reply, done) => {
    const isProbe = PROBES.has(routeOptions.url ?? '');
    done(tooMany.has(raw.socket) && !isProbe ? refusal() : undefined);
  });
  app.addHook('onSend', ({ raw }, reply, payload, done) => {
    // Whoever asks for another protocol may already speak it.
    const isLast = tooMany.has(raw.socket) || raw.headers.upgrade !== undefined;
    if (isLast) void reply.header('connection', 'close');
    done(null, payload);
  });
}

/**
 * Lets the last answer on each connection be the last. Node and Fastify close connections that are idle
 * when a close begins, but keep one that was busy then for the whole keep-alive time, and wait without end for one
 * that never sends a whole request.
 */
export function endConnectionsWhenClosing(app: HttpApp): void {
  /** Open connections, with the request that each is at. */
  const requests = new Map<Socket, IncomingMessage | undefined>();
  let closing = false;
  app.server.on('connection', (socket) => {
    requests.set(socket, undefined);
    socket.once('close', () => requests.delete(socket));
  });
  app.server.on('request', (request, response) => {
    const { socket } = request;
    requests.set(socket, request);
    response.once('close', () => {
      // Not where the next one has come on the heels of this.
      if (requests.get(socket) === request) requests.set(socket, undefined);
    });
  });
  app.addHook('preClose', (done) => {
    closing = true;
    let before = new Map(requests);
    // Again and again: an answer that began before the close has not told its client that it is the last.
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
