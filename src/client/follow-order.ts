/** Reads an order's event stream. It uses `fetch`, because `EventSource` cannot send a token. */
import { isRejection, readResponse } from './connection.ts';
import type { Connection } from './connection.ts';
import { OrderSagaError, problemOf, problemText, slugOf } from './errors.ts';
import {
  certificateProblem,
  isRenderSignal,
  MAX_CERTIFICATE_FAILURES,
  textOf,
  unreachableText,
} from './fetching.ts';
import { orderPath } from './paths.ts';
import type { Order } from './schemas.ts';
import { backoffMs, pause, retryAfterMs, withTimeout } from './timing.ts';
import type { ApiResponse, CallOptions } from './types.ts';

/** The API sends a heartbeat every 15 s, so a stream that is silent for this long is dead. */
const MAX_SILENCE_MS = 40_000;

export interface WatchOptions extends Omit<CallOptions, 'maxRetries'> {
  /** Short-lived states may be skipped, and `nextAction` is always null. */
  readonly onChange?: (order: Order) => void;
  readonly onConnection?: (state: 'live' | 'lost') => void;
}

export const hasEnded = ({ status }: Order): boolean =>
  status === 'confirmed' || status === 'cancelled';

/** @returns the order once it has ended, or undefined if the signal is aborted. */
export async function followOrder(
  api: Connection,
  orderId: string,
  { signal, onChange, onConnection }: WatchOptions,
): Promise<Order | undefined> {
  const path = `${orderPath(orderId)}/events`;
  let lastId: string | undefined;
  let isUntrusted = true;
  for (let retries = 0; !signal?.aborted; retries += 1) {
    let lastResponse: ApiResponse | undefined;
    const headers = lastId === undefined ? {} : { 'last-event-id': lastId };
    for await (const item of connectOnce(api, path, headers, signal)) {
      const cause = item !== 'live' && 'cause' in item ? item.cause : undefined;
      isUntrusted &&= certificateProblem(cause) !== undefined;
      if (item === 'live') onConnection?.(item);
      else if ('order' in item) {
        [lastId, retries] = [item.id, 0];
        onChange?.(item.order);
        if (hasEnded(item.order)) return item.order;
      } else if (!signal?.aborted) {
        ({ lastResponse } = item);
        if (lastResponse && isRejection(lastResponse)) {
          const details = { lastResponse, problem: problemOf(lastResponse) };
          throw new OrderSagaError(slugOf(lastResponse.json), problemText(lastResponse), details);
        }
        if (isUntrusted && retries + 1 >= MAX_CERTIFICATE_FAILURES) {
          const details = { orderId, cause, outcomeUnknown: true };
          throw new OrderSagaError('outcome-unknown', unreachableText(cause), details);
        }
        // After a 204, a request without the ID gets the final state.
        if (lastResponse?.status === 204) lastId = undefined;
        else onConnection?.('lost');
      }
    }
    await pause(Math.max(backoffMs(retries + 1), retryAfterMs(lastResponse?.headers)), signal);
  }
  return undefined;
}

/** A failure is an item, so that an error in the caller's callback is not taken for a lost connection. */
type Item =
  | 'live'
  | { id: string; order: Order }
  | { lastResponse: ApiResponse | undefined; cause?: unknown };

async function* connectOnce(
  api: Connection,
  path: string,
  headers: Readonly<Record<string, string>>,
  outer: AbortSignal | undefined,
): AsyncGenerator<Item> {
  const connection = new AbortController();
  const unlessSilent = <T>(work: () => Promise<T>): Promise<T> =>
    withTimeout(MAX_SILENCE_MS, outer, (signal) => {
      signal.throwIfAborted();
      signal.addEventListener('abort', () => connection.abort());
      return work();
    });
  try {
    const response = await unlessSilent(() =>
      api.open(path, { headers, signal: connection.signal }),
    );
    if (
      response.status === 204 ||
      !response.headers.get('content-type')?.includes('event-stream')
    ) {
      yield { lastResponse: await unlessSilent(() => readResponse(response)) };
      return;
    }
    yield 'live';
    const chunks = textOf(response);
    for (let text = ''; ;) {
      const { done, value } = await unlessSilent(() => chunks.next());
      // The API ends each stream after some minutes.
      if (done) return;
      const blocks = (text + value).split('\n\n');
      text = blocks.pop() ?? '';
      for (const block of blocks) {
        const [id, data] = [field('id', block), field('data', block)];
        if (id && data) yield { id, order: JSON.parse(data) as Order };
      }
    }
  } catch (cause) {
    if (isRenderSignal(cause)) throw cause;
    yield { lastResponse: undefined, cause };
  } finally {
    connection.abort();
  }
}

/** Splits at line feeds. A regular expression would also end a line at U+2028, which a SKU may contain. */
function field(name: string, block: string): string | undefined {
  const start = `${name}: `;
  const line = block.split('\n').find((text) => text.startsWith(start));
  return line?.slice(start.length);
}
