import { call, CallError, slugOf } from '../client/http.js';
import type { Answer, Call } from '../client/http.js';
import type { Context } from './command.js';
import { CommandFailure, EXIT } from './exit-codes.js';
import { credentialOf, findSurroundings } from './deployment.js';
import type { Caller } from './deployment.js';

/** The API as one caller has it. */
export interface Api {
  readonly base: string;
  readonly token: string;
  readonly interrupted: AbortSignal;
}

/** 15 s beyond what the API was asked to wait: it bounds all its own waits, and answers 503 within ten. */
const ANSWER_LIMIT_MS = 15_000;

export interface AsOperator {
  /** Whether to call with an operator's token, which reaches the orders of all tenants. */
  readonly operator?: boolean;
}

export const callerOf = ({ operator }: AsOperator): Caller =>
  operator === true ? 'operator' : 'tenant';

export const orderPath = (orderId: string): string => `/orders/${encodeURIComponent(orderId)}`;

interface AskOptions extends Omit<Call, 'base' | 'token' | 'signal'> {
  readonly waitSeconds?: number;
  /** What to tell the user if no response comes. */
  readonly repeatHint?: string;
}

/** Finds the API and the caller's token, and says so where it is a stack that nobody named. */
export async function apiFor(
  { env, terminal, interrupted }: Context,
  caller: Caller,
): Promise<Api> {
  const surroundings = await findSurroundings(env);
  const { name, token } = credentialOf(surroundings, caller);
  const { api: base, stackFolder } = surroundings;
  if (stackFolder !== undefined) {
    terminal.note(
      `Using the stack on ${stackFolder}: ${base}, ${caller} ${name || 'of the token'}.`,
    );
  }
  return { base, token, interrupted };
}

/** Calls the API. @throws CommandFailure where no answer comes. */
export async function ask(
  { base, token, interrupted }: Api,
  path: string,
  options: AskOptions = {},
): Promise<Answer> {
  const { waitSeconds = 0, repeatHint, ...rest } = options;
  const late = AbortSignal.timeout(ANSWER_LIMIT_MS + waitSeconds * 1_000);
  try {
    const signal = AbortSignal.any([interrupted, late]);
    return await call(path, { ...rest, base, token, signal });
  } catch (error) {
    if (interrupted.aborted) {
      throw new CommandFailure(
        EXIT.interrupted,
        'Ended by ctrl-c.',
        repeatHint ? { todo: repeatHint } : {},
      );
    }
    if (!late.aborted && !(error instanceof CallError)) throw error;
    const why = late.aborted ? 'does not respond' : 'can not be reached';
    throw new CommandFailure(EXIT.unreachable, `The API at ${base} ${why}.`, {
      todo: `Nothing is lost: see "npx order-saga doctor". ${repeatHint ?? 'Then run the command again.'}`,
    });
  }
}

/** The same, and takes nothing but success. @throws CommandFailure with the problem's words. */
export async function demand(...args: Parameters<typeof ask>): Promise<Answer['json']> {
  const answer = await ask(...args);
  if (answer.status >= 400) throw refused(args[0], answer);
  return answer.json;
}

/** @throws CommandFailure for a tenant, who would be shown only its own orders and take them for all. */
export async function demandOperator(api: Api): Promise<void> {
  // An API of the first release gives an unfiltered list to tenants only, and rejects `tenant` with 400.
  if ((await ask(api, '/orders?limit=1')).status !== 200) return;
  // No tenant has this name, and a tenant may not list another's orders.
  if (![400, 403].includes((await ask(api, '/orders?limit=1&tenant=*')).status)) return;
  throw new CommandFailure(EXIT.rejected, 'This is the token of a tenant, not of an operator.', {
    todo: 'Make one with "npx order-saga clients add NAME --operator", and set ORDER_SAGA_OPERATOR_TOKEN.',
  });
}

/** A problem of the API, for people: its title, then what to do. */
export function refused(
  { base }: Pick<Api, 'base'>,
  { status, json }: Answer,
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
  const words = typeof detail === 'string' ? detail.replace(/\w$/, '$&.') : '';
  const todo = `${words}${hint}${more}`.trim();
  return new CommandFailure(
    status === 503 ? EXIT.unreachable : EXIT.rejected,
    `${named} (${status}${slug === '' ? '' : ` ${slug}`}).`,
    { ...(todo !== '' && { todo }), problem: json },
  );
}

/** What an operator says about a retry or a resolve. */
export interface OperatorsWord {
  readonly who?: string;
  readonly why: string;
}
