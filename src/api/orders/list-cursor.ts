import type { ListPosition } from '../../orders/store/order-lists.ts';

/**
 * A cursor holds only the position of the next page. It need not be secret, because the tenant comes from the token and
 * the filters from the request. It is plain text so that a schema can validate it. 16 digits of microseconds last until
 * the year 2286.
 */
export const CURSOR_PATTERN = '^[1-9][0-9]{0,15}\\.ORD-[0-9a-f]{32}$';

export const writeCursor = ({ createdAtUs, orderId }: ListPosition): string =>
  `${createdAtUs}.${orderId}`;

/** @param cursor must match `CURSOR_PATTERN`. */
export function readCursor(cursor: string): ListPosition {
  const [microseconds = '', orderId = ''] = cursor.split('.');
  return { createdAtUs: BigInt(microseconds), orderId };
}
