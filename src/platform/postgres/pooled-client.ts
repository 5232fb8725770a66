import type pg from 'pg';
import { isBehindPooler, statementName } from '../../saga/internal/index.ts';
import { DatabaseClient } from './client.ts';

/** All of our statements touch a handful of rows. A longer wait means a lock or a failing disk. */
export const STATEMENT_TIMEOUT_MS = 10_000;

const setUnlessInUrl = (name: string, value: string | number): string =>
  `(select set_config(name, '${value}', false) from pg_settings where name = '${name}' and source <> 'client')`;

/** A stricter isolation would fail the loser of every race. JIT compilation takes longer than any of our statements. */
const SET_SESSION = `
  select set_config('default_transaction_isolation', 'read committed', false),
    ${setUnlessInUrl('statement_timeout', STATEMENT_TIMEOUT_MS)}, ${setUnlessInUrl('jit', 'off')}`;

/**
 * A connection of the pool. On a session of its own, it prepares frequent statements and configures the session.
 * Behind a pooler it does neither, because the next transaction may run on another session.
 */
export class PooledClient extends DatabaseClient {
  /**
   * The constructor's error, as when a certificate that the URL names cannot be read. A throw from the pool's callbacks
   * would end the process.
   */
  private readonly invalid: Error | undefined;

  constructor(config?: pg.ClientConfig) {
    try {
      super(config);
    } catch (error) {
      super({ ssl: false });
      this.invalid = error as Error;
    }
  }

  protected override async open(): Promise<void> {
    if (this.invalid !== undefined) throw this.invalid;
    // The listener comes first, because a loss may arrive in the same packet as the login. The next query reports it.
    this.on('error', () => undefined);
    await super.open();
    try {
      if (await isBehindPooler(this)) return;
      await this.query(SET_SESSION);
    } catch (error) {
      this.end().catch(() => undefined);
      throw error;
    }
    const query = this.query.bind(this) as (...args: unknown[]) => unknown;
    const preparing = (first: unknown, ...rest: unknown[]): unknown => {
      const name = statementName(first);
      return query(name === undefined ? first : { ...(first as object), name }, ...rest);
    };
    Object.assign(this, { query: preparing });
  }
}
