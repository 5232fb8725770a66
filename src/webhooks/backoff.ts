import { retryAfterMs } from '../platform/http/retry-after.ts';
import { MAX_RETRY_DELAY_MS } from '../workflows/deliver-webhook.ts';

const FIRST_DELAY_MS = 5_000;

/** Takes up to a quarter off, so that deliveries that failed together are not retried together. */
export const withJitter = (ms: number): number => Math.round(ms * (1 - Math.random() / 4));

/** The delay after a round's nth failed attempt. The receiver's `Retry-After` can only lengthen it. */
export function retryDelayMs(failures: number, retryAfter = ''): number {
  const backoffMs = withJitter(Math.min(FIRST_DELAY_MS * 2 ** (failures - 1), MAX_RETRY_DELAY_MS));
  const standardMs = retryAfterMs(retryAfter);
  // A receiver may also send a date in another form, such as ISO 8601.
  const askedMs = Number.isNaN(standardMs) ? Date.parse(retryAfter) - Date.now() : standardMs;
  return askedMs > backoffMs ? Math.min(askedMs, MAX_RETRY_DELAY_MS) : backoffMs;
}
