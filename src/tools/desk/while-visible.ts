import { useEffect } from 'preact/hooks';
import type { Inputs } from 'preact/hooks';

/**
 * Acts while somebody can see the page, from anew each time it is shown; what was begun ends with the signal. A browser
 * has six connections to a host for all its tabs: hidden ones that kept theirs would leave none for an order.
 */
export function useWhileVisible(act: (signal: AbortSignal) => void, inputs: Inputs): void {
  useEffect(() => {
    let stopping = new AbortController();
    const follow = (): void => {
      stopping.abort();
      if (document.hidden) return;
      stopping = new AbortController();
      act(stopping.signal);
    };
    follow();
    document.addEventListener('visibilitychange', follow);
    return () => {
      document.removeEventListener('visibilitychange', follow);
      stopping.abort();
    };
  }, inputs);
}

/** Acts at once, and again and again until the signal. */
export function repeat(act: () => void, everyMs: number, signal: AbortSignal): void {
  act();
  const timer = setInterval(act, everyMs);
  signal.addEventListener('abort', () => clearInterval(timer));
}
