/** 1 to 255 characters, as Stripe allows, of visible ASCII without the double quote. Blanks around it do not count. */
const KEY = /^[ \t]*("?)([\x21\x23-\x7e]{1,255})\1[ \t]*$/;

/** Why a request has no usable key. */
export type KeyProblem = 'idempotency-key-missing' | 'idempotency-key-invalid';

/**
 * Reads an `Idempotency-Key` value. The quoted form of the IETF draft and the bare form are the same key.
 *
 * @returns undefined unless the key has 1 to 255 visible ASCII characters and no double quote.
 */
export const parseIdempotencyKey = (value: string): string | undefined => KEY.exec(value)?.[2];

/**
 * Reads the `Idempotency-Key` from raw headers. Node joins repeated headers to `a, b`, which would hide a repeat.
 *
 * @param rawHeaders names and values in turn, as in Node's `IncomingMessage`.
 * @throws what `toError` returns, if the key is missing, invalid or repeated.
 */
export function idempotencyKeyOf(
  rawHeaders: readonly string[],
  toError: (problem: KeyProblem) => Error,
): string {
  const [value, ...others] = rawHeaders.filter(
    (_, index) => index % 2 === 1 && rawHeaders[index - 1]?.toLowerCase() === 'idempotency-key',
  );
  if (value === undefined) throw toError('idempotency-key-missing');
  const key = parseIdempotencyKey(value);
  if (key === undefined || others.length > 0) throw toError('idempotency-key-invalid');
  return key;
}
