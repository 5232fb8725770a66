import { setTimeout } from 'node:timers/promises';

export interface Pace {
  /** The pause after a successful run. */
  readonly intervalMs: number;
  /** The pause after a failed run. */
  readonly retryMs: number;
}

/** Runs `act` repeatedly until `signal` aborts. It passes errors to `onError` and continues. */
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
