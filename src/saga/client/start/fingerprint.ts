import { createHash } from 'node:crypto';
import canonicalizeModule from 'canonicalize';

/** The package's types declare a default export, but it exports the function itself. */
const canonicalize = canonicalizeModule as unknown as typeof canonicalizeModule.default;

/** The parts of a request that must be equal when a key is repeated. */
export interface FingerprintedRequest {
  readonly method: string;
  /** The route pattern, such as `/orders/:id`, and not the URL. */
  readonly route: string;
  /** The parameters that change what the request does. */
  readonly query: Readonly<Record<string, unknown>>;
  /** The body as sent, without defaults. A later change to a default must not change the fingerprint. */
  readonly body: unknown;
}

/**
 * Returns the hex SHA-256 of a request's canonical form (RFC 8785). Field order and whitespace do not affect it.
 * Array order does.
 *
 * @param request holds JSON values only, without unsafe numbers.
 */
export function fingerprint(request: FingerprintedRequest): string {
  const { method, route, query, body } = request;
  const text = canonicalize({ method, route, query, body });
  if (text === undefined) throw new TypeError('The request cannot be written as canonical JSON.');
  return createHash('sha256').update(text, 'utf8').digest('hex');
}
