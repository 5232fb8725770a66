/**
 * Turns the unambiguous variants of a request into its clean form. This runs before validation and before the
 * fingerprint, so a variant is the same request. It must never change a request that is clean already: stored
 * fingerprints depend on that.
 */
import type { FastifyRequest } from 'fastify';
import type { HttpApp } from '../../platform/http/app.ts';

type Fields = Record<string, unknown>;

interface ObjectSchema {
  readonly properties?: Readonly<Record<string, { readonly minLength?: number }>>;
  readonly required?: readonly string[];
}

/** Forms and generated clients send these empty. An empty `userId` stays an error: it must not list all users. */
const ABSENT_IF_EMPTY = [
  'status',
  'attention',
  'cursor',
  'limit',
  'createdFrom',
  'createdTo',
  'changedFrom',
];

const nullFields = new WeakMap<FastifyRequest, readonly string[]>();

/** Whether the body had this optional field as null, before it was removed. */
export const wasNull = (request: FastifyRequest, name: string): boolean =>
  nullFields.get(request)?.includes(name) ?? false;

export function cleanRequests(app: HttpApp): void {
  app.addHook('preValidation', (request, _reply, done) => {
    cleanBody(request);
    cleanQuery(request);
    // Some gateways and people change the case of a URL.
    rewrite(request.params, 'orderId', /^ord-[0-9a-f]{32}$/i, (id) => {
      return `ORD-${id.slice('ORD-'.length).toLowerCase()}`;
    });
    done();
  });
}

function cleanBody(request: FastifyRequest): void {
  const { body, routeOptions } = request;
  if (!isFields(body)) return;
  const schema = (routeOptions.schema?.body ?? {}) as ObjectSchema;
  const names = optionalFields(schema);
  nullFields.set(
    request,
    names.filter((name) => body[name] === null),
  );
  rewrite(body, 'returnUrl', /^[\t-\r ]|[\t-\r ]$/, (url) => url.trim());
  for (const name of names) {
    omitIf(body, name, null);
    if (schema.properties?.[name]?.minLength === 0) omitIf(body, name, '');
  }
  if (names.includes('metadata')) cleanMetadata(body);
  rewrite(body, 'currency', /^\s*[a-z]{3}\s*$/i, (code) => code.trim().toUpperCase());
}

/** Stores values as Stripe does. `parseJson` has turned the numbers into text, because only it sees all their digits. */
function cleanMetadata(body: Fields): void {
  const { metadata } = body;
  // PHP writes an empty map as a list.
  if (metadata === '' || (Array.isArray(metadata) && metadata.length === 0))
    delete body['metadata'];
  if (!isFields(metadata)) return;
  for (const [key, value] of Object.entries(metadata)) {
    if (typeof value === 'boolean') metadata[key] = String(value);
    omitIf(metadata, key, null);
  }
}

function cleanQuery({ query, routeOptions }: FastifyRequest): void {
  for (const name of optionalFields(routeOptions.schema?.querystring)) {
    if (ABSENT_IF_EMPTY.includes(name)) omitIf(query, name, '');
  }
  rewrite(query, 'status', /^\w+$/, (status) => status.toLowerCase());
}

function optionalFields(schema: unknown): string[] {
  const { properties = {}, required = [] } = (schema ?? {}) as ObjectSchema;
  return Object.keys(properties).filter((name) => !required.includes(name));
}

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

function omitIf(fields: unknown, name: string, absent: unknown): void {
  if (isFields(fields) && fields[name] === absent) Reflect.deleteProperty(fields, name);
}

function rewrite(
  fields: unknown,
  name: string,
  form: RegExp,
  clean: (value: string) => string,
): void {
  if (!isFields(fields)) return;
  const value = fields[name];
  if (typeof value === 'string' && form.test(value)) fields[name] = clean(value);
}
