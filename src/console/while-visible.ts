import { useEffect } from 'preact/hooks';
import type { Inputs } from 'preact/hooks';

/**
 * Starts work each time the page becomes visible, and aborts it when the page is hidden. A browser has six
 * connections to a host for all its tabs, so hidden tabs must not keep theirs.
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
