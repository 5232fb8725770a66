import type pg from 'pg';
import type { SagaInstance, SagaRef, SagaStatus } from '../common/index.js';
import { batchedRead } from './batched-read.js';
import type { Ref } from './calls.js';
import { createLeases } from './leases.js';
import { listQuery, retentionStatements } from './lists.js';
import type { ListOptions } from './lists.js';
import { explainMissingTable, NotMigrated } from './migrate.js';
import { createRecords, recordValuesOf } from './records.js';
import { createResults } from './results.js';
import type { OnUnreadable, OpenSaga, SagaStore } from './saga-store.js';
import { createStateWrites } from './state-writes.js';
import type { StoreListener } from './state-writes.js';
import { statementsFor } from './statements.js';
import { defaultTable, supportOf, toSagaRow } from './table.js';
import type { Columns, SagaTable, StoredSaga } from './table.js';

/** Thousands of sagas may wait for an operator for days, so the reconciler checks them less often. */
const ATTENTION_INTERVAL_SECONDS = 60;

/**
 * A saga's rows and idempotency records. Every method is one transaction, and safe to repeat.
 * `bindSaga` makes one from its `pool`. Make your own to get events, or to keep the input in columns of your own.
 *
 * @example
 * const store = sagaStore(pool, tripSaga, undefined, { onNeedsAttention: (trip) => pageSomeone(trip) });
 * const trips = bindSaga(tripSaga, { client, store, taskQueue: 'trips' });
 */
export function sagaStore<Input>(
  pool: pg.Pool,
  definition: StoredSaga<Input>,
  table: SagaTable<Input> = defaultTable(definition.workflow),
  listener: StoreListener<Input> = {},
): SagaStore<Input> {
  const sql = statementsFor(table);
  const retention = retentionStatements(table);
  const results = createResults(pool, definition.workflow);
  const { records, leases, calls } = supportOf(table);
  const readRow = batchedRead<'tenant' | 'id', JoinedRow>(pool, ['tenant', 'id'], sql.read);
  const valuesOf = (saga: SagaInstance<Input>, extra?: Columns): unknown[] => {
    const columns = {
      created_at: saga.requestedAt,
      ...table.toColumns(saga.input),
      ...extra,
      plan: saga.plan,
    };
    return [saga.tenant, saga.id, saga.workflowId, JSON.stringify(columns)];
  };

  return {
    pool,
    records: createRecords(pool, records, table),
    leases: createLeases(pool, leases),
    ...createStateWrites({ pool, definition, table, sql, listener, results, valuesOf, read }),

    resultOf: (saga) => results.read(saga),

    afterCommitListener: {
      onNeedsAttention: ({ input }) => listener.onNeedsAttention?.(input),
    },

    async requireTables() {
      try {
        await pool
          .query(`select from ${records}, ${leases}, ${calls} limit 0`)
          .catch(explainMissingTable);
      } catch (error) {
        if (error instanceof NotMigrated) throw error;
      }
    },

    rowWrites({ tenant, workflowId }, sagaOf, extra) {
      return {
        insert: (id) => ({ sql: sql.insert, values: valuesOf(sagaOf(id), extra) }),
        deleteOthers: (kept) => ({ sql: sql.deleteOthers, values: [tenant, workflowId, kept] }),
      };
    },

    read,

    list,

    needingAttention: (limit) => list({ attention: true, isOldestFirst: true, limit }),

    finished: async (seconds, limit, offset) =>
      (await pool.query<SagaRef>(retention.finished, [seconds, limit, offset])).rows,

    async deleteFinished(ids) {
      const text = retention.deleteFinished(await results.exists());
      return (await pool.query(text, [ids, definition.workflow])).rowCount ?? 0;
    },

    async writeNotes(sagas) {
      const { rows } = await pool.query<{ id: string }>(sql.writeNotes, [JSON.stringify(sagas)]);
      return new Set(rows.map(({ id }) => id));
    },

    async rewriteInput(saga) {
      const [tenant, id, , columns] = valuesOf(saga);
      await pool.query(sql.rewriteInput, [tenant, id, columns]);
    },

    async requestCancel(tenant, id) {
      const { rows } = await pool.query<{ status: SagaStatus }>(sql.requestCancel, [tenant, id]);
      return rows[0]?.status;
    },

    takeUntouched: (forSeconds, limit, onUnreadable, hasWaitChecks = false) =>
      readAll(
        sql.takeUntouched,
        [forSeconds, ATTENTION_INTERVAL_SECONDS, limit, hasWaitChecks],
        onUnreadable,
      ),

    takeWaiting: (everySeconds, limit) => readAll(sql.waits.takeDue, [everySeconds, limit]),

    suspectWaiting: (forSeconds, secondsByStep, limit, onUnreadable) =>
      readAll(sql.waits.suspect, [forSeconds, secondsByStep, limit], onUnreadable),

    waitingAmong: (ids, onUnreadable) => readAll(sql.waits.among, [ids], onUnreadable),

    async sharesKey({ tenant, id, workflowId }) {
      return (await pool.query(sql.sharesKey, [tenant, id, workflowId])).rowCount === 1;
    },

    missing: (sagas) => idsAmong(sagas, sql.missing),

    withStatus: (sagas, statuses) => idsAmong(sagas, sql.withStatus, statuses),

    async withoutRow(workflowIds) {
      const { rows } = await pool.query<{ id: string }>(sql.withoutRow, [workflowIds]);
      return rows.map(({ id }) => id);
    },

    async restore(saga, record, db = pool) {
      await db.query(sql.restore, [...recordValuesOf(saga, record), ...valuesOf(saga)]);
    },

    async deleteUnused(tenant, id) {
      await pool.query(sql.deleteUnused, [tenant, id]);
    },

    async comparedUntil(queue) {
      const { rows } = await pool.query<{ compared_until: Date }>(sql.readCompared, [queue]);
      return rows[0] && new Date(rows[0].compared_until);
    },

    async setComparedUntil(queue, until, before) {
      if (before === undefined) await pool.query(sql.beginCompared, [queue, until]);
      else await pool.query(sql.moveCompared, [queue, until, before]);
    },
  };

  async function read(tenant: string, id: string): Promise<OpenSaga<Input> | undefined> {
    const row = await readRow({ tenant, id });
    return row && toOpenSaga(table, row);
  }

  async function list(options: ListOptions): Promise<readonly OpenSaga<Input>[]> {
    const { rows } = await pool.query<JoinedRow>(listQuery(table, sql.selectAll, options));
    const withoutInput = { ...table, fromRow: () => undefined as Input };
    return rows.map((row) => decoded(row) ?? toOpenSaga(withoutInput, row));
  }

  async function readAll(
    text: string,
    values: unknown[],
    onUnreadable?: OnUnreadable,
  ): Promise<readonly OpenSaga<Input>[]> {
    const { rows } = await pool.query<JoinedRow>(text, values);
    return rows.flatMap((row) => decoded(row, onUnreadable) ?? []);
  }

  async function idsAmong(
    sagas: readonly Ref[],
    text: string,
    ...more: unknown[]
  ): Promise<ReadonlySet<string>> {
    const values = [sagas.map(({ tenant }) => tenant), sagas.map(({ id }) => id), ...more];
    const { rows } = await pool.query<{ id: string }>(text, values);
    return new Set(rows.map(({ id }) => id));
  }

  function decoded(row: JoinedRow, onError?: OnUnreadable) {
    try {
      return toOpenSaga(table, row);
    } catch (error) {
      onError?.(String(row[table.id]), error);
      return undefined;
    }
  }
}

/** The record's columns are null together. */
type JoinedRow = Columns &
  Readonly<Record<'tenant' | 'scope' | 'key_digest' | 'request_hash', string>> & {
    readonly record_status: 'processing' | 'completed' | null;
  };

function toOpenSaga<Input>(table: SagaTable<Input>, row: JoinedRow): OpenSaga<Input> {
  const { tenant, scope, key_digest: keyDigest, request_hash: requestHash } = row;
  return {
    ...toSagaRow(table, row),
    record: row.record_status === null ? undefined : { tenant, scope, keyDigest, requestHash },
    hasResponse: row.record_status === 'completed',
  };
}
