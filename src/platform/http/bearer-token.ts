import { createHash, timingSafeEqual } from 'node:crypto';
import type { FastifyRequest } from 'fastify';
import { Problem } from './problem.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';

/** The 401 for a missing or invalid token. */
export const unauthorized = (detail = PROTOCOL_PROBLEMS.unauthorized.detail): Problem =>
  new Problem(PROTOCOL_PROBLEMS.unauthorized, {
    detail,
    headers: { 'www-authenticate': 'Bearer' },
  });

/** Makes a function that tells whether a request has this bearer token. */
export function createTokenCheck(token: string): (request: FastifyRequest) => boolean {
  const expected = digest(token);
  return ({ headers }) => {
    const sent = /^bearer +(\S+)$/i.exec(headers.authorization ?? '')?.[1];
    return sent !== undefined && timingSafeEqual(digest(sent), expected);
  };
}

/** Digests have a fixed length, so the comparison's timing reveals nothing. */
const digest = (token: string): Buffer => createHash('sha256').update(token).digest();
