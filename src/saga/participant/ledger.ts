import type pg from 'pg';
import { prepared } from '../postgres/prepared.ts';
import { runCallback } from '../postgres/user-callback.ts';

type Columns = Readonly<Record<string, unknown>>;

/** Maps the rules onto a service's own tables. Names are trusted SQL. */
export interface LedgerTables {
  /** One row per forward key, with `created_at`. Its column `kind` holds `appliedKind`, `refusal` or `void`. */
  readonly effects: string;
  readonly appliedKind: string;
  /** The table of compensations, with at most one row per forward key. */
  readonly compensations: string;
  /** Has `key text primary key` and `request jsonb`. Default `idempotency_keys`. */
  readonly keys?: string;
  /** The forward key: the primary key column of both tables. */
  readonly key: string;
  /** The column of both tables that says whose effect it is, such as an order id. */
  readonly owner: string;
  /** The column of `compensations` for the key of the call that compensated. */
  readonly compensationKey: string;
  /** Further columns of both tables, with the values that a tombstone has. */
  readonly columns: Columns;
}

export interface KeyedCall {
  readonly key: string;
  readonly owner: string;
  /** Two calls under one key are the same if this is equal as JSON. */
  readonly request: Columns;
}

export type Applied<Row> =
  | { readonly status: 'done'; readonly row: Row; readonly isFirst: boolean }
  | { readonly status: 'rejected' | 'voided' | 'key-reused' };

export interface Compensated {
  readonly status:
    'compensated' | 'already-compensated' | 'voided' | 'owner-mismatch' | 'key-reused';
  /** Whether this call wrote the compensation or the tombstone. */
  readonly isFirst: boolean;
}

type StoredRow<Row> = Row & Columns & { readonly kind: string; readonly compensated?: boolean };

type Effect<Row> =
  | { readonly row: StoredRow<Row>; readonly state: 'rejected' }
  | { readonly row: StoredRow<Row>; readonly state: 'voided' }
  | { readonly row: StoredRow<Row>; readonly state: 'compensated' | 'applied' };

type Participant<Row> = {
  /**
   * Applies an effect once per key. A rejection is returned, not thrown, so that it commits and repeats get it too.
   *
   * @param call `columns` are the values for the effect's row.
   * @param apply returns false to reject. What it wrote is then rolled back.
   */
  applyOnce: (
    tx: pg.ClientBase,
    call: KeyedCall & { readonly columns: Columns },
    apply: () => boolean | Promise<boolean>,
  ) => Promise<Applied<Row>>;

  /**
   * Compensates the effect of `stepKey` once, under whatever key. If the effect has not arrived, a tombstone blocks it.
   * Roll back after `owner-mismatch`, so that the call's key stays free.
   */
  compensateOnce: (
    tx: pg.ClientBase,
    call: KeyedCall & { readonly stepKey: string },
    compensate?: (row: Row) => Promise<void>,
  ) => Promise<Compensated>;

  /** What became of a forward key. */
  read: (db: pg.Pool | pg.ClientBase, stepKey: string) => Promise<Effect<Row> | undefined>;
};

/**
 * `applyOnce` and `compensateOnce` for a service that keeps its ledger in tables of its own.
 * Both run in the caller's open transaction, at read committed. Primary keys decide every race.
 */
export function participant<Row extends object>(tables: LedgerTables): Participant<Row> {
  const { effects, compensations, keys = 'idempotency_keys', key, owner } = tables;
  const columns = [owner, ...Object.keys(tables.columns)].join(', ');
  const insertEffect = `
    insert into ${effects} (${key}, kind, ${columns})
    select $1, $2, ${columns} from jsonb_populate_record(null::${effects}, $3) on conflict do nothing
    returning ${key}, kind, ${columns}, created_at`;
  const insertCompensation = `
    insert into ${compensations} (${key}, ${tables.compensationKey}, ${columns})
    select ${key}, $2, ${columns} from ${effects} where ${key} = $1 on conflict do nothing`;
  const select = `
    select ${key}, kind, ${columns}, created_at,
      exists (select from ${compensations} where ${key} = $1) as compensated
    from ${effects} where ${key} = $1`;
  const insertKey = `insert into ${keys} (key, request) values ($1, $2) on conflict do nothing`;
  const sameRequest = `select from ${keys} where key = $1 and request = $2`;
  return { applyOnce, compensateOnce, read };

  async function applyOnce(
    tx: pg.ClientBase,
    call: KeyedCall & { readonly columns: Columns },
    apply: () => boolean | Promise<boolean>,
  ): Promise<Applied<Row>> {
    if (!(await takeKey(tx, call))) return { status: 'key-reused' };
    const row = await insert(tx, call.key, tables.appliedKind, call.owner, call.columns);
    if (row === undefined) {
      const first = await read(tx, call.key);
      if (first?.state === 'applied') return { status: 'done', row: first.row, isFirst: false };
      return { status: first?.state === 'rejected' ? 'rejected' : 'voided' };
    }
    await tx.query('savepoint apply_once');
    if (await runCallback(tx, 'applyOnce', apply, (isApplied) => !isApplied))
      return { status: 'done', row, isFirst: true };
    await tx.query('rollback to savepoint apply_once');
    await tx.query(`update ${effects} set kind = 'refusal' where ${key} = $1`, [call.key]);
    return { status: 'rejected' };
  }

  async function compensateOnce(
    tx: pg.ClientBase,
    call: KeyedCall & { readonly stepKey: string },
    compensate?: (row: Row) => Promise<void>,
  ): Promise<Compensated> {
    if (!(await takeKey(tx, call))) return { status: 'key-reused', isFirst: false };
    const tombstone = await insert(tx, call.stepKey, 'void', call.owner, tables.columns);
    if (tombstone !== undefined) return { status: 'voided', isFirst: true };
    const first = await read(tx, call.stepKey);
    if (first?.row[owner] !== call.owner) return { status: 'owner-mismatch', isFirst: false };
    if (first.row.kind !== tables.appliedKind) return { status: 'voided', isFirst: false };
    const { rowCount } = await tx.query(prepared(insertCompensation, [call.stepKey, call.key]));
    if (rowCount !== 1) return { status: 'already-compensated', isFirst: false };
    await runCallback(tx, 'compensateOnce', () => compensate?.(first.row));
    return { status: 'compensated', isFirst: true };
  }

  async function read(
    db: pg.Pool | pg.ClientBase,
    stepKey: string,
  ): Promise<Effect<Row> | undefined> {
    const [row] = (await db.query<StoredRow<Row>>(prepared(select, [stepKey]))).rows;
    if (row === undefined) return undefined;
    if (row.kind === 'refusal') return { row, state: 'rejected' };
    if (row.kind === 'void') return { row, state: 'voided' };
    return { row, state: row.compensated ? 'compensated' : 'applied' };
  }

  /** Waits for a concurrent insert of the same key. @returns undefined if that one came first. */
  async function insert(
    tx: pg.ClientBase,
    stepKey: string,
    kind: string,
    ownerId: string,
    values: Columns,
  ): Promise<StoredRow<Row> | undefined> {
    const row = JSON.stringify({ ...values, [owner]: ownerId });
    return (await tx.query<StoredRow<Row>>(prepared(insertEffect, [stepKey, kind, row]))).rows[0];
  }

  /** @returns false if the key was used for another request. */
  async function takeKey(tx: pg.ClientBase, call: KeyedCall): Promise<boolean> {
    const values = [call.key, JSON.stringify(call.request)];
    if ((await tx.query(prepared(insertKey, values))).rowCount === 1) return true;
    return (await tx.query(sameRequest, values)).rowCount === 1;
  }
}
