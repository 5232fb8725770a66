import type { Client, ClientStore } from '../../platform/tokens/client-store.ts';

/** A revoked token may work for this long. Without the cache, every request would query Postgres. */
const CACHE_MS = 2_000;

/** A full cache takes about 3 MB. Beyond this, the oldest entry is evicted. */
const MAX_CACHED = 10_000;

interface CacheEntry {
  readonly client: Client;
  readonly readAtMs: number;
}

export type StoredTokens = ReturnType<typeof createStoredTokens>;

/**
 * Looks up tokens in Postgres and caches them for two seconds. Only valid tokens are cached, so a new token works at
 * once and guesses use no memory.
 *
 * The lookup is by digest, so its timing reveals nothing about a token.
 *
 * @param nowMs a monotonic clock. Setting the clock back must not revive a revoked token.
 */
export function createStoredTokens(
  store: Pick<ClientStore, 'find'>,
  nowMs = () => performance.now(),
) {
  const cache = new Map<string, CacheEntry>();
  const inFlight = new Map<string, Promise<Client | undefined>>();
  return { find };

  /**
   * Returns the owner of the token with this digest, or undefined.
   *
   * @param beforeUnknown is called before Postgres is queried for a token that is not in the cache.
   * @throws the store's error. An expired cache entry is never used instead.
   */
  async function find(digest: string, beforeUnknown: () => void): Promise<Client | undefined> {
    const found = cache.get(digest);
    if (found !== undefined && nowMs() - found.readAtMs < CACHE_MS) return found.client;
    if (found === undefined) beforeUnknown();
    // Concurrent requests with the same token share one query.
    return inFlight.get(digest) ?? lookUp(digest);
  }

  function lookUp(digest: string): Promise<Client | undefined> {
    // Take the time before the query, so that a slow response does not extend the life of a revoked token.
    const readAtMs = nowMs();
    const lookup = store.find(digest).then((client) => {
      cache.delete(digest);
      if (client !== undefined) remember(digest, { client, readAtMs });
      return client;
    });
    inFlight.set(digest, lookup);
    const forget = (): void => void inFlight.delete(digest);
    lookup.then(forget, forget);
    return lookup;
  }

  function remember(digest: string, one: CacheEntry): void {
    cache.set(digest, one);
    // A Map keeps the order of insertion: its first key is the one that was read longest ago.
    const [oldest] = cache.keys();
    if (cache.size > MAX_CACHED && oldest !== undefined) cache.delete(oldest);
  }
}
