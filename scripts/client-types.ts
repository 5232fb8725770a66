/** Writes out `src/client/schemas.ts` as plain TypeScript, so that the packed client does not need TypeBox. */
import { componentSchemas } from '../src/api/openapi/components.ts';
import '../src/api/schemas/documents.ts';
import { ListQuery } from '../src/api/schemas/list-query.ts';
import { PlaceOrderBody } from '../src/api/schemas/place-order.ts';
import { RefundBody } from '../src/api/schemas/refund.ts';
import { DOUBTS } from '../src/domain/account/index.ts';
import { PlacedRefundSchema } from '../src/orders/refund-schemas.ts';
import { EVENT_TYPES } from '../src/webhooks/endpoints.ts';

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | true;
}

/** OpenAPI has one object with optional fields, for the sake of client generators. */
const NEXT_ACTION =
  "{ readonly type: 'redirect'; readonly url: string } | { readonly type: 'redirect'; readonly url: string; readonly clientSecret: string } | { readonly type: 'client_secret'; readonly clientSecret: string }";

/** The same for a debt's `next`. */
const CHECKED = 'readonly checkFirst: readonly string[]';
const DOUBT = `readonly doubt?: ${DOUBTS.map((one) => `'${one}'`).join(' | ')}`;
const PAYABLE = `${CHECKED}; readonly amount: number; readonly way: 'dashboard' | 'refund' | 'outside'; ${DOUBT}`;
const NEXT = [
  `{ readonly do: 'nothing'; readonly because: 'paid' | 'disputed' | 'replaced' | 'withdrawn'; ${DOUBT} }`,
  "{ readonly do: 'wait'; readonly because: 'call' | 'read' | 'pending' }",
  "{ readonly do: 'wait'; readonly because: 'hold'; readonly who: string }",
  `{ readonly do: 'retry'; ${CHECKED} }`,
  `{ readonly do: 'decide'; readonly about: readonly string[]; ${CHECKED} }`,
  `{ readonly do: 'pay'; ${PAYABLE} }`,
  `{ readonly do: 'taken-on'; readonly who: string; readonly operator?: string; readonly at: string; ${PAYABLE} }`,
].join(' | ');

/** Beyond this, an enum is a lookup table, such as the currencies, which the API takes in any case. */
const MAX_LITERALS = 20;

const components = componentSchemas() as Readonly<Record<string, Schema>>;

function typeOf(schema: Schema | true | undefined): string {
  if (schema === true) return 'unknown';
  if (schema?.$ref) return typeOf(components[schema.$ref.replace(/.*\//, '')]);
  if (schema?.anyOf) return schema.anyOf.map(typeOf).join(' | ');
  if (schema?.enum && schema.enum.length <= MAX_LITERALS)
    return schema.enum.map((value) => JSON.stringify(value)).join(' | ');
  // A request may send null for an optional field, but the types ask for the field to be left out.
  const [type] = [schema?.type].flat();
  if (schema === undefined || type === undefined)
    throw new TypeError(`This schema has no TypeScript type: ${JSON.stringify(schema)}`);
  if (type === 'array') return `readonly (${typeOf(schema.items)})[]`;
  if (type !== 'object') return type === 'integer' ? 'number' : type;
  const { properties, required = [], additionalProperties } = schema;
  if (properties === undefined) return `Readonly<Record<string, ${typeOf(additionalProperties)}>>`;
  if ('clientSecret' in properties) return NEXT_ACTION;
  if ('checkFirst' in properties) return NEXT;
  const fields = Object.entries(properties).map(([name, field]) => {
    const description = field.description ?? field.anyOf?.[0]?.description;
    const comment = description === undefined ? '' : `/** ${description} */\n`;
    return `${comment}readonly ${name}${required.includes(name) ? '' : '?'}: ${typeOf(field)};`;
  });
  return `{\n${fields.join('\n')}\n}`;
}

export const clientTypes = (): string =>
  Object.entries({
    Order: components['Order'],
    Refund: components['Refund'],
    Problem: components['Problem'],
    PlacedRefund: PlacedRefundSchema,
    OrderBody: PlaceOrderBody,
    RefundBody,
    ListQuery,
    EventType: { enum: EVENT_TYPES },
  })
    .map(([name, schema]) => `export type ${name} = ${typeOf(schema as Schema)};\n`)
    .join('\n');
