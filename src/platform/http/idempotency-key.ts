import type { IncomingMessage } from 'node:http';
import { idempotencyKeyOf } from '../../saga/model/index.ts';
import { Problem } from './problem.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';

/** @throws Problem `idempotency-key-missing` or `idempotency-key-invalid`. */
export const readIdempotencyKey = ({ rawHeaders }: IncomingMessage): string =>
  idempotencyKeyOf(rawHeaders, (slug) => new Problem(PROTOCOL_PROBLEMS[slug]));
