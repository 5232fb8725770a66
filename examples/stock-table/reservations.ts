/** Reserves and releases once per key. The key and the change of stock commit in one transaction. */
import { isDeepStrictEqual } from 'node:util';
import type pg from 'pg';
import { returnStock, takeStock } from './stock.ts';
import type { Item } from './stock.ts';

export interface Reservation {
  readonly orderId: string;
  readonly items: readonly Item[];
}

export interface Release {
  readonly orderId: string;
  readonly reservationKey: string;
}

interface Row extends Reservation {
  readonly state: 'reserved' | 'rejected' | 'released' | 'voided';
}

export function reserve(
  pool: pg.Pool,
  key: string,
  { orderId, items }: Reservation,
): Promise<Row['state'] | 'key-reused'> {
  return withKey(pool, key, async (tx, earlier) => {
    if (earlier === undefined) {
      // A rejection is stored too, so that a late attempt cannot succeed after a restock.
      const state = (await takeStock(tx, items)) ? 'reserved' : 'rejected';
      await tx.query(INSERT, [key, orderId, state, JSON.stringify(items)]);
      return state;
    }
    const isRepeat = earlier.orderId === orderId && isDeepStrictEqual(earlier.items, items);
    return isRepeat || earlier.state === 'voided' ? earlier.state : 'key-reused';
  });
}

export function release(
  pool: pg.Pool,
  key: string,
  { orderId, reservationKey }: Release,
): Promise<'released' | 'already-released' | 'voided' | 'order-mismatch'> {
  return withKey(pool, reservationKey, async (tx, earlier) => {
    if (earlier === undefined) {
      await tx.query(INSERT, [reservationKey, orderId, 'voided', '[]']);
      return 'voided';
    }
    if (earlier.orderId !== orderId) return 'order-mismatch';
    if (earlier.state === 'released') return 'already-released';
    if (earlier.state !== 'reserved') return 'voided';
    await returnStock(tx, earlier.items);
    await tx.query(RELEASE, [reservationKey, key]);
    return 'released';
  });
}

/** One entry per change of stock, for `conformance`, `explain` and `audit`. */
export async function ledger(pool: pg.Pool, orderId: string): Promise<readonly object[]> {
  return (await pool.query<object>(LEDGER, [orderId])).rows;
}

/** Runs a transaction that holds the key's lock. The lock is advisory, because the key may have no row yet. */
async function withKey<T>(
  pool: pg.Pool,
  key: string,
  act: (tx: pg.ClientBase, earlier: Row | undefined) => Promise<T>,
): Promise<T> {
  const tx = await pool.connect();
  try {
    await tx.query('begin isolation level read committed');
    await tx.query('select pg_advisory_xact_lock(hashtextextended($1, 0))', [key]);
    const { rows } = await tx.query<Row>(SELECT, [key]);
    const result = await act(tx, rows[0]);
    await tx.query('commit');
    tx.release();
    return result;
  } catch (error) {
    // Closes the connection, which rolls the transaction back.
    tx.release(true);
    throw error;
  }
}

const SELECT = `
  select order_id as "orderId", state, items from stock_reservations where reservation_key = $1`;

const INSERT = `
  insert into stock_reservations (reservation_key, order_id, state, items) values ($1, $2, $3, $4)`;

const RELEASE = `
  update stock_reservations set state = 'released', release_key = $2, released_at = clock_timestamp()
  where reservation_key = $1`;

const LEDGER = `
  select 'reserve' as kind, reservation_key as key, order_id as "orderId", items, created_at as "createdAt"
  from stock_reservations where order_id = $1 and state in ('reserved', 'released')
  union all
  select 'release', release_key, order_id, items, released_at
  from stock_reservations where order_id = $1 and state = 'released'
  order by "createdAt"`;
