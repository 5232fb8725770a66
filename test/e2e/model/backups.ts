import pg from 'pg';
import { until } from '../../support/until.ts';
import type { Subject } from './subject.ts';

/** Each table with rows of a saga, and the column that has the saga's ID. */
const TABLES = {
  orders: 'order_id',
  order_refunds: 'refund_id',
  claims: 'resource_id',
  operator_actions: 'saga_id',
  persistent_calls: 'saga_id',
  held_resolves: 'saga_id',
  order_payments: 'order_id',
  money_actions: 'order_id',
};

/** A refund shares the payment's view and the money actions with its order. */
const idIn = (table: string, { id, orderId }: Subject): string =>
  pg.escapeLiteral(['order_payments', 'money_actions'].includes(table) ? orderId : id);

const LOCK_NOT_AVAILABLE = '55P03';

/** One saga's part of a backup of Postgres. */
export interface Backup {
  readonly takenAt: Date;
  readonly rows: Readonly<Record<string, readonly object[] | null>>;
}

/** A backup from before the saga started. Restoring it loses all of the saga's rows. */
export const backupWithoutRows = (takenAt: Date): Backup => ({ takenAt, rows: {} });

/** Reads all rows in one statement, so that they are consistent. */
export async function takeBackup(subject: Subject): Promise<Backup> {
  const { stack } = subject;
  const takenAt = new Date();
  const columns = (await tablesOf(stack.ordersPool)).map(
    ([table, key]) =>
      `(select jsonb_agg(t) from ${table} t where ${key} = ${idIn(table, subject)}) as ${table}`,
  );
  const { rows } = await stack.ordersPool.query<Backup['rows']>(`select ${columns.join()}`);
  return { takenAt, rows: rows[0]! };
}

/** Restores all rows of one saga in one transaction, and leaves the other sagas alone. */
export async function restoreBackup(subject: Subject, { takenAt, rows }: Backup): Promise<void> {
  const { stack, orderId } = subject;
  const tables = await tablesOf(stack.ordersPool);
  const tx = await stack.ordersPool.connect();
  try {
    // No transaction of the product spans a real restore, and no trigger fires.
    await until(() => beginAlone(tx, [...tables.map(([table]) => table), 'compared_workflows']));
    await tx.query('set local session_replication_role = replica');
    for (const [table, key] of tables) {
      await tx.query(`delete from ${table} where ${key} = ${idIn(table, subject)}`);
      await tx.query(
        `insert into ${table} overriding system value
         select * from jsonb_populate_recordset(null::${table}, $1)`,
        [JSON.stringify(rows[table] ?? [])],
      );
    }
    await tx.query('update compared_workflows set compared_until = least(compared_until, $1)', [
      takenAt,
    ]);
    // A real restore takes the change feed's cursor back, so the payment is read again.
    if (tables.some(([table]) => table === 'order_payments'))
      await tx.query('insert into payment_reads (order_id) values ($1)', [orderId]);
    await tx.query('commit');
  } finally {
    await tx.query('rollback');
    tx.release();
  }
}

/** It does not wait for a lock, so it cannot deadlock with the product. */
async function beginAlone(tx: pg.PoolClient, tables: readonly string[]): Promise<boolean> {
  try {
    await tx.query(`begin; lock table ${tables.join()} nowait`);
    return true;
  } catch (error) {
    await tx.query('rollback');
    if ((error as pg.DatabaseError).code === LOCK_NOT_AVAILABLE) return false;
    throw error;
  }
}

/** An older release lacks some of the tables. */
async function tablesOf(pool: pg.Pool): Promise<[string, string][]> {
  const { rows } = await pool.query<{ tablename: string }>('select tablename from pg_tables');
  return Object.entries(TABLES).filter(([table]) => rows.some((row) => row.tablename === table));
}
