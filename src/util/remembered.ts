/** Makes a read that repeats its last result, or its last error, for a while. Concurrent callers share one read. */
export function remembered<T>(
  read: () => Promise<T>,
  { resultMs, errorMs }: { readonly resultMs: number; readonly errorMs: number },
): () => Promise<T> {
  let last: Promise<T> | undefined;
  let expiresMs = 0;
  const expireIn = (ms: number) => (): void => void (expiresMs = performance.now() + ms);
  return () => {
    if (last !== undefined && performance.now() < expiresMs) return last;
    expiresMs = Infinity;
    last = read();
    last.then(expireIn(resultMs), expireIn(errorMs));
    return last;
  };
}
