/** The building blocks of the response schemas. */
import { Type } from 'typebox';
import type { Static, TSchema } from 'typebox';

type DeepReadonly<T> = unknown extends T
  ? T
  : T extends Date
    ? T
    : { readonly [Key in keyof T]: DeepReadonly<T[Key]> };

/** The TypeScript type of a document that matches a schema. */
export type DocumentOf<Schema extends TSchema> = DeepReadonly<Static<Schema>>;

/** Makes an enum. Use it only for a list that never grows: a generated client may throw on an unknown value. */
export const oneOf = <Value extends string>(values: readonly Value[], description: string) =>
  Type.Unsafe<Value>({ type: 'string', enum: values, description });

export const orderId = Type.String({
  pattern: '^ORD-[0-9a-f]{32}$',
  description: 'The order’s ID. Read the order at /orders/{orderId}.',
});
export const sagaId = Type.String({
  pattern: '^order-[0-9a-f]{32}$',
  description: 'The ID of the order’s workflow in Temporal.',
});

export const refundId = Type.String({ pattern: '^REF-[0-9a-f]{32}$' });

export const time = (description: string) => Type.String({ format: 'date-time', description });
export const orNull = <Schema extends TSchema>(schema: Schema) => Type.Union([schema, Type.Null()]);

export const units = (description: string) =>
  Type.Array(Type.Object({ sku: Type.String(), quantity: Type.Integer({ minimum: 1 }) }), {
    description,
  });

export const metadata = (description: string) =>
  Type.Unsafe<Record<string, string>>({
    type: 'object',
    additionalProperties: { type: 'string' },
    description,
  });

export const ids = (description: string) => Type.Array(Type.String(), { description });

export const minorUnits = (description: string, minimum = 0) =>
  Type.Integer({ minimum, format: 'int64', description });

export const text = (description: string) => Type.String({ description });

export const flag = (description: string) => Type.Optional(Type.Boolean({ description }));
