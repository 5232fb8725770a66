import { setTimeout } from 'node:timers/promises';

export interface Pace {
  /** From the end of one time to the next. */
  readonly intervalMs: number;
  /** The same where it failed. */
  readonly retryMs: number;
}

/**
 * Does something again and again, also where it fails.
 *
 * @param signal ends it.
 */
export async function keepDoing(
  act: () => Promise<void>,
  { intervalMs, retryMs }: Pace,
  onError: (error: unknown) => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    let waitMs = intervalMs;
    try {
      await act();
    } catch (error) {
      waitMs = retryMs;
      onError(error);
    }
    await setTimeout(waitMs, undefined, { signal }).catch(() => undefined);
  }
}
