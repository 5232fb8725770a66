/** The named schemas of the OpenAPI document. A generated client has one type for each. */
import { Type } from 'typebox';
import type { TSchema, TUnsafe } from 'typebox';
import type { DocumentOf } from '../../orders/schema-parts.ts';

/**
 * The order in which releases have published their schemas. Client generators name a nested type after the first
 * schema that has it, so this order must stay. A new schema needs no entry: it is published after these.
 */
const RELEASED_ORDER = `
  PlacedOrder AcceptedRequest Order OrderList PlacedRefund Refund RefundList OrderEvent
  WebhookEndpoint WebhookEndpointWithSecret WebhookEndpointList WebhookDelivery WebhookDeliveryList
  WebhookDeliveryPage Health Check Readiness ProblemType Problem Document`
  .trim()
  .split(/\s+/);

const schemas = new Map<string, TSchema>();

/** Publishes a schema under a name. Call it at the top level of a module. @returns a reference to the schema. */
export function component<Schema extends TSchema>(
  name: string,
  schema: Schema,
): TUnsafe<DocumentOf<Schema>> {
  if (schemas.has(name)) throw new TypeError(`Two schemas are named "${name}".`);
  schemas.set(name, schema);
  return Type.Unsafe({ $ref: `#/components/schemas/${name}` });
}

export function componentSchemas(): Record<string, TSchema> {
  const rankOf = (name: string): number =>
    RELEASED_ORDER.includes(name) ? RELEASED_ORDER.indexOf(name) : RELEASED_ORDER.length;
  return Object.fromEntries([...schemas].sort(([one], [other]) => rankOf(one) - rankOf(other)));
}
