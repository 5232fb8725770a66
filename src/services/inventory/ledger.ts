import type pg from 'pg';
import { Problem } from '../../platform/http/problem.ts';
import { participant } from '../../saga/participant/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import { compensate, KEY_REUSED } from '../compensate.ts';
import { INVENTORY_PROBLEMS } from './problems.ts';
import { releaseRest } from './returns.ts';
import { takeStock } from './stock.ts';
import type { Item } from './stock.ts';

/** This many entries take about 20 MB. No test run leaves more, so a test can add them all up. */
const MAX_ENTRIES = 100_000;

export interface ReservationRequest {
  readonly orderId: string;
  /** Distinct SKUs. */
  readonly items: readonly Item[];
}

export interface ReleaseRequest {
  readonly orderId: string;
  readonly reservationKey: string;
}

export interface Reservation {
  readonly reservationKey: string;
  readonly orderId: string;
  readonly items: readonly Item[];
  readonly createdAt: Date;
}

export interface LedgerEntry {
  readonly kind: 'reserve' | 'release' | 'void';
  readonly key: string;
  readonly orderId: string;
  readonly items: readonly Item[];
  readonly createdAt: Date;
}

const reservations = participant<ReservationRow>({
  effects: 'reservations',
  appliedKind: 'reservation',
  compensations: 'releases',
  key: 'reservation_key',
  owner: 'order_id',
  compensationKey: 'release_key',
  columns: { items: [] },
});

export function createInventoryLedger(pool: pg.Pool) {
  return {
    /**
     * Reserves all items once per key, or stores the rejection.
     *
     * @returns `first` for the call that reserved; a repeat gets the same reservation.
     * @throws Problem `out-of-stock`, `reservation-voided`, `idempotency-key-reused`.
     */
    async reserve(
      key: string,
      { orderId, items }: ReservationRequest,
    ): Promise<{ readonly reservation: Reservation; readonly first: boolean }> {
      const request = { operation: 'reserve', orderId, items };
      const call = { key, owner: orderId, request, columns: { items } };
      const { result, skus } = await inTransaction(pool, async (tx) => {
        let short: readonly string[] = [];
        const result = await reservations.applyOnce(tx, call, async () => {
          short = await takeStock(tx, items);
          return short.length === 0;
        });
        const isRejected = result.status === 'rejected';
        return { result, skus: isRejected ? await unavailableSkus(tx, key, short) : undefined };
      });
      if (result.status === 'done')
        return { reservation: toReservation(result.row), first: result.isFirst };
      const { 'out-of-stock': rejected, 'reservation-voided': voided } = INVENTORY_PROBLEMS;
      const type = { rejected, voided, 'key-reused': KEY_REUSED }[result.status];
      throw new Problem(type, { fields: { skus } });
    },

    /** Releases what remains of a reservation once, or blocks it if it has not arrived. */
    release(key: string, { orderId, reservationKey }: ReleaseRequest) {
      const request = { operation: 'release', orderId, reservationKey };
      const call = { key, owner: orderId, stepKey: reservationKey, request };
      return compensate(pool, 'released', (tx) =>
        reservations.compensateOnce(tx, call, () => releaseRest(tx, reservationKey)),
      );
    },

    /** @returns the newest entries of one order or of all orders, oldest first. */
    async entries(orderId: string | undefined): Promise<readonly LedgerEntry[]> {
      const { rows } = await pool.query<LedgerEntry>(ENTRIES, [orderId ?? null, MAX_ENTRIES]);
      return rows.reverse();
    },
  };
}

/** Stores the SKUs that a rejected reservation lacked. A repeat has found none, and gets the stored ones. */
async function unavailableSkus(
  tx: pg.ClientBase,
  key: string,
  found: readonly string[],
): Promise<readonly string[] | undefined> {
  if (found.length > 0) {
    const update = 'update reservations set unavailable_skus = $2 where reservation_key = $1';
    await tx.query(update, [key, found]);
    return found;
  }
  const select = 'select unavailable_skus as skus from reservations where reservation_key = $1';
  return (await tx.query<{ skus: string[] | null }>(select, [key])).rows[0]?.skus ?? undefined;
}

interface ReservationRow {
  readonly reservation_key: string;
  readonly order_id: string;
  readonly items: readonly Item[];
  readonly created_at: Date;
}

const toReservation = (row: ReservationRow): Reservation => ({
  reservationKey: row.reservation_key,
  orderId: row.order_id,
  items: row.items,
  createdAt: row.created_at,
});

const ENTRIES = `
  select kind, key, order_id as "orderId", items, created_at as "createdAt"
  from (
    select case kind when 'void' then 'void' else 'reserve' end as kind, reservation_key as key,
      order_id, items, created_at, 1 as side
    from reservations where kind <> 'refusal'
    union all
    select 'release', release_key, order_id, items, created_at, 2 from releases
    union all
    select 'release', return_key, order_id, items, created_at, 2 from returns
  ) as entry
  where $1::text is null or order_id = $1
  order by created_at desc, side desc limit $2`;
