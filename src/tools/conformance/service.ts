import { setTimeout as sleep } from 'node:timers/promises';
import type { Body, Contract } from './contract.js';

/** 30 s: slower than this, every attempt of a worker would count as unknown. */
const CALL_TIMEOUT_MS = 30_000;

/** 250 ms between two attempts, where the service asks for no other time. */
const REPEAT_AFTER_MS = 250;

export interface Answer {
  readonly status: number;
  readonly document: Readonly<Record<string, unknown>>;
  readonly problem: string | undefined;
  readonly retryAfterMs: number;
}

export interface ServiceAddress {
  readonly baseUrl: string;
  /** Sent as a bearer token. */
  readonly token: string | undefined;
  /** How long it may put off an outcome. Waits count, and not the calls: a slow machine makes no service unsound. */
  readonly patienceMs: number;
}

export type ServiceUnderCheck = ReturnType<typeof callerOf>;

/** The calls that a saga makes, to one service. What may pass (409 in progress, 429, 5xx) is repeated. */
export function callerOf({ baseUrl, token, patienceMs }: ServiceAddress, contract: Contract) {
  const { forward, undo, ledgerPath } = contract;
  // As a worker calls it: what the address has of a path stays.
  const base = baseUrl.replace(/\/+$/, '');
  return {
    /** @param instead what the request has in place of the contract's. @param limitMs when the caller hangs up. */
    forward: (key: string, orderId: string, instead: Body = {}, limitMs?: number) =>
      untilDefinite(() =>
        post(forward.path, key, { orderId, ...forward.body, ...instead }, limitMs),
      ),
    undo: (key: string, orderId: string, forwardKey: string, limitMs?: number) =>
      untilDefinite(() => post(undo.path, key, { orderId, [undo.keyMember]: forwardKey }, limitMs)),
    /** One attempt, without a key. */
    forwardWithoutKey: (orderId: string) =>
      post(forward.path, undefined, { orderId, ...forward.body }),
    /** The ledger's lines for an order, one an effect; undefined where there is no ledger to look at. */
    effects: async (orderId: string): Promise<readonly unknown[] | undefined> => {
      if (ledgerPath === undefined) return undefined;
      const url = `${base}${ledgerPath}?orderId=${encodeURIComponent(orderId)}`;
      const response = await fetch(url, { headers: authorization(), signal: within() });
      const lines: unknown = await response.json();
      if (!Array.isArray(lines)) throw new Error(`${ledgerPath} is no list`);
      return lines as readonly unknown[];
    },
  };

  async function untilDefinite(call: () => Promise<Answer>): Promise<Answer> {
    let leftMs = patienceMs;
    for (;;) {
      const answer = await call();
      if (!mayPass(answer) || leftMs <= 0) return answer;
      const waitMs = Math.min(answer.retryAfterMs, leftMs);
      await sleep(waitMs);
      leftMs -= waitMs;
    }
  }

  async function post(
    path: string,
    key: string | undefined,
    body: object,
    limitMs?: number,
  ): Promise<Answer> {
    const response = await fetch(`${base}${path}`, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        ...(key === undefined ? {} : { 'idempotency-key': key }),
        ...authorization(),
      },
      body: JSON.stringify(body),
      redirect: 'manual',
      signal: within(limitMs),
    });
    const document = objectOf(await response.text());
    const type = document['type'];
    const isProblem = typeof type === 'string' && type.startsWith('/problems/');
    return {
      status: response.status,
      document,
      problem: isProblem ? type.slice('/problems/'.length) : undefined,
      // A date, which few send, is no number.
      retryAfterMs: Number(response.headers.get('retry-after')) * 1_000 || REPEAT_AFTER_MS,
    };
  }

  function authorization(): Record<string, string> {
    return token === undefined ? {} : { authorization: `Bearer ${token}` };
  }
}

function mayPass({ status, problem }: Answer): boolean {
  if (status === 409) {
    return problem !== 'idempotency-key-reused' && problem?.endsWith('-voided') !== true;
  }
  return status === 408 || status === 425 || status === 429 || status >= 500;
}

function objectOf(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}

const within = (limitMs = CALL_TIMEOUT_MS): AbortSignal => AbortSignal.timeout(limitMs);
