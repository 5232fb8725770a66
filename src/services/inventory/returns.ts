/** Returns and the release share a reservation's units, so that together they never give back more than it took. */
import type pg from 'pg';
import { withoutUnits } from '../../domain/items.ts';
import { Problem } from '../../platform/http/problem.ts';
import { prepared } from '../../saga/internal/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import { takeKey } from '../compensate.ts';
import { SERVICE_PROBLEMS } from '../problems.ts';
import { INVENTORY_PROBLEMS } from './problems.ts';
import { returnStock } from './stock.ts';
import type { Item } from './stock.ts';

export interface ReturnRequest {
  readonly orderId: string;
  readonly reservationKey: string;
  /** Distinct SKUs. */
  readonly items: readonly Item[];
}

/**
 * Returns all of the units or none, once per key.
 *
 * @returns true for the call that returned them.
 * @throws Problem `return-exceeds-reservation`, `order-mismatch` or `idempotency-key-reused`.
 */
export function returnUnits(pool: pg.Pool, key: string, request: ReturnRequest): Promise<boolean> {
  const { orderId, reservationKey, items } = request;
  return inTransaction(pool, async (tx) => {
    await takeKey(tx, key, { operation: 'return', ...request });
    const held = await lockReservation(tx, reservationKey);
    if (held.orderId !== undefined && held.orderId !== orderId)
      throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
    if (held.returnKeys.includes(key)) return false;
    if (held.isReleased || withoutUnits(items, held.items).length > 0)
      throw new Problem(INVENTORY_PROBLEMS['return-exceeds-reservation']);
    await tx.query(INSERT_RETURN, [key, reservationKey, orderId, JSON.stringify(items)]);
    await returnStock(tx, items);
    return true;
  });
}

/** Completes the release whose row this transaction has inserted. It gives back what no return has. */
export async function releaseRest(tx: pg.ClientBase, reservationKey: string): Promise<void> {
  const { items, returnKeys } = await lockReservation(tx, reservationKey);
  if (returnKeys.length > 0)
    await tx.query(REDUCE_RELEASE, [reservationKey, JSON.stringify(items)]);
  await returnStock(tx, items);
}

interface Held {
  /** The order's ID, or undefined for an unknown key. */
  readonly orderId: string | undefined;
  /** The reserved units that no return has. */
  readonly items: readonly Item[];
  readonly returnKeys: readonly string[];
  readonly isReleased: boolean;
}

async function lockReservation(tx: pg.ClientBase, reservationKey: string): Promise<Held> {
  type Row = { readonly key: string; readonly kind: string; readonly items: readonly Item[] };
  const [reservation] = (
    await tx.query<Row & { orderId: string }>(prepared(LOCK, [reservationKey]))
  ).rows;
  // A separate statement, so that its snapshot includes what the previous lock holder wrote.
  const { rows } = await tx.query<Row>(prepared(GIVEN_BACK, [reservationKey]));
  const returns = rows.filter(({ kind }) => kind === 'return');
  const reserved = reservation?.kind === 'reservation' ? reservation.items : [];
  return {
    orderId: reservation?.orderId,
    items: withoutUnits(
      reserved,
      returns.flatMap(({ items }) => items),
    ),
    returnKeys: returns.map(({ key }) => key),
    isReleased: rows.length > returns.length,
  };
}

const LOCK = `
  select reservation_key as key, kind, order_id as "orderId", items from reservations
  where reservation_key = $1 for no key update`;

const GIVEN_BACK = `
  select return_key as key, 'return' as kind, items from returns where reservation_key = $1
  union all select release_key, 'release', items from releases where reservation_key = $1`;

const INSERT_RETURN = `insert into returns (return_key, reservation_key, order_id, items) values ($1, $2, $3, $4)`;

const REDUCE_RELEASE = 'update releases set items = $2 where reservation_key = $1';
