import type { IncomingMessage } from 'node:http';
import type { FastifyRequest } from 'fastify';

const mayBeEmpty = new WeakSet<IncomingMessage>();

/**
 * An `onRequest` hook for routes whose body is optional. Many clients send a media type without a body, so the hook
 * removes it. With chunked encoding, only the parser can see that the body is empty.
 */
// oxlint-disable-next-line typescript/require-await -- a hook without `done` must be async
export async function allowEmptyBody({ headers, raw }: FastifyRequest): Promise<void> {
  if ((headers['content-length'] ?? '0') !== '0') return;
  if (headers['transfer-encoding'] === undefined) {
    delete headers['content-type'];
  } else {
    headers['content-type'] = 'application/json';
    mayBeEmpty.add(raw);
  }
}

/** Whether this is a chunked request to a route whose body is optional. */
export const isEmptyAllowed = (request: IncomingMessage): boolean => mayBeEmpty.has(request);

/** A `preValidation` hook for routes whose body has no required meaning. PHP encodes an empty object as `[]`. */
// oxlint-disable-next-line typescript/require-await -- a hook without `done` must be async
export async function emptyArrayAsNoBody(request: FastifyRequest): Promise<void> {
  if (Array.isArray(request.body) && request.body.length === 0) request.body = null;
}
