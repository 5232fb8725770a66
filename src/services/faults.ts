import { setTimeout as sleep } from 'node:timers/promises';
import { Type } from 'typebox';
import type { Static } from 'typebox';

/** The operations of both services, so that the same list of faults can be sent to either. */
export const OPERATIONS = ['charge', 'capture', 'refund', 'reserve', 'release'] as const;
export type Operation = (typeof OPERATIONS)[number];

const FAULT_KINDS = ['error-before', 'drop-before', 'drop-after', 'delay-after', 'hold'] as const;

/** The default delay is long enough to notice, and shorter than a caller's timeout. */
const DEFAULT_DELAY_MS = 1_000;
/** The longest delay is longer than any caller's timeout. The limit keeps a typo from holding a socket for a day. */
const MAX_DELAY_MS = 600_000;
const DEFAULT_STATUS = 500;

export const Fault = Type.Object(
  {
    operation: Type.Enum(OPERATIONS),
    /** Default: all orders, unless the fault has a `description`. */
    orderId: Type.Optional(Type.String({ minLength: 1, maxLength: 64 })),
    /**
     * Names an order that has no ID yet. The fault affects nothing until a charge has this description, and then gets
     * that charge's `orderId`.
     */
    description: Type.Optional(Type.String({ minLength: 1, maxLength: 255 })),
    fault: Type.Enum(FAULT_KINDS),
    /** How many calls it affects. Default: all calls until it is removed. */
    times: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000_000 })),
    /** The delay of the fault `delay-after`. */
    delayMs: Type.Optional(Type.Integer({ minimum: 0, maximum: MAX_DELAY_MS })),
    /** The status of the fault `error-before`: an error, or a redirect that the caller must not follow. */
    status: Type.Optional(Type.Integer({ minimum: 300, maximum: 599 })),
  },
  { additionalProperties: false },
);
export type Fault = Static<typeof Fault>;

/** The list is bounded because every call scans it. */
export const FaultList = Type.Array(Fault, { maxItems: 1_000 });

/** A `released` call takes effect. A `closed` one is dropped, because the service is shutting down. */
type HoldEnd = 'released' | 'closed';

export interface HeldCall {
  readonly end: HoldEnd;
  /** Call it when the effect has finished or failed. A release waits for it. */
  readonly done: () => void;
}

/** What a fault does to one call. */
export type AppliedFault =
  | { readonly kind: 'error-before'; readonly status: number }
  | { readonly kind: 'drop-before' | 'drop-after' | 'hold' }
  | { readonly kind: 'delay-after'; readonly delayMs: number };

export type Faults = ReturnType<typeof createFaults>;

/**
 * The faults to inject and the calls that are held. Both are in memory. A restart clears the faults, and drops held
 * calls without an effect.
 */
export function createFaults() {
  let faults: Fault[] = [];
  let waiting: { readonly orderId: string; readonly resume: (end: HoldEnd) => Promise<void> }[] =
    [];
  const closing = new AbortController();

  return {
    /** Replaces the list; calls that are held stay held. */
    replace(list: readonly Fault[]): void {
      faults = list.map((fault) => ({ ...fault }));
    },

    /** The faults. `times` is the remaining count, and 0 if the fault is used up. */
    list: (): readonly Fault[] => faults,

    /** Gives the faults that wait for this description their order. */
    identify(orderId: string, description: string): void {
      for (const fault of faults) if (fault.description === description) fault.orderId ??= orderId;
    },

    /** Returns the first matching fault that is not used up, and decrements its `times`. */
    take(operation: Operation, orderId: string): AppliedFault | undefined {
      const fault = faults.find(
        (one) => one.operation === operation && affects(one, orderId) && one.times !== 0,
      );
      if (fault === undefined) return undefined;
      if (fault.times !== undefined) fault.times -= 1;
      return toAppliedFault(fault);
    },

    /** Waits for a release or the shutdown. It keeps waiting if the client disconnects. */
    hold(orderId: string): Promise<HeldCall> {
      if (closing.signal.aborted) return Promise.resolve({ end: 'closed', done: () => undefined });
      return new Promise((resolveHold) => {
        const resume = (end: HoldEnd): Promise<void> =>
          new Promise((done) => resolveHold({ end, done }));
        waiting.push({ orderId, resume });
      });
    },

    /** Releases the calls that are held now, of one order or of all. @returns their number, after their effects have finished. */
    async release(orderId?: string): Promise<number> {
      const released = waiting.filter((one) => one.orderId === (orderId ?? one.orderId));
      waiting = waiting.filter((one) => !released.includes(one));
      await Promise.all(released.map(({ resume }) => resume('released')));
      return released.length;
    },

    /** Sleeps, but ends at the shutdown so that a delayed response does not hold it up. */
    async delay(delayMs: number): Promise<void> {
      await sleep(delayMs, undefined, { signal: closing.signal }).catch(() => undefined);
    },

    /** Ends all delays and drops the held calls without an effect. Their callers get no response and will retry. */
    close(): void {
      closing.abort();
      const dropped = waiting;
      waiting = [];
      for (const { resume } of dropped) void resume('closed');
    },
  };
}

const affects = (fault: Fault, orderId: string): boolean =>
  fault.orderId === undefined ? fault.description === undefined : fault.orderId === orderId;

function toAppliedFault({ fault, status, delayMs }: Fault): AppliedFault {
  switch (fault) {
    case 'error-before':
      return { kind: fault, status: status ?? DEFAULT_STATUS };
    case 'delay-after':
      return { kind: fault, delayMs: delayMs ?? DEFAULT_DELAY_MS };
    default:
      return { kind: fault };
  }
}
