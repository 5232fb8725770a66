/** Runs a user's callback inside one of the library's transactions, which the callback must neither end nor leave aborted. */
import type pg from 'pg';

const IN_FAILED_TRANSACTION = '25P02';

/** Comments, strings, quoted names and dollar-quoted bodies. */
const NOT_CODE =
  /--.*|\/\*[^]*?\*\/|\be'[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*'|'[^']*'|"[^"]*"|(\$(?:[a-z_]\w*)?\$)[^]*?\1/gi;

const FUNCTION_BODY = /\bbegin\s+atomic\b[^]*?;\s*end\b/gi;

const CONTROL =
  /^(?:begin|start transaction|commit|end|abort|prepare transaction|rollback(?!(?: work| transaction)? to\b))\b/;

/** A savepoint has the modes of its transaction, so only those may be named. */
const BEGIN =
  /^(?:begin|start)(?: work| transaction)?(?:,? isolation level read committed|,? read write)*$/;
const COMMIT = /^(?:commit|end)(?: work| transaction)?$/;
const ROLLBACK = /^(?:rollback|abort)(?: work| transaction)?$/;

const SAVEPOINT = 'savepoint saga_nested';

type Query = (...args: unknown[]) => unknown;

/** The callback's own transactions. */
interface Nesting {
  depth: number;
  /** Whether several have been open at once since the depth was 0. They share one stack of savepoints. */
  isOverlapping: boolean;
  /** Whether one's rollback may have reversed the writes of another. */
  mayHaveLostWrites: boolean;
}

interface Guard {
  readonly nesting: Nesting;
  /** Callbacks can nest or overlap on one client. */
  callbacks: number;
  /** The queries that have failed or are open. One without a promise, such as a cursor, stays among them. */
  unconfirmed: number;
  remove(): void;
}

const guards = new WeakMap<pg.ClientBase, Guard>();

/**
 * While the callback runs, a transaction that it opens on `tx`, as an ORM does, becomes a savepoint, and `release` does
 * nothing. The client itself is changed, because an ORM may have been given it earlier.
 *
 * @param name the name of the function that takes the callback.
 * @param isRolledBack whether the caller discards the callback's writes after this result.
 * @throws Error if the callback has caught a query's error. Postgres would turn the commit into a rollback.
 *   Also if a transaction of its own is still open, or may have been rolled back with another.
 */
export async function runCallback<T>(
  tx: pg.ClientBase,
  name: string,
  callback: () => T | Promise<T>,
  isRolledBack?: (result: T) => boolean,
): Promise<T> {
  const guard = guards.get(tx) ?? guardClient(tx, name);
  guard.callbacks += 1;
  try {
    const result = await callback();
    const isKept = !isRolledBack?.(result);
    const { depth, mayHaveLostWrites } = guard.nesting;
    if ((depth > 0 && guard.callbacks === 1) || (mayHaveLostWrites && isKept)) {
      throw new Error(
        `The callback of ${name} must run its transactions one after another, and end each before it returns.`,
      );
    }
    if (guard.unconfirmed > 0 && isKept) await requireIntact(tx, name);
    return result;
  } finally {
    guard.callbacks -= 1;
    if (guard.callbacks === 0) guard.remove();
  }
}

function guardClient(tx: pg.ClientBase, name: string): Guard {
  const send = tx.query.bind(tx) as Query;
  const nesting = { depth: 0, isOverlapping: false, mayHaveLostWrites: false };
  const replaced = ['query', 'release'].map(
    (key) => [key, Object.getOwnPropertyDescriptor(tx, key)] as const,
  );
  const guard: Guard = {
    nesting,
    callbacks: 0,
    unconfirmed: 0,
    remove() {
      guards.delete(tx);
      for (const [key, own] of replaced) {
        if (own === undefined) Reflect.deleteProperty(tx, key);
        else Object.defineProperty(tx, key, own);
      }
    },
  };
  const query: Query = (config, ...rest) => {
    const text =
      typeof config === 'string' ? config : (Object(config) as Partial<pg.QueryConfig>).text;
    const nested = text && withSavepoints(text, name, nesting);
    const result = send(nested === text ? config : nested, ...rest) as
      Partial<Promise<unknown>> | undefined;
    guard.unconfirmed += 1;
    void result?.then?.(() => (guard.unconfirmed -= 1), ignore);
    return result;
  };
  guards.set(Object.assign(tx, { query, release: ignore }), guard);
  return guard;
}

/** Replaces the statements that begin or end a transaction. */
function withSavepoints(sql: string, name: string, nesting: Nesting): string {
  const blank = (text: string): string => ' '.repeat(text.length);
  const code = sql.replaceAll(NOT_CODE, blank).replaceAll(FUNCTION_BODY, blank);
  return code.replaceAll(/[^;]+/g, (statement, at: number) => {
    const words = statement.trim().replaceAll(/\s+/g, ' ').toLowerCase();
    return CONTROL.test(words) ? nest(words, name, nesting) : sql.slice(at, at + statement.length);
  });
}

function nest(control: string, name: string, nesting: Nesting): string {
  if (BEGIN.test(control)) {
    nesting.isOverlapping = nesting.depth > 0;
    nesting.depth += 1;
    return SAVEPOINT;
  }
  if (nesting.depth > 0 && (COMMIT.test(control) || ROLLBACK.test(control))) {
    nesting.depth -= 1;
    if (COMMIT.test(control)) return `release ${SAVEPOINT}`;
    nesting.mayHaveLostWrites ||= nesting.isOverlapping;
    return `rollback to ${SAVEPOINT}; release ${SAVEPOINT}`;
  }
  throw new TypeError(
    `The callback of ${name} runs in a read-committed transaction, and cannot send "${control}" here. ` +
      'It may nest a plain begin with its commit or rollback.',
  );
}

async function requireIntact(tx: pg.ClientBase, name: string): Promise<void> {
  await tx.query('select').catch((cause: unknown) => {
    if ((cause as pg.DatabaseError).code !== IN_FAILED_TRANSACTION) throw cause;
    throw new Error(
      `The callback of ${name} has caught a query's error, which aborts the transaction, so nothing is stored. ` +
        'Use "on conflict", or run that query in a nested transaction.',
      { cause },
    );
  });
}

const ignore = (): void => undefined;
