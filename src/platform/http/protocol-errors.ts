import { randomUUID } from 'node:crypto';
import { STATUS_CODES } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { ConnectionError } from 'fastify';
import { Problem, PROBLEM_CONTENT_TYPE, problemBody } from './problem.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';
import { headProblemOf } from './well-formed.ts';

/**
 * The time for a client to read the error. Closing at once with unread input would reset the connection, and the client
 * could lose the response.
 */
const LINGER_MS = 2_000;

/** The time for earlier responses to finish before a CONNECT request is rejected. */
const TUNNEL_MS = 10_000;

/** The most pipelined requests per connection. Browsers do not pipeline, and each new request scans all open ones. */
const MAX_PIPELINED = 100;

/** Errors of Node's HTTP parser that have their own problem type. All others are malformed requests. */
const PARSER_PROBLEMS: Readonly<Record<string, Problem>> = {
  HPE_HEADER_OVERFLOW: new Problem(PROTOCOL_PROBLEMS['header-too-large']),
  HPE_CHUNK_EXTENSIONS_OVERFLOW: new Problem(PROTOCOL_PROBLEMS['body-too-large']),
  ERR_HTTP_REQUEST_TIMEOUT: new Problem(PROTOCOL_PROBLEMS['request-timeout']),
};

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

/**
 * Writes a problem document to the raw socket if Node's parser rejects a request.
 *
 * Each request gets one response, in request order. A client matches responses by position, so a misplaced 400 would
 * look like the rejection of an order that was accepted.
 */
export function createProtocolErrors() {
  const exchanges = new WeakMap<Duplex, Exchange[]>();
  const ending = new WeakSet<Duplex>();
  /** The connections that have received their last request, and the requests that came after it. */
  const ended = new WeakSet<Duplex>();
  const afterLast = new WeakSet<IncomingMessage>();

  return {
    /** Takes over the server events that Node would handle itself or ignore. */
    attach(server: Server): void {
      // By default Node silently drops headers after the first 2,000, which could hide a second idempotency key. The 16
      // KiB limit still applies.
      server.maxHeadersCount = 0;
      // A client may close its side after the request, and still read the response.
      Object.assign(server, { httpAllowHalfOpen: true });
      server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
        const { socket } = request;
        if (socket.destroyed) return void afterLast.add(request);
        const open = (exchanges.get(socket) ?? []).filter((exchange) => !isOver(exchange));
        if (!exchanges.has(socket))
          socket.once('close', () => closeQueued(exchanges.get(socket) ?? []));
        exchanges.set(socket, [...open, { request, response }]);
        const isTooMany = open.length >= MAX_PIPELINED;
        if (isTooMany) socket.destroy();
        if (ended.has(socket) || isTooMany) afterLast.add(request);
        else if (
          !response.shouldKeepAlive ||
          // The server never switches protocols, and Node drops the data that follows such a request.
          request.headers.upgrade !== undefined ||
          headProblemOf(request) !== undefined
        ) {
          response.shouldKeepAlive = false;
          ended.add(socket);
        }
      });
      // Node would send its own 417. As an ordinary request, it gets `malformed-request`.
      server.on('checkExpectation', (request, response) => {
        server.emit('request', request, response);
      });
      server.on('connect', (_request, socket) => {
        // Node no longer handles this socket's errors, so a reset would crash the process.
        socket.on('error', () => socket.destroy());
        // Node no longer forwards its `drain` events either, so a response in flight may never finish.
        setTimeout(() => socket.destroy(), TUNNEL_MS).unref();
        const allow = { headers: { allow: '' } };
        void end(socket, new Problem(PROTOCOL_PROBLEMS['method-not-allowed'], allow));
      });
    },

    /**
     * A request after the connection's last one must not be processed (RFC 9112, 9.6). Node still reads it, and its
     * response would be lost.
     */
    isAfterLastRequest: (request: IncomingMessage): boolean => afterLast.has(request),

    respond(error: ConnectionError, socket: Socket): void {
      if (error.code === 'ECONNRESET') socket.destroy();
      else void end(socket, PARSER_PROBLEMS[error.code] ?? malformed);
    },
  };

  /** Waits for the earlier responses, then sends this problem and closes the connection. */
  async function end(socket: Duplex, problem: Problem): Promise<void> {
    if (ending.has(socket)) return;
    ending.add(socket);
    const open = (exchanges.get(socket) ?? []).filter((exchange) => !isOver(exchange));
    const broken = open.find(({ request }) => !request.complete);
    const earlier = open.filter((exchange) => exchange !== broken);
    await Promise.allSettled(earlier.map(({ response }) => finished(response)));
    // A request that was rejected before it fully arrived already has its response.
    const hasResponse = broken?.response.headersSent === true;
    if (socket.writable) socket.end(hasResponse ? '' : document(problem));
    setTimeout(() => socket.destroy(), LINGER_MS).unref();
  }
}

/** Closes the pipelined responses that are still queued. Node does not, so their resources would leak. */
function closeQueued(open: readonly Exchange[]): void {
  for (const { response } of open) {
    if (response.writableFinished || response.socket !== null) continue;
    response.destroy();
    response.emit('close');
  }
}

const malformed = new Problem(PROTOCOL_PROBLEMS['malformed-request']);

const isOver = ({ request, response }: Exchange): boolean =>
  request.complete && response.writableFinished;

function document(problem: Problem): string {
  const { status } = problem.type;
  const requestId = randomUUID();
  const body = problemBody(problem, requestId);
  const headers = {
    'content-type': PROBLEM_CONTENT_TYPE,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    'x-request-id': requestId,
    connection: 'close',
    ...problem.headers,
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
  return [`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`, ...lines, '', body].join('\r\n');
}
