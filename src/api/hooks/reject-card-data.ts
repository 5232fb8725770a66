import type { FastifyRequest } from 'fastify';
import { bodyField } from '../../platform/http/field-names.ts';
import { Problem } from '../../platform/http/problem.ts';
import { API_PROBLEMS } from '../problems.ts';
import { findCardNumber, isCardNumber } from './card-data.ts';
import type { JsonPath } from './card-data.ts';

/**
 * Makes a `preValidation` hook that rejects card data in the body or the key. It runs before the schema check, so the
 * sender learns about the card data first, and does not move it to a field that the schema accepts.
 *
 * @param keyOf returns the request's idempotency key.
 * @param isExempt tells whether the string at a path in the body may look like a card number.
 * @throws Problem `card-data-refused`
 */
export function rejectCardData(
  keyOf: (request: FastifyRequest) => string = () => '',
  isExempt: (path: JsonPath) => boolean = () => false,
) {
  // oxlint-disable-next-line typescript/require-await -- a hook without `done` must be async
  return async (request: FastifyRequest): Promise<void> => {
    const type = API_PROBLEMS['card-data-refused'];
    if (isCardNumber(keyOf(request)))
      throw new Problem(type, { detail: `In the Idempotency-Key. ${type.detail}` });
    const path = findCardNumber(request.body, isExempt);
    if (path !== undefined)
      throw new Problem(type, { detail: `In ${bodyField(path)}. ${type.detail}` });
  };
}
