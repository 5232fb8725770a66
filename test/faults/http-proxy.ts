import type { IncomingMessage } from 'node:http';
import { startServer } from '../support/local-server.ts';

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface HttpCall {
  readonly path: string;
  /** Forwards the call to the service. Each invocation sends it again. */
  readonly deliver: () => Promise<HttpResponse>;
}

/** A proxy in front of a service. A test can use it to duplicate calls and corrupt responses. */
export interface HttpProxy {
  readonly url: string;
  /** If undefined, calls and responses pass through unchanged. */
  intercept: ((call: HttpCall) => Promise<HttpResponse>) | undefined;
  readonly close: () => void;
}

export async function createHttpProxy(target: string): Promise<HttpProxy> {
  const { url, close } = await startServer((request, response) => {
    const respond = async (): Promise<void> => {
      const body = await textOf(request);
      const { url: path = '/', method = 'GET', headers } = request;
      const call: HttpCall = {
        path,
        deliver: async () => {
          const upstream = await fetch(`${target}${path}`, {
            method,
            headers: {
              'content-type': String(headers['content-type']),
              'idempotency-key': String(headers['idempotency-key']),
            },
            body,
          });
          return {
            status: upstream.status,
            headers: { 'content-type': String(upstream.headers.get('content-type')) },
            body: await upstream.text(),
          };
        },
      };
      const result = await (proxy.intercept ?? (({ deliver }) => deliver()))(call);
      response.writeHead(result.status, result.headers).end(result.body);
    };
    respond().catch(() => response.destroy());
  });
  const proxy: HttpProxy = { url, intercept: undefined, close };
  return proxy;
}

async function textOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}
