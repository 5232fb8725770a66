import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { OrderSaga } from '../../src/client/index.ts';
import { startServer } from '../support/local-server.ts';

export type Reply = (response: ServerResponse) => void;

interface Received {
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly atMs: number;
}

export const IDS = { orderId: 'ORD-1', sagaId: 'order-1' };

export const json =
  (status: number, body: object, headers: object = {}): Reply =>
  (response) => {
    response.writeHead(status, { 'content-type': 'application/json', ...headers });
    response.end(JSON.stringify(body));
  };

export const problem = (status: number, slug: string, fields = {}, headers = {}): Reply =>
  json(
    status,
    { type: `/problems/${slug}`, title: slug, status, detail: 'D.', ...fields },
    headers,
  );

export const page =
  (status: number): Reply =>
  (response) =>
    void response.writeHead(status, { 'content-type': 'text/html' }).end('<h1>Proxy</h1>');

export const dropped: Reply = (response) => void response.destroy();
export const silent: Reply = () => undefined;

/** Call it in a `describe`. @returns a function that starts a server with these replies. The last one repeats. */
export function useStubApi() {
  const closers: (() => void)[] = [];
  after(() => closers.forEach((close) => close()));
  return async (...replies: readonly Reply[]) => {
    const received: Received[] = [];
    const { url, close } = await startServer((request, response) => {
      void text(request).then((body) => {
        const reply = replies[received.length] ?? replies.at(-1);
        const { url = '', headers } = request;
        received.push({ url, headers, body, atMs: performance.now() });
        reply?.(response);
      });
    });
    closers.push(close);
    return { shop: new OrderSaga({ url, token: 't' }), url, received };
  };
}
