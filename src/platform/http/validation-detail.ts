import type { FastifySchemaValidationError } from 'fastify/types/schema.js';
import { shownName } from './field-names.ts';

/** The most values, and the most unknown fields, that one sentence lists. */
const MAX_VALUES = 12;

/** An error with the fields that Ajv's `verbose` option adds. */
type VerboseError = FastifySchemaValidationError & {
  readonly data?: unknown;
  /** The field's name, if the error is about that name. */
  readonly propertyName?: string;
  readonly parentSchema?: { readonly properties?: object; readonly description?: string };
};

/** Names the field that fails its schema, and says what would be valid. It never repeats a value. */
export function validationDetail(error: VerboseError, context = 'request'): string {
  const { keyword, instancePath, params, message = 'is wrong', parentSchema, data } = error;
  const where = `${error.propertyName === undefined ? '' : 'A key of '}${context}${instancePath}`;
  if (keyword === 'additionalProperties') return `${where} ${unknownFields(error)}`;
  if (keyword === 'required') {
    // A missing field is often there under another name.
    const unknown = unknownFields(error);
    return `${where} ${message}${unknown && `, and ${unknown}`}`;
  }
  if (keyword === 'type') {
    if (context === 'querystring' && Array.isArray(data)) return `${where} must be given only once`;
    return `${where} must be ${[params['type']].flat().join(' or ')}, not ${typeOf(data)}`;
  }
  if (data === '') return `${where} must not be empty`;
  const values = ((params['allowedValues'] ?? []) as unknown[]).filter((value) => value !== null);
  if (keyword === 'enum' && values.length <= MAX_VALUES) {
    return `${where} must be one of ${values.map(String).join(', ')}`;
  }
  const isOpaque = keyword === 'enum' || keyword === 'pattern';
  if (typeof data === 'string' && data.includes('\0')) return `${where} contains U+0000`;
  return isOpaque && parentSchema?.description !== undefined
    ? `${where} is not valid. ${parentSchema.description}`
    : `${where} ${message}`;
}

/** @returns an empty string if there are none. */
function unknownFields({ parentSchema, data }: VerboseError): string {
  const known = Object.keys(parentSchema?.properties ?? {});
  const unknown = Object.keys(data ?? {}).filter((name) => !known.includes(name));
  if (unknown.length === 0) return '';
  const names = unknown.slice(0, MAX_VALUES).map(shownName).join(', ');
  const more = unknown.length > MAX_VALUES ? ` and ${unknown.length - MAX_VALUES} more` : '';
  const allowed = known.length === 0 ? 'It must be empty' : `It may have ${known.join(', ')}`;
  return `has the unknown field${unknown.length > 1 ? 's' : ''} ${names}${more}. ${allowed}`;
}

function typeOf(value: unknown): string {
  if (value === null || value === undefined) return 'null';
  if (Array.isArray(value)) return 'an array';
  if (typeof value === 'number' && !Number.isInteger(value)) return 'a fraction';
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}
