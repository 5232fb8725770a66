import type { Connection } from './connection.ts';
import { invalid, OrderSagaError } from './errors.ts';
import { finalProblemOf } from './final-outcome.ts';
import { followOrder, hasEnded } from './follow-order.ts';
import type { WatchOptions } from './follow-order.ts';
import { orderPath } from './paths.ts';
import type { Order } from './schemas.ts';
import type * as Api from './types.ts';
import { waitFor } from './wait-for.ts';
import { keyed, placeResultOf, refundBody, refundResultOf } from './writes.ts';

/** These filters select a customer's orders. Without its value, such as a guest's ID, one would list everyone's. */
const NEED_VALUE = ['userId', 'reference', 'q'] as const;

/** In other filters null is absent, so a `nextCursor` or the result of `URLSearchParams.get` can be passed on. */
type Filters = {
  [Name in keyof Api.ListParams]:
    Api.ListParams[Name] | (Name extends (typeof NEED_VALUE)[number] ? never : null);
};

export class Orders {
  readonly #api: Connection;

  constructor(api: Connection) {
    this.#api = api;
  }

  /** Places an order once per key. A decline, a sold-out item and a service's outage are `cancelled` results. */
  async place(body: Api.PlaceParams, options: Api.WriteOptions): Promise<Api.PlaceResult> {
    const request = { ...keyed(options), path: '/orders', body, read: placeResultOf };
    const [q, sent] = [options.idempotencyKey, { ...body }];
    const findBody = async (
      limits: Api.CallOptions,
    ): Promise<Api.ApiResponse['json'] | undefined> =>
      finalProblemOf((await this.page({ q }, limits)).orders, q, sent);
    return this.#api.call({ ...request, findBody }, options);
  }

  /** Refunds a confirmed order once per key. A rejection by the provider is a `failed` result. */
  async refund(
    orderId: string,
    params: Api.RefundParams,
    options: Api.WriteOptions,
  ): Promise<Api.RefundResult> {
    const request = { path: `${orderPath(orderId)}/refunds`, body: refundBody(params) };
    return this.#api.call({ ...keyed(options), ...request, read: refundResultOf }, options);
  }

  async get(orderId: string, options: Api.CallOptions = {}): Promise<Order> {
    // The API ignores the case of the ID.
    const read = ({ status, json }: Api.ApiResponse): Order | undefined =>
      status === 200 && String(json['orderId']).toLowerCase() === orderId.toLowerCase()
        ? (json as Order)
        : undefined;
    return this.#api.call({ path: orderPath(orderId), read }, options);
  }

  /** Asks to cancel an open order. It is safe to repeat, so it needs no key. */
  async cancel(
    orderId: string,
    { who, ...options }: Api.CallOptions & { readonly who?: string | undefined } = {},
  ): Promise<Api.CancelResult> {
    const read = ({ status, json }: Api.ApiResponse): Api.CancelResult | undefined =>
      status === 202 && 'orderId' in json ? (json as unknown as Api.CancelResult) : undefined;
    const body = who === undefined ? undefined : { who };
    const path = `${orderPath(orderId)}/cancel`;
    return this.#api.call({ method: 'POST', path, body, read }, options);
  }

  /** Makes a waiting order repeat its call now. It is safe to repeat, so it needs no key. */
  async wake(orderId: string, options: Api.CallOptions = {}): Promise<void> {
    const read = ({ status, json }: Api.ApiResponse): object | undefined =>
      status === 202 && 'orderId' in json ? json : undefined;
    await this.#api.call({ method: 'POST', path: `${orderPath(orderId)}/wake`, read }, options);
  }

  /** One page of orders, newest first. It throws if `userId`, `reference` or `q` is present without a value. */
  async page(params: Filters = {}, options: Api.CallOptions = {}): Promise<Api.OrderPage> {
    const empty = NEED_VALUE.find((name) => name in params && (params[name] ?? '') === '');
    if (empty !== undefined)
      throw invalid(`${empty} has no value. To list orders without this filter, leave it out.`);
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(params)) {
      if (value !== undefined && value !== null) query.set(name, String(value));
    }
    const read = ({ status, json }: Api.ApiResponse): Api.OrderPage | undefined =>
      status === 200 && Array.isArray(json['orders'])
        ? (json as unknown as Api.OrderPage)
        : undefined;
    return this.#api.call({ path: `/orders?${query.toString()}`, read }, options);
  }

  /** All matching orders, newest first. It reads pages of `limit` orders on demand, each with its own deadline. */
  async *list(params: Filters = {}, options: Api.CallOptions = {}): AsyncGenerator<Order> {
    let { cursor } = params;
    do {
      const page = await this.page({ ...params, limit: params.limit ?? 100, cursor }, options);
      yield* page.orders;
      cursor = page.nextCursor ?? undefined;
    } while (cursor !== undefined);
  }

  /** Waits until the order is `confirmed` or `cancelled`. Like `place`, it throws `duplicate-order`. */
  async wait(orderId: string, options: Api.CallOptions = {}): Promise<Order> {
    return waitFor(this.#api, orderId, options, async (limits) => {
      const order = await this.get(orderId, limits);
      return hasEnded(order) ? order : followOrder(this.#api, orderId, limits);
    }).then(unlessDuplicate);
  }

  /** Works like `wait`, and reports each change of the order. By default it has no deadline. */
  async watch(orderId: string, options: WatchOptions): Promise<Order> {
    const timeoutMs = options.timeoutMs ?? Infinity;
    return waitFor(this.#api, orderId, { ...options, timeoutMs }, (limits) =>
      followOrder(this.#api, orderId, { ...options, ...limits }),
    ).then(unlessDuplicate);
  }
}

/** After a `cancelled` result a shop offers a new key, which would charge the customer again. */
function unlessDuplicate(order: Order): Order {
  const { orderId, sagaId, reason, failure } = order;
  if (reason !== 'duplicate-order') return order;
  const title = 'The key has placed an order that a restore has lost';
  const detail = 'That order may be paid. Do not order again under a new key.';
  const type = `/problems/${reason}`;
  const problem = { type, title, status: 409, detail, orderId, sagaId, ...failure };
  throw new OrderSagaError(reason, `${title}. ${detail}`, { orderId, problem });
}
