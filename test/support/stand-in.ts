import { json } from 'node:stream/consumers';
import { startServer } from './local-server.ts';

/** Makes a response's body. A `status` of 4xx or 5xx in it is also the HTTP status, which is otherwise 201. */
export type Respond = (idempotencyKey: string) => object;

/** A service on a free port, which real activities can call. */
export interface StandIn {
  readonly url: string;
  readonly token: undefined;
  /** The body of each request, by its idempotency key. */
  readonly requests: Map<string, unknown>;
  respond: Respond;
}

/** Starts a stand-in that ends with the process. */
export async function startStandIn(respond: Respond = () => ({ status: 503 })): Promise<StandIn> {
  const { server, url } = await startServer((request, response) => {
    const key = String(request.headers['idempotency-key']);
    void json(request)
      .catch(() => undefined)
      .then((sent) => {
        standIn.requests.set(key, sent);
        const body: { status?: unknown } = standIn.respond(key);
        const status = /^[45]\d\d$/.test(JSON.stringify(body.status)) ? Number(body.status) : 201;
        response.writeHead(status, { connection: 'close' }).end(JSON.stringify(body));
      });
  });
  server.unref();
  const standIn: StandIn = { url, token: undefined, requests: new Map(), respond };
  return standIn;
}
