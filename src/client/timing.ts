/** How long the API is asked to hold a request until it has the outcome. */
export const DEFAULT_WAIT_SECONDS = 10;

const FIRST_RETRY_MS = 250;
const MAX_RETRY_MS = 5_000;

/** A longer timer would fire at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** The delay doubles, so a restart is noticed quickly and a long outage causes few requests. */
export const backoffMs = (retries: number): number =>
  Math.min(FIRST_RETRY_MS * 2 ** retries, MAX_RETRY_MS) * (1 - Math.random() / 2);

/** @returns 0 without a usable `Retry-After`. A date counts from the server's clock, if it is known. */
export function retryAfterMs(headers: Headers | undefined): number {
  const value = headers?.get('retry-after') ?? '';
  if (/^\d+(\.\d+)?$/.test(value)) return Number(value) * 1_000;
  const now = parseDate(headers?.get('date') ?? '') || Date.now();
  return Math.max(parseDate(value) - now || 0, 0);
}

/** HTTP's asctime form names no zone. It is in GMT, but `Date.parse` would take it for local time. */
const parseDate = (value: string): number =>
  Date.parse(value.replace(/ \d+:\d\d:\d\d \d{4}$/, '$& GMT'));

/** Runs `work` with a signal that aborts with `outer`, or after the timeout. It leaves no timer or listener behind. */
export async function withTimeout<T>(
  timeoutMs: number,
  outer: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const forward = (): void => controller.abort(outer?.reason);
  const expire = (): void =>
    controller.abort(new DOMException(`Timed out after ${timeoutMs} ms.`, 'TimeoutError'));
  const timer = timeoutMs > MAX_TIMER_MS ? undefined : setTimeout(expire, timeoutMs);
  if (outer?.aborted) forward();
  outer?.addEventListener('abort', forward);
  try {
    return await work(controller.signal);
  } finally {
    clearTimeout(timer);
    outer?.removeEventListener('abort', forward);
  }
}

/** Resolves early if the signal is aborted. */
export const pause = (delayMs: number, outer: AbortSignal | undefined): Promise<void> =>
  withTimeout(delayMs, outer, async (signal) => {
    if (!signal.aborted) await new Promise((end) => signal.addEventListener('abort', end));
  });
