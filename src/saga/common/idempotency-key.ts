/** 1 to 255 characters, as Stripe allows, of visible ASCII without the double quote. Blanks around it do not count. */
const KEY = /^[ \t]*("?)([\x21\x23-\x7e]{1,255})\1[ \t]*$/;

export type KeyProblem = 'idempotency-key-missing' | 'idempotency-key-invalid';

/** The key in a header value. The quoted form of the IETF draft and the bare form are the same key. */
export const keyIn = (value: string): string | undefined => KEY.exec(value)?.[2];

/**
 * Reads the `Idempotency-Key` from raw headers. Node joins repeated headers to `a, b`, which would hide a repeat.
 *
 * @throws what `toError` returns.
 */
export function idempotencyKeyOf(
  rawHeaders: readonly string[],
  toError: (problem: KeyProblem) => Error,
): string {
  const [value, ...others] = rawHeaders.filter(
    (_, index) => index % 2 === 1 && rawHeaders[index - 1]?.toLowerCase() === 'idempotency-key',
  );
  if (value === undefined) throw toError('idempotency-key-missing');
  const key = keyIn(value);
  if (key === undefined || others.length > 0) throw toError('idempotency-key-invalid');
  return key;
}
