import { normalizeIP } from '@fastify/rate-limit';
import type { FastifyRequest } from 'fastify';
import { Problem } from '../../platform/http/problem.ts';
import { API_PROBLEMS } from '../problems.ts';

const MINUTE_MS = 60_000;

/** With more callers than this, the one that was seen longest ago loses its count. */
const MAX_COUNTED = 20_000;

/** Counts requests in this process. Every method throws a Problem `rate-limited` if the limit is exceeded. */
export interface RateLimits {
  /** Counts an authenticated request by client and address. Reads have their own counter. */
  readonly countKnown: (request: FastifyRequest, client: string) => void;
  /** Counts a request by address. */
  readonly countUnknown: (request: FastifyRequest) => void;
  /** Checks the address's limit without counting the request. */
  readonly checkUnknown: (request: FastifyRequest) => void;
}

/** @param perMinute applies separately to a client's reads, to its other requests, and to an address without a token. */
export function createRateLimits(perMinute: number): RateLimits {
  const known = createCounter(perMinute);
  const unknown = createCounter(perMinute);
  return {
    countKnown: (request, client) => {
      // A client that polls too often can still place orders.
      const kind = ['GET', 'HEAD'].includes(request.method) ? 'reads' : 'others';
      known.count(`${kind} ${client} ${addressOf(request)}`);
    },
    countUnknown: (request) => unknown.count(addressOf(request)),
    checkUnknown: (request) => unknown.check(addressOf(request)),
  };
}

/**
 * Counts each caller's requests in a one-minute window that starts with its first request. Both methods throw a Problem
 * `rate-limited` if the limit is exceeded.
 *
 * @param now a monotonic clock. If the clock could be set back, callers would stay blocked for that much longer.
 */
export function createCounter(perMinute: number, now = (): number => performance.now()) {
  /** Each caller's current minute, with the least recently seen caller first. */
  const minutes = new Map<string, { count: number; readonly endsAt: number }>();

  const minuteOf = (caller: string) => {
    const minute = minutes.get(caller);
    return minute !== undefined && now() < minute.endsAt ? minute : undefined;
  };
  const check = (caller: string): void => {
    const minute = minuteOf(caller);
    if (minute === undefined || minute.count <= perMinute) return;
    throw rateLimited(Math.ceil((minute.endsAt - now()) / 1_000));
  };
  return {
    check,
    count(caller: string): void {
      const minute = minuteOf(caller) ?? { count: 0, endsAt: now() + MINUTE_MS };
      minute.count += 1;
      minutes.delete(caller);
      minutes.set(caller, minute);
      const [oldest = caller] = minutes.keys();
      if (minutes.size > MAX_COUNTED) minutes.delete(oldest);
      check(caller);
    },
  };
}

/** Drops the port, which some proxies add and which differs per connection. A disconnected client has no address. */
const addressOf = ({ ip }: { readonly ip?: string }): string =>
  normalizeIP((ip ?? '').replace(/^(?:\[(.+)\]|([\d.]+)):\d+$/, '$1$2'));

const rateLimited = (seconds: number): Problem =>
  new Problem(API_PROBLEMS['rate-limited'], {
    headers: { 'retry-after': String(Math.max(1, seconds)) },
  });
