/** The part of Stripe's API that the fake serves, with the parameters that each path accepts. */
import { ApiError } from './account.js';
import type { Account, Params } from './account.js';
import type { Operation } from './faults.js';

export interface Route {
  readonly operation: Operation;
  readonly run: () => object;
}

const PAGING = 'limit starting_after';
const ACCEPTED: Readonly<Record<Operation, string>> = {
  create:
    'amount currency payment_method customer capture_method metadata description ' +
    'automatic_payment_methods allowed_payment_method_types',
  retrieve: '',
  list: `${PAGING} created`,
  confirm: 'return_url payment_method off_session',
  capture: '',
  cancel: 'cancellation_reason',
  refund: 'payment_intent amount metadata reason',
  'list-refunds': `${PAGING} payment_intent`,
};

/** @throws ApiError for an unknown path or parameter. */
export function routeOf(account: Account, method: string, path: string, params: Params): Route {
  const id = /^\/v1\/payment_intents\/([^/]+)/.exec(path)?.[1] ?? '';
  const since = Number(params['created[gte]'] ?? 0);
  const until = Number(params['created[lte]'] ?? Infinity);
  const owner = params['payment_intent'];
  const routes: Readonly<Record<string, readonly [Operation, () => object]>> = {
    'POST /v1/payment_intents': ['create', () => account.create(params)],
    'GET /v1/payment_intents': [
      'list',
      () => page(account.intents().filter(({ created }) => created >= since && created <= until)),
    ],
    [`GET /v1/payment_intents/${id}`]: ['retrieve', () => account.intentOf(id)],
    [`POST /v1/payment_intents/${id}/confirm`]: ['confirm', () => account.confirm(id, params)],
    [`POST /v1/payment_intents/${id}/capture`]: ['capture', () => account.capture(id)],
    [`POST /v1/payment_intents/${id}/cancel`]: [
      'cancel',
      () => account.cancel(id, params['cancellation_reason']),
    ],
    'POST /v1/refunds': ['refund', () => account.refund(params)],
    'GET /v1/refunds': [
      'list-refunds',
      () => page(owner === undefined ? account.refunds() : account.refundsOf(owner)),
    ],
  };
  const route = routes[`${method} ${path}`];
  if (route === undefined)
    throw new ApiError(404, `Unrecognized request URL (${method}: ${path}).`);
  const [operation, run] = route;
  const accepted = ACCEPTED[operation].split(' ');
  const param = Object.keys(params).find((name) => !accepted.includes(name.split('[')[0]!));
  if (param === undefined) return { operation, run };
  const fields = { code: 'parameter_unknown', param };
  throw new ApiError(400, `Received unknown parameter: ${param}`, fields);

  /** Newest first. */
  function page(oldestFirst: readonly { readonly id: string }[]): object {
    const all = oldestFirst.toReversed();
    const start = all.findIndex((one) => one.id === params['starting_after']) + 1;
    const end = start + Math.min(Number(params['limit'] ?? 10), 100);
    return { object: 'list', url: path, data: all.slice(start, end), has_more: end < all.length };
  }
}
