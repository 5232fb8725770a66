import { Type } from 'typebox';
import { ORDER_LIMITS } from '../domain/limits.ts';

/** Rejects unknown fields, so that a misspelled field is an error and does not get a default. */
export const closed = { additionalProperties: false } as const;

/** Postgres cannot store U+0000. The body parser already rejects it, and this pattern covers paths and queries. */
const STORABLE = '^[^\\u0000]*$';

export const OrderId = Type.String({ minLength: 1, maxLength: 64, pattern: STORABLE });
export const Sku = Type.String({
  minLength: 1,
  maxLength: ORDER_LIMITS.skuLength,
  pattern: STORABLE,
});

/** A key as the Idempotency-Key header carries it, without quotes. */
export const Key = Type.String({ pattern: '^[\\x21\\x23-\\x7e]{1,255}$' });

export const KeyParams = Type.Object({ key: Key }, closed);

/** Without `orderId`, the query covers all orders. */
export const OrderQuery = Type.Object({ orderId: Type.Optional(OrderId) }, closed);
