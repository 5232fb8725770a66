import { Readable } from 'node:stream';
import type { OrderEvent } from './order-watch.ts';

/** How long a client waits before it reconnects. This covers the gap in a rolling deployment. */
const RETRY_MS = 1_000;

export interface EventStream {
  readonly readable: Readable;
  readonly show: (event: OrderEvent) => void;
  readonly end: () => void;
  /** Sends a heartbeat, unless the reader has unread data. */
  readonly beat: () => void;
}

/**
 * One reader's stream. It buffers at most one event. A newer event replaces an unread one, so a slow reader gets the
 * latest state.
 */
export function createEventStream(): EventStream {
  // This field is sent with the first chunk, whether or not that has an event.
  let retryField = `retry: ${RETRY_MS}\n`;
  let next: string | undefined = '\n';
  let isLast = false;
  let isWanted = false;
  const flush = (): void => {
    if (!isWanted) return;
    if (next !== undefined) {
      isWanted = false;
      const text = retryField + next;
      retryField = '';
      next = undefined;
      readable.push(text);
    } else if (isLast) {
      isWanted = false;
      readable.push(null);
    }
  };
  const readable = new Readable({
    // No read-ahead: an event is pushed only when the reader is ready.
    highWaterMark: 0,
    read: () => {
      isWanted = true;
      flush();
    },
  });
  return {
    readable,
    show: ({ text, isFinal }) => {
      if (isLast) return;
      next = text;
      isLast = isFinal;
      flush();
    },
    end: () => {
      isLast = true;
      flush();
    },
    beat: () => {
      if (isWanted) {
        next ??= ':\n\n';
        flush();
      }
    },
  };
}
