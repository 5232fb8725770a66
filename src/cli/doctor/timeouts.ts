/** A timeout does not show that a server is down or misconfigured, so it gets its own advice. */
import { isConnectTimeout } from '../../platform/postgres/pool.ts';

export const TIMEOUT_ADVICE =
  'The server or this machine may be overloaded, or a firewall may drop the connection. Run doctor again.';

/** Those of an `AbortSignal` and of `withinTimeLimit`. */
const NAMES: readonly unknown[] = ['TimeoutError', 'TemporalTimeout'];

/** Those of a TCP handshake and of a statement in Postgres. */
const CODES: readonly unknown[] = ['ETIMEDOUT', '57014'];

/** `pg` gives its own timeout no code. */
const QUERY_TIMEOUT = 'Query read timeout';

/** Whether an error or one of its causes is a timeout. */
export function isTimeout(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return (
    NAMES.includes(error.name) ||
    ('code' in error && CODES.includes(error.code)) ||
    error.message === QUERY_TIMEOUT ||
    isConnectTimeout(error) ||
    isTimeout(error.cause)
  );
}
