import { CallError, newKey, problemText, slugOf } from '../api-client/http.js';
import { call } from './api.js';
import { keepFor } from './experiments.js';
import type { Experiment } from './experiments.js';

/** 10 s, what the API waits by itself: an order that takes longer is watched. */
const WAIT_SECONDS = 10;

/** A request to place an order, to be sent once or more. */
export interface Placing {
  /** The client's token: whose order it is, also where another is in use by the time that it is sent again. */
  readonly tenant: string;
  readonly key: string;
  readonly body: Readonly<Record<string, unknown>>;
  readonly experiment: Experiment;
}

/** What came of one or more posts; equal answers are one. */
export interface Answered {
  readonly id: string;
  readonly at: Date;
  readonly what: string;
  readonly results: readonly Result[];
  readonly tookMs: number;
}

export interface Result {
  readonly count: number;
  readonly status: number;
  readonly text: string;
  readonly isReplayed: boolean;
  /** Of the first of them; undefined where there is none. */
  readonly orderId: string | undefined;
  readonly isProblem: boolean;
  /** Whether it says what has become of the order; otherwise there may be one. */
  readonly isDefinite: boolean;
}

/** The last that was sent. */
export interface Sent extends Placing {
  /** Whether it may have made an order that we were not told of: its key is then the only one to ask with. */
  readonly isOpen: boolean;
}

/** Answers of the door: who is turned away now may have been let in before. */
const TURNED_AWAY: readonly number[] = [401, 403, 408, 429];

/** Whether a placing is open after these answers to it. */
export const isOpenAfter = (results: readonly Result[], wasOpen: boolean): boolean =>
  !results.some(
    ({ isDefinite, status }) => isDefinite && !(wasOpen && TURNED_AWAY.includes(status)),
  );

/** Whether two would have the same placed in the same way. */
export const isSame = (one: Placing, other: Placing): boolean => textOf(one) === textOf(other);

const textOf = ({ tenant, body, experiment }: Placing): string =>
  JSON.stringify([tenant, body, experiment]);

/** Posts an order, with its experiment's fault, which is set already, kept for it alone. */
export async function placeOrder(operator: string, placing: Placing): Promise<Result> {
  const { fault } = placing.experiment;
  const lasts = fault !== undefined && fault.times === undefined;
  // What does not end by itself is watched, not waited for. The rest is, also where an earlier post has begun it.
  const prefer = lasts ? 'respond-async' : `wait=${WAIT_SECONDS}`;
  const result = await post(placing, { prefer });
  if (fault !== undefined) await keepFor(operator, fault, result.orderId);
  return result;
}

/** Posts many at once; those that are answered alike are counted together. */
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

export async function post(
  { tenant, key, body }: Placing,
  headers: Readonly<Record<string, string>> = {},
): Promise<Result> {
  try {
    const answer = await call('/orders', {
      method: 'POST',
      token: tenant,
      body,
      headers: { 'idempotency-key': key, ...headers },
    });
    const { json, status } = answer;
    const id = json['orderId'] ?? answer.headers.get('location')?.split('/').at(-1);
    const orderId = typeof id === 'string' ? id : undefined;
    const slug = slugOf(json);
    // A proxy's word, or a page to sign in, says nothing of what the API has done.
    const isUnknown = slug === '' && (status >= 400 || orderId === undefined);
    const isProblem = status >= 400 || isUnknown;
    const problem = `${slug || 'refused'}: ${problemText(answer)}`;
    return {
      count: 1,
      status,
      text: isUnknown ? NOT_KNOWN : isProblem ? problem : String(json['status']),
      isReplayed: answer.headers.get('idempotent-replayed') === 'true',
      orderId,
      isProblem,
      isDefinite:
        !isUnknown && (status < 500 || json['final'] === true) && slug !== 'request-in-progress',
    };
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    return {
      count: 1,
      status: 0,
      text: error.message,
      isReplayed: false,
      orderId: undefined,
      isProblem: true,
      isDefinite: false,
    };
  }
}

const NOT_KNOWN = 'not known whether it was placed: send it again, with the same key.';
