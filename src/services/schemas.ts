import { Type } from 'typebox';
import { ORDER_LIMITS } from '../domain/limits.js';

/** Every object is closed, so that a misspelt field is an error and not a default. */
export const closed = { additionalProperties: false } as const;

/** Postgres stores no U+0000. A body with one is refused before, but paths and queries come here. */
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

/** Left out: every order. */
export const OrderQuery = Type.Object({ orderId: Type.Optional(OrderId) }, closed);
