import type { IncomingMessage } from 'node:http';
import { idempotencyKeyOf } from '../../saga/model/index.js';
import { Problem } from './problem.js';
import { PROTOCOL_PROBLEMS } from './protocol-problems.js';

/** @throws Problem `idempotency-key-missing` or `idempotency-key-invalid`. */
export const readIdempotencyKey = ({ rawHeaders }: IncomingMessage): string =>
  idempotencyKeyOf(rawHeaders, (slug) => new Problem(PROTOCOL_PROBLEMS[slug]));
