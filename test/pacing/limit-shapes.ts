/** How a service counts its calls. Each function returns whether a call is served. */

export function fixedWindow(calls: number, windowMs: number) {
  const counts: number[] = [];
  return () => {
    const window = Math.floor(performance.now() / windowMs);
    counts[window] = (counts[window] ?? 0) + 1;
    return counts[window] <= calls;
  };
}

/** A sliding window, which a rejected call uses up like a served one. */
export function countingRejections(calls: number, windowMs: number) {
  let recent: number[] = [];
  return () => {
    recent = [...recent.filter((atMs) => atMs > performance.now() - windowMs), performance.now()];
    return recent.length <= calls;
  };
}
