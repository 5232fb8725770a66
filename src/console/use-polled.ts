import { useRef, useState } from 'preact/hooks';
import { reasonOf } from '../util/reason-of.ts';
import { useWhileVisible } from './while-visible.ts';

export interface Polled<T> {
  /** The last result for this key. It stays while later loads fail. */
  readonly data: T | undefined;
  /** Why the last load failed, or an empty string. */
  readonly failure: string;
  readonly reload: () => void;
}

/**
 * Polls while the page is visible, one load at a time.
 *
 * @param key names what is loaded. Data of an earlier key is never returned.
 */
export function usePolled<T>(
  key: string,
  load: (signal: AbortSignal) => Promise<T>,
  intervalMs: (data: T | undefined) => number,
): Polled<T> {
  const [state, setState] = useState<{ key: string; data?: T | undefined; failure: string }>();
  const wake = useRef<() => void>(undefined);

  useWhileVisible(
    (signal) => {
      async function poll(): Promise<void> {
        while (!signal.aborted) {
          // The promise is set before the load, so that a reload during it is not lost.
          const woken = new Promise<void>((resolve) => (wake.current = resolve));
          const data = await loadOnce();
          await Promise.race([
            woken,
            new Promise((resolve) => setTimeout(resolve, intervalMs(data))),
          ]);
        }
      }
      async function loadOnce(): Promise<T | undefined> {
        try {
          const data = await load(signal);
          if (!signal.aborted) setState({ key, data, failure: '' });
          return data;
        } catch (error) {
          const failure = reasonOf(error);
          if (!signal.aborted)
            setState((last) => ({ ...(last?.key === key && last), key, failure }));
          return undefined;
        }
      }
      void poll();
    },
    [key],
  );

  const current = state?.key === key ? state : undefined;
  return { data: current?.data, failure: current?.failure ?? '', reload: () => wake.current?.() };
}
