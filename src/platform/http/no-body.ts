import type { IncomingMessage } from 'node:http';
import type { FastifyRequest } from 'fastify';

const mayBeEmpty = new WeakSet<IncomingMessage>();

/**
 * Many clients name a media type though they send no body; without one there is nothing to parse. Of a body in chunks
 * only its parser sees whether there is any.
 */
// eslint-disable-next-line @typescript-eslint/require-await -- a promise, as the hooks beside it
export async function forgetTypeOfNoBody({ headers, raw }: FastifyRequest): Promise<void> {
  if ((headers['content-length'] ?? '0') !== '0') return;
  if (headers['transfer-encoding'] === undefined) {
    delete headers['content-type'];
  } else {
    headers['content-type'] = 'application/json';
    mayBeEmpty.add(raw);
  }
}

/** Whether this request was sent to a route that takes no body, without saying how long its body is. */
export const isEmptyAllowed = (request: IncomingMessage): boolean => mayBeEmpty.has(request);
