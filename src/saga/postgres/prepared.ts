import type pg from 'pg';

/** By their text; the same in every connection of this process. */
const names = new Map<string, string>();

/**
 * A statement that Postgres parses and plans once a connection instead of at each call, which is a good part of what
 * a short one costs: use it for frequent statements.
 *
 * @param text a constant: every connection keeps what it was ever given.
 */
export function prepared(text: string, values: unknown[]): pg.QueryConfig {
  const name = names.get(text) ?? `order_saga_${names.size + 1}`;
  names.set(text, name);
  return { name, text, values };
}
