import { ApplicationFailure } from '@temporalio/common';

/** A third party with its own booking IDs and no tombstones. @param hasKeys whether it replays a key's first booking. */
export function createVendor(hasKeys = false) {
  const bookings: { ref: string; key: string; isLive: boolean }[] = [];
  const find = (key: string) => Promise.resolve(bookings.find((one) => one.key === key));
  return {
    bookings,
    find,
    live: (prefix = '') =>
      bookings.filter(({ key, isLive }) => isLive && key.startsWith(prefix)).length,
    book: async (key: string, what = '') => {
      if (what.includes('nobody')) throw ApplicationFailure.nonRetryable('no', 'SoldOut', { what });
      const first = hasKeys ? await find(key) : undefined;
      if (first === undefined) bookings.push({ ref: `B${bookings.length}`, key, isLive: true });
      return { ref: (first ?? bookings.at(-1)!).ref };
    },
    cancel: ({ ref }: { ref: string }) => {
      bookings.find((one) => one.ref === ref)!.isLive = false;
      return Promise.resolve();
    },
  };
}
