import type { FastifySchemaValidationError } from 'fastify/types/schema.js';

/** 12 values, which is what a sentence bears: more are in the API's document. */
const MAX_VALUES = 12;

/** As Ajv's `verbose` has it. */
type VerboseError = FastifySchemaValidationError & {
  readonly parentSchema?: { readonly properties?: object };
};

/** Says what is wrong with a request that its schema refuses, and what would be right; never in the client's words. */
export function validationDetail(
  { keyword, instancePath, params, message = 'is wrong', parentSchema }: VerboseError,
  context = 'request',
): string {
  const where = context + instancePath;
  if (keyword === 'additionalProperties') {
    const known = Object.keys(parentSchema?.properties ?? {});
    return known.length === 0
      ? `${where} must be empty`
      : `${where} must have nothing but ${known.join(', ')}`;
  }
  const { allowedValues: values } = params;
  if (keyword === 'enum' && Array.isArray(values)) {
    const isShort = values.length <= MAX_VALUES;
    return `${where} must be one of ${isShort ? values.join(', ') : 'the values in /openapi.json'}`;
  }
  return `${where} ${message}`;
}
