/** What can go wrong with one request to the fake Stripe. */
import { tokenBucket } from '../token-bucket.ts';

export const READS = [
  'retrieve',
  'list',
  'search',
  'list-refunds',
  'retrieve-refund',
  'retrieve-charge',
  'list-disputes',
  'retrieve-dispute',
  'list-events',
  'account',
] as const;

export type Operation =
  | (typeof READS)[number]
  | 'create'
  | 'confirm'
  | 'capture'
  | 'cancel'
  | 'refund'
  | 'create-token'
  | 'create-method';

export const FAULTS = [
  /** 429. Nothing happens, and nothing is stored under the key. */
  'rate-limit',
  /** 409 `idempotency_key_in_use`. Nothing happens. */
  'key-in-use',
  /** 500, stored under the key. Nothing happens. */
  'error-before',
  /** 500, stored under the key, though the request took effect. */
  'error-after',
  /** The connection is cut, and nothing happens. */
  'lost-request',
  /** The connection is cut after the request took effect. */
  'lost-response',
  /** The connection is cut, and the request takes effect later: at `deliverLate()`, or within 50 ms if it is random. */
  'late',
] as const;
export type Fault = (typeof FAULTS)[number];

export interface RandomFaults {
  readonly seed: number;
  /** The share of requests that fail, from 0 to 1. */
  readonly rate: number;
  /**
   * Default: all. A refund that gets `error-before` can never be resent, so it needs an operator.
   */
  readonly kinds?: readonly Fault[];
  /** Excludes specific combinations. */
  readonly except?: (operation: Operation, fault: Fault) => boolean;
}

export interface RateLimit {
  readonly perSecond: number;
  /** Default: one limit for all calls, as in a sandbox. */
  readonly isPerEndpoint?: boolean;
}

interface PlannedFault {
  readonly operation: Operation;
  readonly fault: Fault;
  /** Only a request with this `payment_intent` parameter gets the fault. */
  readonly intentId: string | undefined;
}

export function createFaults(initial: RandomFaults | undefined) {
  const planned: PlannedFault[] = [];
  let random = initial;
  let state = initial?.seed ?? 0;
  let limit: RateLimit | undefined;
  const buckets = new Map<string, () => boolean>();

  /** Mulberry32. */
  function next(): number {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), state | 1);
    bits ^= bits + Math.imul(bits ^ (bits >>> 7), bits | 61);
    return ((bits ^ (bits >>> 14)) >>> 0) / 2 ** 32;
  }

  function exceedsLimit(operation: Operation): boolean {
    if (limit === undefined) return false;
    const name = limit.isPerEndpoint ? operation : 'all';
    const mayCall = buckets.get(name) ?? tokenBucket(limit.perSecond);
    buckets.set(name, mayCall);
    return !mayCall();
  }

  return {
    setLimit(next: RateLimit | undefined): void {
      limit = next;
      buckets.clear();
    },
    plan(operation: Operation, fault: Fault, times = 1, intentId?: string): void {
      for (let count = 0; count < times; count += 1) planned.push({ operation, fault, intentId });
    },
    setRandom(faults: RandomFaults | undefined): void {
      random = faults;
      state = faults?.seed ?? 0;
    },
    clear(): void {
      planned.length = 0;
      random = undefined;
      limit = undefined;
    },
    take(
      operation: Operation,
      intentId: string | undefined,
    ): { readonly fault: Fault; readonly isRandom: boolean } | undefined {
      if (exceedsLimit(operation)) return { fault: 'rate-limit', isRandom: false };
      const index = planned.findIndex(
        (one) =>
          one.operation === operation && (one.intentId === undefined || one.intentId === intentId),
      );
      if (index >= 0) return { fault: planned.splice(index, 1)[0]!.fault, isRandom: false };
      if (random === undefined || next() >= random.rate) return undefined;
      const { kinds = FAULTS, except } = random;
      const fault = kinds[Math.floor(next() * kinds.length)]!;
      return except?.(operation, fault) === true ? undefined : { fault, isRandom: true };
    },
  };
}
