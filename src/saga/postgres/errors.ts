/**
 * A resource is up but too busy, and the work has not begun. Respond with 503, so that the client repeats its request.
 * The library throws it if requests keep racing for one key. If your pool throws it, the reconciler stops restoring rows
 * until its next round.
 */
export class Overloaded extends Error {
  /** @param what the busy resource, such as "connections to Postgres". */
  constructor(what: string) {
    super(`${what}: too many wait, or one waited for too long.`);
    this.name = 'Overloaded';
  }
}

/**
 * SQLSTATEs after which the statement may succeed later (PostgreSQL 18, Appendix A). The classes: connection exception
 * (08), transaction rollback (40), insufficient resources (53), operator intervention such as a shutdown or a statement
 * timeout (57), and system error (58). The codes: read-only standby (25006), idle transaction timeout (25P03), lock
 * timeout (55P03), and a statement that was prepared before a migration (0A000).
 */
const TRANSIENT_SQLSTATE = /^(08|40|53|57|58|25006|25P03|55P03|0A000)/;

/** `pg` 8 throws these without a code when a connection is lost or times out. */
const LOST_CONNECTION =
  /Connection terminated|timeout exceeded when trying to connect|Query read timeout|Client has encountered a connection error/;

/**
 * Whether Postgres or `pg` reports an outage, a timeout or a conflict, so that the same call may succeed later.
 * It does not cover Node's own socket and TLS errors, such as `ECONNREFUSED`.
 */
export function isTransientPgError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  return TRANSIENT_SQLSTATE.test(code) || LOST_CONNECTION.test(error.message);
}

/** The error for a date that `pg` has read as null. */
export const unreadableDates = (): Error =>
  new Error(
    "pg cannot read dates in the DateStyle of this connection. Run: alter role NAME set DateStyle = 'ISO'",
  );
