/** The building blocks of the request schemas. */
import { Type } from 'typebox';
import type { Static, TSchema, TStringOptions } from 'typebox';
import { ORDER_LIMITS } from '../../domain/limits.ts';

/** An unknown field is rejected and never dropped, because it may matter to the sender. */
export const closed = { additionalProperties: false };

/** The JSON parser already rejects U+0000. This pattern documents that. It avoids `\u`, which PHP does not support. */
export const NO_NUL = '^[^\\x00]*$';

export const text = (maxLength: number, description: string, options: TStringOptions = {}) =>
  Type.String({ minLength: 1, maxLength, pattern: NO_NUL, description, ...options });

/** A body field that may be absent or null. `cleanRequests` removes a null, so a handler never sees one. */
export function optional<T extends TSchema>(schema: T) {
  const { type, enum: values } = schema as { type?: string; enum?: readonly unknown[] };
  const nullable = { ...schema, type: [type, 'null'], ...(values && { enum: [...values, null] }) };
  return Type.Optional(Type.Unsafe<Static<T>>(nullable));
}

/** Text that may also be empty, as forms send it. `cleanRequests` removes that too. Not for a field with a default. */
export const optionalText = (maxLength: number, description: string, options?: TStringOptions) =>
  optional(text(maxLength, description, { minLength: 0, ...options }));

/** Rejects every query parameter, because the sender may expect it to have an effect. */
export const NoQuery = Type.Object({}, closed);

/** Accepts any text, so that a malformed ID gets the same 404 as an unknown one. */
export const OrderParams = Type.Object({ orderId: Type.String() });

export const Who = optionalText(
  ORDER_LIMITS.whoLength,
  'The name of whoever makes the request. It is stored beside the name of the token.',
  { examples: ['ada'] },
);
