import { connect, NO_JSON } from './connection.ts';
import type { ClientOptions, Connection, RawRequest } from './connection.ts';
import { Orders } from './orders.ts';
import { Refunds } from './refunds.ts';
import type { ApiResponse, CallOptions } from './types.ts';

/** The routes that take both a GET and a POST. Only their GET returns 200. */
const COLLECTION = /^[^?#]*\/(?:orders|refunds|webhook-endpoints)\/*(?:[?#]|$)/;

export class OrderSaga {
  readonly orders: Orders;
  readonly refunds: Refunds;
  readonly #api: Connection;

  constructor(options: ClientOptions) {
    this.#api = connect(options);
    this.orders = new Orders(this.#api);
    this.refunds = new Refunds(this.#api);
  }

  /** Calls a route that has no method here, and returns its JSON. It retries only a `GET`, unless `maxRetries` is set. */
  async request<T = ApiResponse['json']>(
    path: string,
    { method = 'GET', body, ...options }: Pick<RawRequest, 'method' | 'body'> & CallOptions = {},
  ): Promise<T> {
    const read = ({ status, json }: ApiResponse): T | undefined =>
      status === 204 || (status < 300 && json !== NO_JSON) ? (json as T) : undefined;
    if (method.toUpperCase() === 'GET') return this.#api.call({ path, read }, options);
    const maxRetries = options.maxRetries ?? 0;
    // After a 301 or 302, `fetch` repeats a POST as a GET.
    const readWrite = (response: ApiResponse): T | undefined =>
      response.redirected && response.status === 200 && COLLECTION.test(path)
        ? undefined
        : read(response);
    return this.#api.call({ path, method, body, read: readWrite }, { ...options, maxRetries });
  }

  /** Sends one request, and returns the response whatever its status. It fails as `fetch` does. */
  rawRequest(path: string, request: RawRequest = {}): Promise<ApiResponse> {
    return this.#api.send(path, request);
  }
}
