import type { FastifyRequest } from 'fastify';
import { bodyField } from '../../platform/http/field-names.js';
import { Problem } from '../../platform/http/problem.js';
import { API_PROBLEMS } from '../problems.js';
import { findCardNumber, isCardNumber } from './card-data.js';
import type { JsonPath } from './card-data.js';

/**
 * A hook for `preValidation`: refuses card data wherever a request has it, also where a schema would refuse it for
 * another reason. Who sends it must hear that, before they put it where it is taken.
 *
 * @param keyOf reads what is kept of the headers.
 * @param isExempt tells whether the string at a path in the body may look like a card number.
 * @throws Problem `card-data-refused`
 */
export function refuseCardData(
  keyOf: (request: FastifyRequest) => string = () => '',
  isExempt: (path: JsonPath) => boolean = () => false,
) {
  // eslint-disable-next-line @typescript-eslint/require-await -- so a refusal goes the way of errors
  return async (request: FastifyRequest): Promise<void> => {
    const type = API_PROBLEMS['card-data-refused'];
    if (isCardNumber(keyOf(request)))
      throw new Problem(type, { detail: `In the Idempotency-Key. ${type.detail}` });
    const path = findCardNumber(request.body, isExempt);
    if (path !== undefined)
      throw new Problem(type, { detail: `In ${bodyField(path)}. ${type.detail}` });
  };
}
