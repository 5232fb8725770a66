import type pg from 'pg';
import { Problem } from '../../platform/http/problem.js';
import { prepared } from '../../platform/postgres/prepared.js';
import { inTransaction } from '../../platform/postgres/transaction.js';
import { CLAIM_KEY, claimKey, demandSameRequest } from '../key-claims.js';
import { SERVICE_PROBLEMS } from '../problems.js';
import { INVENTORY_PROBLEMS } from './problems.js';
import { columnsOf, lockStock, returnStock } from './stock.js';
import type { Item } from './stock.js';

/** 100,000 lines, some 20 MB: more than any test run leaves, so that who adds them up has them all. */
const MAX_LINES = 100_000;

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

export interface LedgerLine {
  readonly kind: 'reserve' | 'release' | 'void';
  readonly key: string;
  readonly orderId: string;
  readonly items: readonly Item[];
  readonly createdAt: Date;
}

/** The books. Any number of calls may race: one primary key a forward key decides, never a read before. */
export function createInventoryLedger(pool: pg.Pool) {
  return {
    /**
     * Reserves all items once under a key, or remembers the refusal.
     *
     * @returns `first` for the call that reserved; a repeat gets the same reservation.
     * @throws Problem `out-of-stock`, `reservation-voided`, `idempotency-key-reused`.
     */
    async reserve(
      key: string,
      request: ReservationRequest,
    ): Promise<{ readonly reservation: Reservation; readonly first: boolean }> {
      const { row, first } = await reserveOrRefuse(pool, key, request);
      if (row.kind === 'refusal') throw new Problem(INVENTORY_PROBLEMS['out-of-stock']);
      if (row.kind === 'void' || row.released)
        throw new Problem(INVENTORY_PROBLEMS['reservation-voided']);
      return { reservation: toReservation(row), first };
    },

    /**
     * Undoes a forward key, whether its reservation came, was refused, or is still to come.
     *
     * The void goes first: where it gets in, no reservation ever will; where it does not, the row that was
     * there before tells what to do.
     *
     * @returns what this call found; `effect` where it wrote a line.
     * @throws Problem `order-mismatch`, `idempotency-key-reused`; both leave nothing behind.
     */
    release(key: string, { orderId, reservationKey }: ReleaseRequest) {
      return inTransaction(pool, async (client) => {
        await claimKey(client, key, { operation: 'release', orderId, reservationKey });
        const voided = await client.query(VOID, [reservationKey, orderId]);
        if (voided.rowCount === 1) return { outcome: 'voided', effect: true } as const;
        const row = await readRow(client, reservationKey);
        if (row?.order_id !== orderId) throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
        // A refusal moved nothing and bars its key for ever: it is as good as a void.
        if (row.kind !== 'reservation') return { outcome: 'voided', effect: false } as const;
        const release = await client.query(RELEASE, [reservationKey, key]);
        if (release.rowCount !== 1) return { outcome: 'already-released', effect: false } as const;
        await returnStock(client, row.items);
        return { outcome: 'released', effect: true } as const;
      });
    },

    /** @returns the newest lines of one order or, undefined, of all; the oldest of them first. */
    async lines(orderId: string | undefined): Promise<readonly LedgerLine[]> {
      const { rows } = await pool.query<LedgerLine>(LINES, [orderId ?? null, MAX_LINES]);
      return rows.reverse();
    },
  };
}

async function reserveOrRefuse(
  pool: pg.Pool,
  key: string,
  { orderId, items }: ReservationRequest,
): Promise<{ readonly row: ReservationRow; readonly first: boolean }> {
  const keyed = { operation: 'reserve', orderId, items };
  const values = [key, JSON.stringify(keyed), orderId, JSON.stringify(items), ...columnsOf(items)];
  const { rows } = await pool.query<ReservationRow>(prepared(RESERVE, values));
  const [row] = rows;
  if (row !== undefined) return { row, first: true };
  await demandSameRequest(pool, key, keyed);
  const winner = await readRow(pool, key);
  if (winner === undefined) throw new Error('A key that is taken must have a row.');
  return { row: winner, first: false };
}

interface ReservationRow {
  readonly reservation_key: string;
  readonly kind: 'reservation' | 'refusal' | 'void';
  readonly order_id: string;
  readonly items: readonly Item[];
  readonly created_at: Date;
  readonly released: boolean;
}

async function readRow(
  db: pg.Pool | pg.PoolClient,
  key: string,
): Promise<ReservationRow | undefined> {
  const { rows } = await db.query<ReservationRow>(READ, [key]);
  return rows[0];
}

const toReservation = (row: ReservationRow): Reservation => ({
  reservationKey: row.reservation_key,
  orderId: row.order_id,
  items: row.items,
  createdAt: row.created_at,
});

/**
 * Takes all items or none, and remembers which. No row comes back where the key is taken already, nor where a void was
 * there first: then no stock moves.
 *
 * It locks stock before it writes the reservation. An undo may wait for that one, but holds no stock yet.
 */
const RESERVE = `
  with claimed as (${CLAIM_KEY}),
  wanted as (select * from unnest($5::text[], $6::integer[]) as item (sku, quantity)),
  stocked as (${lockStock('$5')}),
  decided as (
    select case count(*) when cardinality($5) then 'reservation' else 'refusal' end as kind
    from wanted join stocked using (sku) where quantity <= available
  ),
  written as (
    insert into reservations (reservation_key, kind, order_id, items)
    select key, kind, $3, $4::jsonb from claimed, decided
    on conflict do nothing
    returning reservation_key, kind, order_id, items, created_at, false as released
  ),
  moved as (
    update stock set reserved = reserved + quantity from wanted, written
    where stock.sku = wanted.sku and written.kind = 'reservation'
  )
  select * from written`;

const VOID = `
  insert into reservations (reservation_key, kind, order_id, items) values ($1, 'void', $2, '[]')
  on conflict do nothing`;

const RELEASE = `
  insert into releases (reservation_key, release_key, order_id, items)
  select reservation_key, $2, order_id, items from reservations where reservation_key = $1
  on conflict do nothing`;

const READ = `
  select f.reservation_key, f.kind, f.order_id, f.items, f.created_at,
    r.reservation_key is not null as released
  from reservations f left join releases r using (reservation_key)
  where reservation_key = $1`;

const LINES = `
  select kind, key, order_id as "orderId", items, created_at as "createdAt"
  from (
    select case kind when 'void' then 'void' else 'reserve' end as kind, reservation_key as key,
      order_id, items, created_at, 1 as side
    from reservations where kind <> 'refusal'
    union all
    select 'release', release_key, order_id, items, created_at, 2 from releases
  ) as line
  where $1::text is null or order_id = $1
  order by created_at desc, side desc limit $2`;
