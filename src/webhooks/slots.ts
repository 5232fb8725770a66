/** Limits a worker's requests in flight. Each holds one of the activity slots that orders need too. */

export const SLOTS_PER_ENDPOINT = 10;

/** An event type that keeps failing gets no slot above this number. The rest stay free for the accepted types. */
export const SLOTS_WHILE_FAILING = 5;

/** Above this number, only an endpoint with nothing in flight gets a slot. Hanging receivers cannot take them all. */
const SHARED_SLOTS = 40;
const MAX_SLOTS = 100;

/** Returns the function that frees the slot, or undefined if there is none. */
export type TakeSlot = (endpointId: string, isFailing?: boolean) => (() => void) | undefined;

export function createSlots(): TakeSlot {
  const taken = new Set<{ readonly endpointId: string }>();
  return (endpointId, isFailing = false) => {
    const own = [...taken].filter((slot) => slot.endpointId === endpointId).length;
    const limit = own === 0 ? MAX_SLOTS : SHARED_SLOTS;
    if (own >= (isFailing ? SLOTS_WHILE_FAILING : SLOTS_PER_ENDPOINT) || taken.size >= limit)
      return undefined;
    const slot = { endpointId };
    taken.add(slot);
    return () => void taken.delete(slot);
  };
}
