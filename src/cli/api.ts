import { setTimeout as sleep } from 'node:timers/promises';
import { call, CallError, slugOf } from '../client/http.js';
import type { ApiResponse, Call } from '../client/http.js';
import type { OrderDocument } from '../client/order.js';
import type { Context } from './command.js';
import { CommandFailure, EXIT } from './exit-codes.js';
import { credentialOf, findDeployment } from './deployment.js';
import type { Caller } from './deployment.js';
import type { Terminal } from './terminal.js';

/** The API's address, with the caller's token. */
export interface Api {
  readonly base: string;
  readonly token: string;
  readonly interrupted: AbortSignal;
}

/** Added to the requested wait. The API limits its own waits, and returns 503 within ten seconds. */
const RESPONSE_TIMEOUT_MS = 15_000;

export interface AsOperator {
  /** Whether to call with an operator's token, which reaches the orders of all tenants. */
  readonly operator?: boolean;
}

export const callerOf = ({ operator }: AsOperator): Caller =>
  operator === true ? 'operator' : 'tenant';

export const orderPath = (orderId: string): string => `/orders/${encodeURIComponent(orderId)}`;

interface CallOptions extends Omit<Call, 'base' | 'token' | 'signal'> {
  readonly waitSeconds?: number;
  /** What to tell the user if no response comes. */
  readonly repeatHint?: string;
}

/** Finds the API and the caller's token. If they come from the local stack, it tells the user. */
export async function apiFor(
  { env, terminal, interrupted }: Context,
  caller: Caller,
): Promise<Api> {
  const deployment = await findDeployment(env);
  const { name, token } = credentialOf(deployment, caller);
  const { api: base, stackFolder } = deployment;
  if (stackFolder !== undefined) {
    terminal.note(
      `Using the stack on ${stackFolder}: ${base}, ${caller} ${name || 'of the token'}.`,
    );
  }
  return { base, token, interrupted };
}

/** @throws CommandFailure if no response comes. */
export async function callApi(
  { base, token, interrupted }: Api,
  path: string,
  options: CallOptions = {},
): Promise<ApiResponse> {
  const { waitSeconds = 0, repeatHint, ...rest } = options;
  const timeout = AbortSignal.timeout(RESPONSE_TIMEOUT_MS + waitSeconds * 1_000);
  try {
    const signal = AbortSignal.any([interrupted, timeout]);
    return await call(path, { ...rest, base, token, signal });
  } catch (error) {
    if (interrupted.aborted) {
      throw new CommandFailure(
        EXIT.interrupted,
        'Ended by ctrl-c.',
        repeatHint ? { todo: repeatHint } : {},
      );
    }
    if (!timeout.aborted && !(error instanceof CallError)) throw error;
    const why = timeout.aborted ? 'does not respond' : 'can not be reached';
    throw new CommandFailure(EXIT.unreachable, `The API at ${base} ${why}.`, {
      todo: `Nothing is lost: see "npx order-saga doctor". ${repeatHint ?? 'Then run the command again.'}`,
    });
  }
}

/** Like `callApi`, but also throws for an error response. */
export async function requireSuccess(
  ...args: Parameters<typeof callApi>
): Promise<ApiResponse['json']> {
  const response = await callApi(...args);
  if (response.status >= 400) throw failureOf(args[0], response);
  return response.json;
}

/** Repeats a call after a 429. Ctrl-c ends the wait, and the next `callApi` then throws. */
export async function withinRateLimit(
  { interrupted }: Api,
  terminal: Terminal,
  call: () => Promise<ApiResponse>,
): Promise<ApiResponse> {
  for (;;) {
    const response = await call();
    if (response.status !== 429) return response;
    const seconds = Number(response.headers.get('retry-after')) || 1;
    terminal.note(`The API's rate limit was reached. Resuming in ${seconds} s.`);
    await sleep(seconds * 1_000, undefined, { signal: interrupted }).catch(() => undefined);
  }
}

/** One page of orders, newest first. */
export interface OrderPage {
  readonly orders: readonly OrderDocument[];
  /** Null on the last page. */
  readonly nextCursor: string | null;
}

/** Yields the orders of a list. It reads pages on demand. */
export async function* listedOrders(
  api: Api,
  terminal: Terminal,
  filter: Readonly<Record<string, string>>,
): AsyncGenerator<OrderDocument> {
  const query = new URLSearchParams({ ...filter, limit: '100' });
  for (;;) {
    const response = await withinRateLimit(api, terminal, () =>
      callApi(api, `/orders?${query.toString()}`),
    );
    if (response.status >= 400) throw failureOf(api, response, 'tenant');
    const { orders, nextCursor } = response.json as unknown as OrderPage;
    yield* orders;
    if (nextCursor === null) return;
    query.set('cursor', nextCursor);
  }
}

/** @throws CommandFailure for a tenant's token, whose lists would look complete but hold only its own orders. */
export async function requireOperator(api: Api): Promise<void> {
  // An API of the first release gives an unfiltered list to tenants only, and rejects `tenant` with 400.
  if ((await callApi(api, '/orders?limit=1')).status !== 200) return;
  // No tenant has this name, and a tenant may not list another's orders.
  if (![400, 403].includes((await callApi(api, '/orders?limit=1&tenant=*')).status)) return;
  throw new CommandFailure(EXIT.rejected, 'This is the token of a tenant, not of an operator.', {
    todo: 'Make one with "npx order-saga clients add NAME --operator", and set ORDER_SAGA_OPERATOR_TOKEN.',
  });
}

/** Turns an error response into a failure with the problem's title and what to do. */
export function failureOf(
  { base }: Pick<Api, 'base'>,
  { status, json }: ApiResponse,
  subject = 'order',
): CommandFailure {
  const { title, detail, type } = json;
  const slug = slugOf(json);
  if (slug === 'not-found') {
    return new CommandFailure(EXIT.rejected, `There is no such ${subject} (404 not-found).`, {
      todo: 'A tenant sees its own orders only. "npx order-saga explain" takes a key as well as an id.',
      problem: json,
    });
  }
  const named = typeof title === 'string' ? title : 'The API rejected the request';
  const hint =
    status === 401 ? ' The token is in ORDER_SAGA_TOKEN or ORDER_SAGA_OPERATOR_TOKEN.' : '';
  const more = typeof type === 'string' && type.startsWith('/') ? ` More: ${base}${type}` : '';
  const sentence = typeof detail === 'string' ? detail.replace(/\w$/, '$&.') : '';
  const todo = `${sentence}${hint}${more}`.trim();
  return new CommandFailure(
    status === 503 ? EXIT.unreachable : EXIT.rejected,
    `${named} (${status}${slug === '' ? '' : ` ${slug}`}).`,
    { ...(todo !== '' && { todo }), problem: json },
  );
}

/** Who retries or resolves a step, and why. */
export interface OperatorAction {
  readonly who?: string;
  readonly why: string;
}
