/** A rate limit that allows a burst of one second's calls. @returns whether a call may be made now. */
export function tokenBucket(perSecond: number): () => boolean {
  let tokens = perSecond;
  let countedAtMs = performance.now();
  return () => {
    const nowMs = performance.now();
    tokens = Math.min(perSecond, tokens + ((nowMs - countedAtMs) / 1_000) * perSecond);
    countedAtMs = nowMs;
    if (tokens < 1) return false;
    tokens -= 1;
    return true;
  };
}
