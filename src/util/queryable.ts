import type pg from 'pg';

/** A pool, or one connection, which may be in a transaction. */
export type Queryable = Pick<pg.ClientBase, 'query'>;
