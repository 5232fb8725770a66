import { Agent, request } from 'node:http';
import type { IncomingMessage } from 'node:http';

export interface Wire {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** The result of a request: a response (`ok`), not delivered (`fail`), or unknown (`info`). */
export type Sent =
  | { readonly kind: 'ok'; readonly wire: Wire }
  | { readonly kind: 'fail' | 'info'; readonly why: string };

export interface Sending {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The client disconnects after this time. */
  readonly leaveAfterMs?: number;
}

/** Longer than any response takes. It ends requests to a paused process. */
const TIMEOUT_MS = 20_000;

const agent = new Agent({ keepAlive: true, maxSockets: 64 });

/** Sends one request and returns its result. Never throws. */
export function send(url: string, sending: Sending = {}): Promise<Sent> {
  const { method = 'GET', headers = {}, body, leaveAfterMs } = sending;
  return new Promise((resolve) => {
    let hasResponse = false;
    const outgoing = request(url, {
      method,
      headers: body === undefined ? headers : { 'content-type': 'application/json', ...headers },
      // A request that is cut on purpose must not share its connection.
      ...(leaveAfterMs === undefined ? { agent } : { agent: false }),
      timeout: TIMEOUT_MS,
    });
    const leaving =
      leaveAfterMs === undefined
        ? undefined
        : setTimeout(() => outgoing.destroy(new Error('the client disconnected')), leaveAfterMs);
    outgoing.on('timeout', () => outgoing.destroy(new Error(`no response in ${TIMEOUT_MS} ms`)));
    outgoing.on('error', (error: NodeJS.ErrnoException) => {
      clearTimeout(leaving);
      const refused = error.code === 'ECONNREFUSED' && !hasResponse;
      resolve({ kind: refused ? 'fail' : 'info', why: error.code ?? error.message });
    });
    outgoing.on('response', (response) => {
      hasResponse = true;
      void read(response).then((sent) => {
        clearTimeout(leaving);
        resolve(sent);
      });
    });
    outgoing.end(body);
  });
}

/** For requests that only observe or set faults. @returns the parsed body of a 2xx, otherwise undefined. */
export async function ask<T>(url: string, sending: Sending = {}): Promise<T | undefined> {
  const sent = await send(url, sending);
  if (sent.kind !== 'ok' || sent.wire.status >= 300) return undefined;
  return JSON.parse(sent.wire.body) as T;
}

async function read(response: IncomingMessage): Promise<Sent> {
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of response) chunks.push(chunk as Buffer);
  } catch (error) {
    return { kind: 'info', why: `cut: ${String(error)}` };
  }
  const headers = Object.entries(response.headers).map(([name, value]) => [name, String(value)]);
  return {
    kind: 'ok',
    wire: {
      status: response.statusCode ?? 0,
      headers: Object.fromEntries(headers) as Record<string, string>,
      body: Buffer.concat(chunks).toString('utf8'),
    },
  };
}
