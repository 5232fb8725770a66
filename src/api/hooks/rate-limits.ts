import { normalizeIP } from '@fastify/rate-limit';
import type { FastifyRequest } from 'fastify';
import { Problem } from '../../platform/http/problem.js';
import { API_PROBLEMS } from '../problems.js';

const MINUTE_MS = 60_000;

/** 20,000 callers are counted at a time; beyond that the one seen longest ago begins anew. */
const MAX_COUNTED = 20_000;

/** Counts requests in this process. Every method throws a Problem `rate-limited` where there were too many. */
export interface RateLimits {
  /** Counts a request of a client that is known, by client and address; reads apart from the rest. */
  readonly countKnown: (request: FastifyRequest, client: string) => void;
  /** Counts a request of nobody that is known, by address. */
  readonly countUnknown: (request: FastifyRequest) => void;
  /** Refuses where there were too many of those, and counts nothing. */
  readonly refuseUnknown: (request: FastifyRequest) => void;
}

/** @param perMinute applies separately to a client's reads, to its other requests, and to an address without a token. */
export function createRateLimits(perMinute: number): RateLimits {
  const known = createCounter(perMinute);
  const unknown = createCounter(perMinute);
  return {
    countKnown: (request, client) => {
      // Who follows open orders too closely can still place new ones.
      const kind = ['GET', 'HEAD'].includes(request.method) ? 'reads' : 'others';
      known.count(`${kind} ${client} ${addressOf(request)}`);
    },
    countUnknown: (request) => unknown.count(addressOf(request)),
    refuseUnknown: (request) => unknown.refuse(addressOf(request)),
  };
}

/**
 * Counts the requests of each caller, by the minute that begins with its first one. Both methods throw a Problem
 * `rate-limited` where there were too many.
 *
 * @param now a steady clock: by one that is set back, callers would be refused for as long as it was set.
 */
export function createCounter(perMinute: number, now = (): number => performance.now()) {
  /** By caller, the one seen longest ago first. */
  const minutes = new Map<string, { count: number; readonly endsAt: number }>();

  const minuteOf = (caller: string) => {
    const minute = minutes.get(caller);
    return minute !== undefined && now() < minute.endsAt ? minute : undefined;
  };
  const refuse = (caller: string): void => {
    const minute = minuteOf(caller);
    if (minute === undefined || minute.count <= perMinute) return;
    throw rateLimited(Math.ceil((minute.endsAt - now()) / 1_000));
  };
  return {
    refuse,
    count(caller: string): void {
      const minute = minuteOf(caller) ?? { count: 0, endsAt: now() + MINUTE_MS };
      minute.count += 1;
      minutes.delete(caller);
      minutes.set(caller, minute);
      const [oldest = caller] = minutes.keys();
      if (minutes.size > MAX_COUNTED) minutes.delete(oldest);
      refuse(caller);
    },
  };
}

/** Some proxies name the port too, another for each connection; and a client that has left has no address. */
const addressOf = ({ ip }: { readonly ip?: string }): string =>
  normalizeIP((ip ?? '').replace(/^(?:\[(.+)\]|([\d.]+)):\d+$/, '$1$2'));

const rateLimited = (seconds: number): Problem =>
  new Problem(API_PROBLEMS['rate-limited'], {
    headers: { 'retry-after': String(Math.max(1, seconds)) },
  });
