import { setTimeout } from 'node:timers/promises';

const RETRY_MS = 2_000;

interface Logger {
  warn(fields: { readonly err: unknown }, message: string): void;
}

/**
 * Runs `act` until it succeeds, and logs a warning after each failure.
 *
 * @param what completes "cannot", as in "reach Temporal".
 * @returns undefined if `signal` has aborted first.
 */
export async function keepTrying<T>(
  what: string,
  act: () => Promise<T>,
  logger: Logger,
  signal: AbortSignal,
): Promise<T | undefined> {
  while (!signal.aborted) {
    try {
      return await act();
    } catch (err) {
      logger.warn({ err }, `cannot ${what}; retrying in ${RETRY_MS} ms`);
      await setTimeout(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
  }
  return undefined;
}
