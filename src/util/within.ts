/**
 * Awaits a promise with a timeout. After the timeout the promise keeps running, and its result is ignored.
 *
 * @throws what `timeoutError` returns, or the promise's own rejection.
 */
export async function within<T>(
  limitMs: number,
  promise: Promise<T>,
  timeoutError = () => new Error(`no answer within ${limitMs} ms`),
): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeout = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(timeoutError()), limitMs);
  });
  try {
    return await Promise.race([promise, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
