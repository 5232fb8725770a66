/** The query of `GET /orders`. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import type { ListFilter } from '../../orders/store/order-lists.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { SAGA_STATUSES } from '../../saga/model/index.ts';
import type { SagaStatus } from '../../saga/model/index.ts';
import { MOMENT_PATTERN, parseMoment } from '../../util/moment.ts';
import type { Period } from '../../util/moment.ts';
import { CURSOR_PATTERN } from '../orders/list-cursor.ts';

export const DEFAULT_PAGE_SIZE = 20;

const TENANT_LENGTH = 64;
/** A reference, a user id and an idempotency key are each at most this long. */
const SEARCH_LENGTH = 255;

const text = (maxLength: number, description: string) =>
  Type.Optional(Type.String({ minLength: 1, maxLength, pattern: '^[^\\x00]*$', description }));

const moment = (description: string) =>
  Type.Optional(
    Type.String({
      pattern: `^$|${MOMENT_PATTERN}`,
      description: `${description} Use an ISO 8601 date in UTC, such as 2026-01-31, or a date and time with an offset, such as 2026-01-31T09:30:00Z.`,
    }),
  );

/** Numbers come as text. `cleanRequests` removes an empty `status`, `attention`, `cursor`, `limit` or date. */
export const ListQuery = Type.Object(
  {
    q: text(
      SEARCH_LENGTH,
      'Finds the orders whose id, reference, user id or idempotency key is exactly this text.',
    ),
    status: Type.Optional(
      Type.Unsafe<SagaStatus>({
        type: 'string',
        enum: SAGA_STATUSES,
        description: 'The status of the orders.',
      }),
    ),
    userId: text(ORDER_LIMITS.userIdLength, 'Your ID of the customer.'),
    reference: text(ORDER_LIMITS.referenceLength, 'Your own order number.'),
    createdFrom: moment('The earliest createdAt, inclusive.'),
    createdTo: moment('The latest createdAt, inclusive.'),
    tenant: text(TENANT_LENGTH, 'Narrows an operator’s list to one tenant.'),
    cursor: Type.Optional(
      Type.String({
        pattern: `^$|${CURSOR_PATTERN}`,
        description: 'The nextCursor of the previous page. Use the same filters.',
      }),
    ),
    limit: Type.Optional(
      Type.String({
        pattern: '^([1-9][0-9]?|100)?$',
        description: `How many orders, 1–100. Default ${DEFAULT_PAGE_SIZE}.`,
      }),
    ),
    // New parameters go last, because generated clients take them by position.
    attention: Type.Optional(
      Type.String({
        pattern: '^(true|false)?$',
        description: '`true` lists the orders that need an operator, and `false` all others.',
      }),
    ),
    search: Type.Optional(
      Type.String({
        maxLength: 2 * ORDER_LIMITS.metadataValueLength,
        pattern: '^[^\\x00]*$',
        description:
          'Matches the end of the order ID (8 characters or more), the payment ID, a refund ID, a provider’s refund ID that the order has seen, the idempotency key, a metadata value, or any part of the reference or user ID (3 characters or more). It ignores case, outer spaces and a leading `#`.',
      }),
    ),
    changedFrom: moment(
      'Finds the orders that were placed or have changed at this time or later. A refund, a dispute, a cancel request and a redaction are changes too, although they leave updatedAt as it is. A change can commit after a later one, so let the periods of two requests overlap.',
    ),
  },
  { additionalProperties: false },
);
export type ListQuery = Static<typeof ListQuery>;

/** Both ends are inclusive. @throws Problem `validation-failed` */
export function periodOf({
  createdFrom: from,
  createdTo: to,
  changedFrom,
}: ListQuery): Pick<ListFilter, 'createdFrom' | 'createdBefore' | 'changedFrom'> {
  return {
    ...(from && { createdFrom: momentOf('createdFrom', from).from }),
    ...(to && { createdBefore: momentOf('createdTo', to).to }),
    ...(changedFrom && { changedFrom: momentOf('changedFrom', changedFrom).from }),
  };
}

function momentOf(name: string, value: string): Period {
  const period = parseMoment(value);
  if (period !== undefined) return period;
  throw new Problem(PROTOCOL_PROBLEMS['validation-failed'], {
    detail: `querystring/${name} is not valid. Its month has no such day.`,
  });
}
