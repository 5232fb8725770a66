import { problemText, slugOf } from '../../client/errors.ts';
import { newKey, shopOf } from '../shop.ts';
import { setFault } from './experiments.ts';
import type { Experiment } from './experiments.ts';

/** The API's default. An order that takes longer is followed on its page. */
const WAIT_SECONDS = 10;

/** A request to place an order, to be sent once or more. */
export interface Placing {
  /** The tenant's token. A repeat uses it, also if the user has entered another one since. */
  readonly tenant: string;
  readonly key: string;
  readonly body: Readonly<Record<string, unknown>>;
  readonly experiment: Experiment;
}

/** One press of a button. Equal responses are counted together. */
export interface Attempt {
  readonly id: string;
  readonly at: string;
  readonly what: string;
  readonly results: readonly Result[];
  readonly tookMs: number;
}

export interface Result {
  readonly count: number;
  readonly status: number;
  readonly text: string;
  readonly isReplayed: boolean;
  /** The order's ID, from the first of these responses, if it names an order. */
  readonly orderId: string | undefined;
  readonly isProblem: boolean;
  /** Whether the response says if an order was placed. */
  readonly isDefinite: boolean;
}

/** The last request. */
export interface Sent extends Placing {
  /** Whether it may have placed an order that no response has named. Only its key may be sent then. */
  readonly isOpen: boolean;
}

/** These say nothing about an earlier attempt, which may still arrive. The only definite 503 is that of a pause. */
const NOT_ADMITTED: readonly number[] = [401, 403, 408, 429, 503];

/** Whether it is still unknown, after these responses, if the order was placed. */
export const isOpenAfter = (results: readonly Result[], wasOpen: boolean): boolean =>
  !results.some(
    ({ isDefinite, status }) => isDefinite && !(wasOpen && NOT_ADMITTED.includes(status)),
  );

/** Whether two requests differ in nothing but their keys. */
export const isSame = (one: Placing, other: Placing): boolean => textOf(one) === textOf(other);

const textOf = ({ tenant, body, experiment }: Placing): string =>
  JSON.stringify([tenant, body, experiment]);

/** An order's ID is not known before its first calls, so its fault finds it by this text. */
const descriptionOf = (key: string): string => `Playground ${key}`;

/** Sets the scenario's fault, if it has one, for this order alone. */
export async function prepare(operator: string, { key, experiment }: Placing): Promise<void> {
  const { fault } = experiment;
  if (fault !== undefined) await setFault(operator, { ...fault, description: descriptionOf(key) });
}

export function placeOrder(placing: Placing): Promise<Result> {
  const { fault } = placing.experiment;
  const lasts = fault !== undefined && fault.times === undefined;
  // An order with a lasting fault does not end by itself, so the request must not wait for it.
  return post(placing, { prefer: lasts ? 'respond-async' : `wait=${WAIT_SECONDS}` });
}

/** Posts many at once, and counts equal responses together. */
export async function postAll(placings: readonly Placing[]): Promise<Result[]> {
  const results = await Promise.all(placings.map((placing) => post(placing)));
  const groups = new Map<string, Result>();
  for (const result of results) {
    const kind = `${result.status} ${result.text} ${result.isReplayed}`;
    const group = groups.get(kind);
    groups.set(kind, { ...(group ?? result), count: (group?.count ?? 0) + 1 });
  }
  return [...groups.values()].sort((one, other) => one.status - other.status);
}

export const placingOf = (
  tenant: string,
  experiment: Experiment,
  order: Readonly<Record<string, unknown>>,
): Placing => ({ tenant, key: newKey(), body: { ...order, ...experiment.body }, experiment });

/** Sends exactly one request, because the playground shows each response. */
export async function post(
  { tenant, key, body, experiment }: Placing,
  headers: Readonly<Record<string, string>> = {},
): Promise<Result> {
  try {
    const response = await shopOf(tenant).rawRequest('/orders', {
      method: 'POST',
      body: { ...body, ...(experiment.fault && { description: descriptionOf(key) }) },
      headers: { 'idempotency-key': key, ...headers },
    });
    const { json, status } = response;
    const id = json['orderId'] ?? response.headers.get('location')?.split('/').at(-1);
    const orderId = typeof id === 'string' ? id : undefined;
    const slug = slugOf(json);
    // A proxy's error or sign-in page says nothing about what the API has done.
    const isUnknown = slug === '' && (status >= 400 || orderId === undefined);
    const isProblem = status >= 400 || isUnknown;
    const problem = `${slug}: ${problemText(response)}`;
    return {
      count: 1,
      status,
      text: isUnknown ? NOT_KNOWN : isProblem ? problem : String(json['status']),
      isReplayed: response.headers.get('idempotent-replayed') === 'true',
      orderId,
      isProblem,
      isDefinite:
        !isUnknown &&
        (status < 500 || json['final'] === true || slug === 'orders-paused') &&
        slug !== 'request-in-progress',
    };
  } catch {
    return {
      count: 1,
      status: 0,
      text: 'The API can’t be reached. Nothing is lost: send it again.',
      isReplayed: false,
      orderId: undefined,
      isProblem: true,
      isDefinite: false,
    };
  }
}

const NOT_KNOWN = 'not known whether it was placed: send it again, with the same key.';
