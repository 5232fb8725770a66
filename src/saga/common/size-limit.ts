/** A result, like a pivot's input, travels in payloads together with the saga's input. Temporal allows 2 MB for each. */
const MAX_BYTES = 262_144;

/** @returns what is wrong with a value that is too large as JSON, such as "has 300000 bytes, and the limit is 262144". */
export function excessOf(value: unknown): string | undefined {
  const bytes = value === undefined ? 0 : new TextEncoder().encode(JSON.stringify(value)).length;
  return bytes > MAX_BYTES ? `has ${bytes} bytes, and the limit is ${MAX_BYTES}` : undefined;
}
