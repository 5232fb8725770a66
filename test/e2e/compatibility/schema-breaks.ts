import { isDeepStrictEqual } from 'node:util';
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as fc from 'fast-check';

/** A JSON Schema without references. */
export interface Schema {
  readonly [keyword: string]: unknown;
  readonly type?: string | readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
}

export type Direction = 'request' | 'response';

const LOWER_LIMITS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'];
const UPPER_LIMITS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'];

/** Annotations, and keywords that have a rule of their own. */
const NOT_COMPARED =
  /^(title|description|examples?|deprecated|default|x-.*|type|properties|required|items)$/;

/**
 * Releases up to 0.7.0 have a pattern for problem types that a fork's steps can break. The built-in types still match it,
 * which test/api/openapi.test.ts checks.
 */
const isCorrected = (was: unknown, is: unknown): boolean =>
  was === '^/problems/[a-z-]+$' && is === '^/problems/.+$';

const ajv = new Ajv2020({ strict: false, validateFormats: false });

/**
 * The ways in which a change of a schema breaks a client of the released one.
 *
 * A request schema must accept all that it accepted. A response schema must keep its fields, types, formats and enum
 * values, and may gain fields and enum values.
 */
export async function* schemaBreaks(
  released: Schema,
  current: Schema,
  direction: Direction,
  at: string,
): AsyncIterable<string> {
  // Sampling the values of each unchanged schema would take a second for one document.
  if (isDeepStrictEqual(released, current)) return;
  const [before, after] = [variantsOf(released), variantsOf(current)];
  for (const old of before) {
    const results = await Promise.all(
      after
        .filter((now) => coversType(now, old))
        .map((now) => Array.fromAsync(variantBreaks(old, now, direction, at))),
    );
    const [closest] = results.sort((a, b) => a.length - b.length);
    yield* closest ?? [`${at}: type ${String(old.type)} was removed`];
  }
  if (direction === 'request') return;
  const added = after.filter((now) => !before.some((old) => coversType(old, now)));
  yield* added.map(({ type }) => `${at}: may now be ${String(type ?? 'anything')}`);
}

/** Splits a union into schemas of one type each. */
function variantsOf({ anyOf, ...schema }: Schema): readonly Schema[] {
  if (anyOf) return anyOf.flatMap((variant) => variantsOf({ ...schema, ...variant }));
  return typeof schema.type === 'object'
    ? schema.type.map((type) => ({ ...schema, type }))
    : [schema];
}

const coversType = ({ type }: Schema, other: Schema): boolean =>
  type === undefined || type === other.type || (type === 'number' && other.type === 'integer');

async function* variantBreaks(
  old: Schema,
  now: Schema,
  direction: Direction,
  at: string,
): AsyncIterable<string> {
  for (const [name, field] of Object.entries(old.properties ?? {})) {
    const kept = now.properties?.[name];
    if (kept === undefined) yield `${at}.${name}: was removed`;
    else yield* schemaBreaks(field, kept, direction, `${at}.${name}`);
  }
  if (old.items ?? now.items)
    yield* schemaBreaks(old.items ?? {}, now.items ?? {}, direction, `${at}[]`);
  for (const name of new Set([...(old.required ?? []), ...(now.required ?? [])])) {
    const [was, is] = [old.required?.includes(name), now.required?.includes(name)];
    yield* presenceBreaks(was, is, direction, `${at}.${name}`);
  }
  for (const keyword of direction === 'request' ? ['default'] : ['format', 'pattern']) {
    const [was, is] = [old[keyword], now[keyword]];
    if (keyword in old && !isDeepStrictEqual(was, is) && !isCorrected(was, is))
      yield `${at}: ${keyword} changed`;
  }
  const values = 'const' in old ? [old['const']] : old.enum;
  for (const value of values ?? []) {
    // The variants of a nullable enum each list all values.
    if (ajv.validate(old, value) && !ajv.validate(now, value))
      yield `${at}: value ${JSON.stringify(value)} was removed`;
  }
  if (direction === 'request' && values === undefined) {
    for (const keyword of Object.keys(now)) {
      if (await isNarrowed(keyword, old, now)) yield `${at}: ${keyword} was narrowed`;
    }
  }
}

/** A request must not require more than before, and a response must not guarantee less. */
export function presenceBreaks(
  wasRequired: boolean | undefined,
  isRequired: boolean | undefined,
  direction: Direction,
  at: string,
): string[] {
  if (direction === 'request') return isRequired && !wasRequired ? [`${at}: is now required`] : [];
  return wasRequired && !isRequired ? [`${at}: is no longer always present`] : [];
}

/** A new or changed constraint counts as narrowed unless a rule here shows otherwise. */
async function isNarrowed(keyword: string, old: Schema, now: Schema): Promise<boolean> {
  const [was, is] = [old[keyword], now[keyword]];
  if (NOT_COMPARED.test(keyword) || isDeepStrictEqual(was, is)) return false;
  if (LOWER_LIMITS.includes(keyword)) return Number(is) > Number(was ?? -Infinity);
  if (UPPER_LIMITS.includes(keyword)) return Number(is) < Number(was ?? Infinity);
  if (keyword === 'additionalProperties') return was !== false && is !== true;
  if (keyword === 'format' && is === 'int64') return !(Number(old['maximum']) < 2 ** 63);
  if (keyword === 'uniqueItems') return is === true;
  if (keyword === 'pattern' && old.pattern !== undefined) {
    // Patterns are compared on a fixed sample of what the released schema accepted.
    const pattern = new RegExp(old.pattern, 'u');
    const accepted = fc.oneof(
      fc.stringMatching(pattern),
      fc.stringMatching(pattern, { size: 'large' }),
    );
    const samples = await fc.sample(accepted, { seed: 1, numRuns: 2_000 });
    return samples.some((text) => ajv.validate(old, text) && !ajv.validate(now, text));
  }
  return true;
}
