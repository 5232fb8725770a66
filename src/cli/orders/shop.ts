/** Gives the commands a client, and turns its errors into messages and exit codes. */
import { slugOf } from '../../client/errors.ts';
import { certificateProblem } from '../../client/fetching.ts';
import { OrderSaga, OrderSagaError } from '../../client/index.ts';
import type { ApiResponse, ListParams, Order } from '../../client/index.ts';
import { pause, retryAfterMs } from '../../client/timing.ts';
import type { Context } from '../command.ts';
import { credentialOf, findDeployment } from '../deployment.ts';
import type { Caller } from '../deployment.ts';
import { CommandFailure, EXIT, usageError } from '../exit-codes.ts';

export interface Api extends Pick<Context, 'terminal' | 'interrupted'> {
  readonly base: string;
  readonly token: string;
}

export interface AsOperator {
  /** Whether to call with an operator's token, which reaches the orders of all tenants. */
  readonly operator?: boolean;
}

export const callerOf = ({ operator }: AsOperator): Caller =>
  operator === true ? 'operator' : 'tenant';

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
  return { base, token, terminal, interrupted };
}

export interface AskOptions {
  /** What a 404 has not found. Default: order. */
  readonly subject?: string;
  /** What to tell the user if no response comes. */
  readonly repeatHint?: string;
  /** Whether to repeat the call after a 429. */
  readonly outlastsRateLimit?: boolean;
}

/** An error response. */
export class Rejection extends CommandFailure {
  readonly status: number;

  constructor(base: string, { status, json }: ApiResponse, subject = 'order') {
    const { title, detail, type, firstOrderId } = json;
    const slug = slugOf(json);
    const named = typeof title === 'string' ? title : 'The API rejected the request';
    const hint =
      status === 401 ? ' The token is in ORDER_SAGA_TOKEN or ORDER_SAGA_OPERATOR_TOKEN.' : '';
    const more = typeof type === 'string' && type.startsWith('/') ? ` More: ${base}${type}` : '';
    const sentence = typeof detail === 'string' ? detail.replace(/\w$/, '$&.') : '';
    const first = typeof firstOrderId === 'string' ? ` The lost order is ${firstOrderId}.` : '';
    const [what, todo] =
      slug === 'not-found'
        ? [`There is no such ${subject}`, NOT_FOUND_HINT]
        : [named, `${sentence}${first}${hint}${more}`.trim()];
    super(
      status === 503 ? EXIT.unreachable : EXIT.rejected,
      `${what} (${status}${slug === '' ? '' : ` ${slug}`}).`,
      { ...(todo !== '' && { todo }), problem: json },
    );
    this.status = status;
  }
}

const NOT_FOUND_HINT =
  'A tenant sees its own orders only. "npx order-saga explain" takes a key as well as an id.';

/** Makes one attempt, because a user who waits at a terminal should hear of an outage at once. @throws CommandFailure */
export async function ask<T>(
  api: Api,
  call: (shop: OrderSaga, options: { readonly signal: AbortSignal }) => Promise<T>,
  options: AskOptions = {},
): Promise<T> {
  const { base, token, terminal, interrupted: signal } = api;
  for (;;) {
    try {
      const shop = new OrderSaga({ url: base, token, maxRetries: 0, timeoutMs: Infinity });
      return await call(shop, { signal });
    } catch (error) {
      if (!(error instanceof OrderSagaError)) throw error;
      if (error.status !== 429 || !options.outlastsRateLimit) throw failureOf(api, error, options);
      const delayMs = retryAfterMs(error.lastResponse?.headers) || 1_000;
      terminal.note(`The API's rate limit was reached. Resuming in ${delayMs / 1_000} s.`);
      await pause(delayMs, signal);
    }
  }
}

function failureOf(
  { base, interrupted }: Api,
  { lastResponse, outcomeUnknown, message, cause }: OrderSagaError,
  { subject, repeatHint }: AskOptions,
): CommandFailure {
  if (lastResponse && lastResponse.status >= 400) return new Rejection(base, lastResponse, subject);
  if (!outcomeUnknown) return new CommandFailure(EXIT.rejected, message);
  if (interrupted.aborted) {
    const more = repeatHint ? { todo: repeatHint } : {};
    return new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c.', more);
  }
  const hasTimedOut = cause instanceof Error && cause.name === 'TimeoutError';
  const why = hasTimedOut ? 'does not respond' : 'can not be reached';
  const what = `The API at ${base} ${why}. ${certificateProblem(cause) ?? ''}`.trimEnd();
  return new CommandFailure(EXIT.unreachable, what, {
    todo: `Nothing is lost: see "npx order-saga doctor". ${repeatHint ?? 'Then run the command again.'}`,
  });
}

/** Returns a caught error response, and throws any other failure. */
export function asRejection(error: unknown): Rejection {
  if (error instanceof Rejection) return error;
  throw error;
}

/** Lists orders like the client's `list`, but tells the user when it waits for the rate limit. */
export async function* listedOrders(api: Api, filter: ListParams): AsyncGenerator<Order> {
  let cursor: string | undefined;
  do {
    const page = await ask(
      api,
      (shop, options) => shop.orders.page({ ...filter, limit: 100, cursor }, options),
      { subject: 'tenant', outlastsRateLimit: true },
    );
    yield* page.orders;
    cursor = page.nextCursor ?? undefined;
  } while (cursor !== undefined);
}

/** @throws CommandFailure for a tenant's token, whose lists would look complete but hold only its own orders. */
export async function requireOperator(api: Api): Promise<void> {
  // No tenant has this name, and a tenant may not list another's orders.
  const result = await ask(api, (shop, options) =>
    shop.orders.page({ limit: 1, tenant: '*' }, options),
  ).catch(asRejection);
  if (!(result instanceof Rejection) || slugOf(result.problem ?? {}) !== 'forbidden') return;
  throw new CommandFailure(EXIT.rejected, 'This is the token of a tenant, not of an operator.', {
    todo: 'Make one with "npx order-saga clients add NAME --operator", and set ORDER_SAGA_OPERATOR_TOKEN.',
  });
}

/** Who acts as an operator, and why. */
export interface OperatorAction {
  readonly who?: string;
  readonly why: string;
  readonly liftHold?: true;
}

export interface Resolve extends OperatorAction {
  readonly paidOutside?: true;
  /** What the operator means to pay outside, in minor units. */
  readonly amount?: number;
}

export function requireOutsideForAmount({ amount, paidOutside }: Resolve): void {
  if (amount !== undefined && !paidOutside) throw usageError('--amount needs --paid-outside.');
}
