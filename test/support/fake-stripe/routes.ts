/** The part of Stripe's API that the fake serves, with the parameters that each path accepts. */
import { ApiError, missing } from './account.ts';
import type { Account, Intent, Params } from './account.ts';
import type { Event } from './events.ts';
import type { Operation } from './faults.ts';

export interface Route {
  readonly operation: Operation;
  readonly run: () => object;
}

const PAGING = 'limit starting_after';
const ACCEPTED: Readonly<Partial<Record<Operation, string>>> = {
  create:
    'amount currency payment_method customer capture_method metadata description ' +
    'automatic_payment_methods allowed_payment_method_types',
  list: `${PAGING} created expand`,
  search: 'query limit',
  confirm: 'return_url payment_method off_session confirmation_token',
  'create-token': 'payment_method',
  'create-method': 'type card',
  cancel: 'cancellation_reason',
  refund: 'payment_intent amount metadata reason',
  'list-refunds': `${PAGING} payment_intent`,
  'list-disputes': `${PAGING} payment_intent`,
  'list-events': `${PAGING} created types`,
};

/** @throws ApiError for an unknown path or parameter. */
export function routeOf(
  { account, events }: { readonly account: Account; readonly events: readonly Event[] },
  method: string,
  path: string,
  params: Params,
): Route {
  const id = path.split('/')[3] ?? '';
  const owner = params['payment_intent'];
  const routes: Readonly<Record<string, readonly [Operation, () => object]>> = {
    'POST /v1/payment_intents': ['create', () => account.create(params)],
    'GET /v1/payment_intents': ['list', () => page(account.intents().filter(isInPeriod), expand)],
    [`GET /v1/payment_intents/${id}`]: ['retrieve', () => account.intentOf(id)],
    'GET /v1/payment_intents/search': ['search', search],
    [`POST /v1/payment_intents/${id}/confirm`]: ['confirm', () => account.confirm(id, params)],
    [`POST /v1/payment_intents/${id}/capture`]: ['capture', () => account.capture(id)],
    [`POST /v1/payment_intents/${id}/cancel`]: [
      'cancel',
      () => account.cancel(id, params['cancellation_reason']),
    ],
    'POST /v1/test_helpers/confirmation_tokens': [
      'create-token',
      () => ({ id: account.createToken(params['payment_method'] ?? '') }),
    ],
    'POST /v1/payment_methods': ['create-method', () => ({ id: account.createMethod() })],
    'POST /v1/refunds': ['refund', () => account.refund(params)],
    'GET /v1/refunds': [
      'list-refunds',
      () => page(owner === undefined ? account.refunds() : account.refundsOf(owner)),
    ],
    [`GET /v1/refunds/${id}`]: ['retrieve-refund', () => one(account.refunds(), 'refund')],
    [`GET /v1/charges/${id}`]: ['retrieve-charge', () => one(account.charges(), 'charge')],
    'GET /v1/disputes': [
      'list-disputes',
      () =>
        page(account.disputes().filter((it) => it.payment_intent === (owner ?? it.payment_intent))),
    ],
    [`GET /v1/disputes/${id}`]: ['retrieve-dispute', () => one(account.disputes(), 'dispute')],
    'GET /v1/events': ['list-events', listEvents],
    'GET /v1/account': ['account', account.profile],
  };
  const route = routes[`${method} ${path}`];
  if (route === undefined)
    throw new ApiError(404, `Unrecognized request URL (${method}: ${path}).`);
  const [operation, run] = route;
  const accepted = ACCEPTED[operation]?.split(' ') ?? [];
  const param = Object.keys(params).find((name) => !accepted.includes(name.split('[')[0]!));
  if (param === undefined) return { operation, run };
  const fields = { code: 'parameter_unknown', param };
  throw new ApiError(400, `Received unknown parameter: ${param}`, fields);

  function isInPeriod({ created }: { readonly created: number }): boolean {
    const [since = 0, until = Infinity] = [params['created[gte]'], params['created[lte]']];
    return created >= Number(since) && created <= Number(until);
  }

  function expand(intent: Intent): object {
    const isWanted = params['expand[0]'] === 'data.latest_charge' && intent.latest_charge !== null;
    return isWanted ? { ...intent, latest_charge: account.chargeOf(intent) } : intent;
  }

  function search(): object {
    const clauses = (params['query'] ?? '').split(/ OR (?=metadata)/).map((clause) => {
      const [, name, quoted] = /^metadata\["(\w+)"\]:(".*")$/.exec(clause) ?? [];
      if (name === undefined) throw new ApiError(400, 'Invalid query.', { param: 'query' });
      // Stripe's search ignores case.
      return [name, (JSON.parse(quoted!) as string).toLowerCase()] as const;
    });
    const found = account
      .intents()
      .filter(({ metadata }) =>
        clauses.some(([name, value]) => metadata[name]?.toLowerCase() === value),
      );
    return { ...page(found), object: 'search_result' };
  }

  function listEvents(): object {
    const types = Object.keys(params)
      .filter((name) => name.startsWith('types['))
      .map((name) => params[name]);
    const isWanted = ({ type }: Event): boolean => types.length === 0 || types.includes(type);
    return page(events.filter((event) => isWanted(event) && isInPeriod(event)));
  }

  function one(all: readonly { readonly id: string }[], type: string): object {
    const found = all.find((it) => it.id === id);
    if (found === undefined) throw missing(404, type, id);
    return found;
  }

  /** Newest first. */
  function page<T extends { readonly id: string }>(
    oldestFirst: readonly T[],
    render = (item: T): object => item,
  ): object {
    const all = oldestFirst.toReversed();
    const start = all.findIndex((it) => it.id === params['starting_after']) + 1;
    const end = start + Math.min(Number(params['limit'] ?? 10), 100);
    const data = all.slice(start, end).map(render);
    return { object: 'list', url: path, data, has_more: end < all.length };
  }
}
