import { isFinal } from '../saga/model/index.js';
import { within } from '../util/within.js';
import { CallError } from './http.js';
import type { OrderDocument } from './order.js';

/** The reconnect delay doubles, so a restart is noticed quickly and a long outage causes few requests. */
const FIRST_RETRY_MS = 500;
const MAX_RETRY_MS = 5_000;

/** The API sends a heartbeat every 15 s, so a stream that is silent for this long is dead. */
const MAX_SILENCE_MS = 40_000;

export type Link = 'connecting' | 'live' | 'lost' | 'ended';

export interface WatchedOrder {
  readonly orderId: string;
  readonly token: string;
  /** Base address of the API. */
  readonly base: string;
}

export interface Watcher {
  readonly onDocument: (order: OrderDocument) => void;
  readonly onLink: (link: Link) => void;
}

/**
 * Follows an order until it ends, and reconnects if necessary. It uses `fetch` because `EventSource` cannot send a
 * token.
 *
 * @throws CallError if the API rejects the token, or has no such order for it.
 */
export async function watchOrder(
  order: WatchedOrder,
  { onDocument, onLink }: Watcher,
  signal: AbortSignal,
): Promise<void> {
  const isOver = (): boolean => signal.aborted;
  let lastId: string | undefined;
  let retryMs = FIRST_RETRY_MS;
  while (!isOver()) {
    try {
      if (await followOnce()) {
        onLink('ended');
        return;
      }
      // The API ends each stream after some minutes.
      retryMs = FIRST_RETRY_MS;
    } catch (error) {
      if (error instanceof CallError) throw error;
      if (!isOver()) onLink('lost');
    }
    if (isOver()) return;
    await pause(retryMs, signal);
    retryMs = Math.min(retryMs * 2, MAX_RETRY_MS);
  }

  /** One connection. @returns whether the order has ended. */
  async function followOnce(): Promise<boolean> {
    const response = await open(order, lastId, signal);
    if (response.status === 204) return true;
    onLink('live');
    for await (const { id, data } of eventsIn(response)) {
      retryMs = FIRST_RETRY_MS;
      const document = JSON.parse(data) as OrderDocument;
      lastId = id;
      onDocument(document);
      if (isFinal(document.status)) return true;
    }
    return false;
  }
}

async function open(
  { orderId, token, base }: WatchedOrder,
  lastId: string | undefined,
  signal: AbortSignal,
): Promise<Response> {
  const response = await fetch(`${base}/orders/${encodeURIComponent(orderId)}/events`, {
    headers: {
      authorization: `Bearer ${token}`,
      ...(lastId === undefined ? {} : { 'last-event-id': lastId }),
    },
    signal,
  });
  const isRejected = [401, 403, 404].includes(response.status);
  if (isRejected) throw new CallError(response.status, 'There is no such order for this token.');
  if (!response.ok) throw new Error(`returned ${response.status}`);
  return response;
}

async function* eventsIn(response: Response): AsyncGenerator<{ id: string; data: string }> {
  if (response.body === null) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  try {
    for (;;) {
      const { done, value } = await within(MAX_SILENCE_MS, reader.read());
      if (done) return;
      text += value;
      const blocks = text.split('\n\n');
      text = blocks.pop() ?? '';
      for (const block of blocks) {
        const id = field('id', block);
        const data = field('data', block);
        if (id !== undefined && data !== undefined) yield { id, data };
      }
    }
  } finally {
    void reader.cancel().catch(() => undefined);
  }
}

/** Splits at line feeds. A regular expression would also end a line at U+2028, which a SKU may contain. */
function field(name: string, block: string): string | undefined {
  const start = `${name}: `;
  const line = block.split('\n').find((text) => text.startsWith(start));
  return line?.slice(start.length);
}

/** Resolves early if the signal is aborted. */
function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, delayMs);
    signal.addEventListener('abort', end);
  });
}
