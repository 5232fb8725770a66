/** Limits a worker's requests in flight. */

export const SLOTS_PER_ENDPOINT = 10;

/** The event types that keep failing share this many of them. The rest stay free for the accepted types. */
export const SLOTS_WHILE_FAILING = 5;

/**
 * These limit retries only, because each holds one of the activity slots that orders need too. Above the first number,
 * only an endpoint with no retry in flight gets a slot, so hanging receivers cannot take them all.
 */
const SHARED_SLOTS = 40;
const MAX_SLOTS = 100;

type Holder = 'activity' | 'dispatcher';

/** Returns the function that frees the slot, or undefined if there is none. */
export type TakeSlot = (
  endpointId: string,
  isFailing?: boolean,
  holder?: Holder,
) => (() => void) | undefined;

export function createSlots(): TakeSlot {
  const taken = new Set<{
    readonly endpointId: string;
    readonly isFailing: boolean;
    readonly holder: Holder;
  }>();
  return (endpointId, isFailing = false, holder = 'activity') => {
    const own = [...taken].filter((slot) => slot.endpointId === endpointId);
    if (own.length >= SLOTS_PER_ENDPOINT) return undefined;
    const failing = own.filter((slot) => slot.isFailing);
    if (isFailing && failing.length >= SLOTS_WHILE_FAILING) return undefined;
    const retries = [...taken].filter((slot) => slot.holder === 'activity');
    const limit = own.some((slot) => slot.holder === 'activity') ? SHARED_SLOTS : MAX_SLOTS;
    if (holder === 'activity' && retries.length >= limit) return undefined;
    const slot = { endpointId, isFailing, holder };
    taken.add(slot);
    return () => void taken.delete(slot);
  };
}
