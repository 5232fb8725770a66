/** The building blocks of the request schemas. */
import { Type } from 'typebox';
import type { Static, TSchema, TStringOptions } from 'typebox';
import { ORDER_LIMITS } from '../../domain/limits.js';

/** An unknown member is refused, never dropped: it may be the one that matters to its sender. */
export const closed = { additionalProperties: false };

/**
 * U+0000 has been refused with the body; a document that takes it would promise too much. Written as all regular
 * expressions know it: PHP's have no `\u`.
 */
export const NO_NUL = '^[^\\x00]*$';

export const text = (maxLength: number, description: string, options: TStringOptions = {}) =>
  Type.String({ minLength: 1, maxLength, pattern: NO_NUL, description, ...options });

/** A body field that may be absent or null. `cleanRequests` removes a null, so a handler never sees one. */
export function optional<T extends TSchema>(schema: T) {
  const { type, enum: values } = schema as { type?: string; enum?: readonly unknown[] };
  const nullable = { ...schema, type: [type, 'null'], ...(values && { enum: [...values, null] }) };
  return Type.Optional(Type.Unsafe<Static<T>>(nullable));
}

/** No parameter is known; an unknown one might have been meant to change what happens. */
export const NoQuery = Type.Object({}, closed);

/** Any text: an id of the wrong form is an unknown order, with the same answer. */
export const OrderParams = Type.Object({ orderId: Type.String() });

export const Who = optional(
  text(
    ORDER_LIMITS.whoLength,
    'The person who makes the request. It is stored beside the name of the token.',
    {
      examples: ['ada'],
    },
  ),
);
