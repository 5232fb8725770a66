import type pg from 'pg';
import type { Queryable } from '../../util/queryable.ts';
import type {
  Committed,
  RecordRef,
  SagaInstance,
  SagaRef,
  SagaStatus,
  StepNotes,
} from '../common/index.ts';
import { batchedRead } from './batched-read.ts';
import type { Ref } from './calls.ts';
import { createLeases } from './leases.ts';
import { listQuery, retentionStatements } from './lists.ts';
import type { ListOptions } from './lists.ts';
import { explainMissingTable, NotMigrated } from './migrate.ts';
import { createRecords, recordValuesOf } from './records.ts';
import type { RowWrites } from './records.ts';
import { createResults } from './results.ts';
import { createStateWrites } from './state-writes.ts';
import type { StoreListener } from './state-writes.ts';
import { statementsFor } from './statements.ts';
import { supportOf, toSagaRow } from './table.ts';
import type { Columns, SagaRow, SagaTable, StoredSaga } from './table.ts';

/** Thousands of sagas may wait for an operator for days, so the reconciler checks them less often. */
const ATTENTION_INTERVAL_SECONDS = 60;

/** A saga's row with what it takes to resume it. */
export interface OpenSaga<Input = unknown> extends SagaRow<Input> {
  /** The saga's idempotency record, unless it is lost or purged. */
  readonly record: RecordRef | undefined;
  readonly hasResponse: boolean;
}

export interface NotedSaga extends Pick<SagaRef, 'tenant' | 'id'> {
  readonly notes: StepNotes;
}

/** Reports a saga that is left out, because its input cannot be decoded. */
type OnUnreadable = (id: string, error: unknown) => void;

/** Makes the reads and writes of one saga's rows. Every method is one transaction, and safe to repeat. */
export function createStore<Input>(
  pool: pg.Pool,
  definition: StoredSaga<Input>,
  table: SagaTable<Input>,
  listener: StoreListener<Input>,
) {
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
  /** The events of the saga that follows this one's commit. */
  const afterCommitListener: StoreListener<Committed<Input>> = {
    onNeedsAttention: ({ input }) => listener.onNeedsAttention?.(input),
  };

  return {
    pool,
    afterCommitListener,
    records: createRecords(pool, records, table),
    leases: createLeases(pool, leases),
    ...createStateWrites({ pool, definition, table, sql, listener, results, valuesOf, read }),

    /** What a saga has committed. Undefined if it has not, or has committed nothing. */
    resultOf: (saga: Ref) => results.read(saga),

    /** @throws NotMigrated if the store needs the library's tables and they are missing. An outage is no error. */
    async requireTables(): Promise<void> {
      try {
        await pool
          .query(`select from ${records}, ${leases}, ${calls} limit 0`)
          .catch(explainMissingTable);
      } catch (error) {
        if (error instanceof NotMigrated) throw error;
      }
    },

    /** The writes to the saga's table that share a statement with its idempotency record. */
    rowWrites(
      { tenant, workflowId }: Omit<SagaRef, 'id'>,
      sagaOf: (id: string) => SagaInstance<Input>,
      extra?: Columns,
    ): RowWrites {
      return {
        insert: (id) => ({ sql: sql.insert, values: valuesOf(sagaOf(id), extra) }),
        deleteOthers: (kept) => ({ sql: sql.deleteOthers, values: [tenant, workflowId, kept] }),
      };
    },

    read,

    list,

    /** The sagas that need an operator, oldest first. */
    needingAttention: (limit: number) => list({ attention: true, isOldestFirst: true, limit }),

    /** Sagas that ended longer ago and have no idempotency record any more, oldest first. */
    finished: async (seconds: number, limit: number, offset: number): Promise<SagaRef[]> =>
      (await pool.query<SagaRef>(retention.finished, [seconds, limit, offset])).rows,

    /** Deletes such sagas with their results, calls and operator actions. @returns how many. */
    async deleteFinished(ids: readonly string[]): Promise<number> {
      const text = retention.deleteFinished(await results.exists());
      return (await pool.query(text, [ids, definition.workflow])).rowCount ?? 0;
    },

    /** Merges notes into the rows of open sagas. @returns the ids of the rows that were locked, to try again. */
    async writeNotes(sagas: readonly NotedSaga[]): Promise<ReadonlySet<string>> {
      const { rows } = await pool.query<{ id: string }>(sql.writeNotes, [JSON.stringify(sagas)]);
      return new Set(rows.map(({ id }) => id));
    },

    /** Replaces the input and the plan of an undecided saga. */
    async rewriteInput(saga: SagaInstance<Input>): Promise<void> {
      const [tenant, id, , columns] = valuesOf(saga);
      await pool.query(sql.rewriteInput, [tenant, id, columns]);
    },

    /** Records a cancel request, unless the saga has ended. @returns its status, or undefined if it is unknown. */
    async requestCancel(tenant: string, id: string): Promise<SagaStatus | undefined> {
      const { rows } = await pool.query<{ status: SagaStatus }>(sql.requestCancel, [tenant, id]);
      return rows[0]?.status;
    },

    /**
     * Takes the open sagas that were checked longest ago, and marks them. Concurrent callers get different ones.
     *
     * @param hasWaitChecks leaves out those that wait for an outside event.
     */
    takeUntouched: (
      forSeconds: number,
      limit: number,
      onUnreadable?: OnUnreadable,
      hasWaitChecks = false,
    ) =>
      readAll(
        sql.takeUntouched,
        [forSeconds, ATTENTION_INTERVAL_SECONDS, limit, hasWaitChecks],
        onUnreadable,
      ),

    /** Takes the waiting sagas whose check is due, and marks them. Concurrent callers get different ones. */
    takeWaiting: (everySeconds: number, limit: number) =>
      readAll(sql.waits.takeDue, [everySeconds, limit]),

    /**
     * The waiting sagas that are cancelled or past their deadline, and a few of the others.
     *
     * @param secondsByStep the deadlines of declared steps. A saga that waits at any other step is past its deadline.
     */
    suspectWaiting: (
      forSeconds: number,
      secondsByStep: Readonly<Record<string, number>>,
      limit: number,
      onUnreadable?: OnUnreadable,
    ) => readAll(sql.waits.suspect, [forSeconds, secondsByStep, limit], onUnreadable),

    waitingAmong: (ids: readonly string[], onUnreadable?: OnUnreadable) =>
      readAll(sql.waits.among, [ids], onUnreadable),

    /** Whether another saga was requested under the same idempotency key. Stored sagas may share one. */
    async sharesKey({ tenant, id, workflowId }: SagaRef): Promise<boolean> {
      return (await pool.query(sql.sharesKey, [tenant, id, workflowId])).rowCount === 1;
    },

    /** @returns the ids that have no row. */
    missing: (sagas: readonly Ref[]) => idsAmong(sagas, sql.missing),

    /** @returns the ids whose row has one of the statuses, and has not changed for this many seconds. */
    untouchedWithStatus: (
      sagas: readonly Ref[],
      statuses: readonly SagaStatus[],
      seconds: number,
    ) => idsAmong(sagas, sql.untouchedWithStatus, statuses, seconds),

    /** @returns the workflow IDs that no row has. */
    async withoutRow(workflowIds: readonly string[]): Promise<readonly string[]> {
      const { rows } = await pool.query<{ id: string }>(sql.withoutRow, [workflowIds]);
      return rows.map(({ id }) => id);
    },

    /** Writes whichever is lost of an open saga's row and idempotency record. */
    async restore(
      saga: SagaInstance<Input>,
      record: RecordRef,
      db: Queryable = pool,
    ): Promise<void> {
      await db.query(sql.restore, [...recordValuesOf(saga, record), ...valuesOf(saga)]);
    },

    /** Removes a saga that never ran, because its key's workflow belongs to another one. */
    async deleteUnused(tenant: string, id: string): Promise<void> {
      await pool.query(sql.deleteUnused, [tenant, id]);
    },

    /** How far the reconciler has compared Temporal's workflows with the rows. A restored backup rewinds it. */
    async comparedUntil(queue: string): Promise<Date | undefined> {
      const { rows } = await pool.query<{ compared_until: Date }>(sql.readCompared, [queue]);
      return rows[0] && new Date(rows[0].compared_until);
    },

    /** Does nothing if the value is no longer `before`: another round has ended, or a backup was restored. */
    async setComparedUntil(queue: string, until: Date, before: Date | undefined): Promise<void> {
      if (before === undefined) await pool.query(sql.beginCompared, [queue, until]);
      else await pool.query(sql.moveCompared, [queue, until, before]);
    },
  };

  /** @returns undefined also for another tenant's saga. */
  async function read(tenant: string, id: string): Promise<OpenSaga<Input> | undefined> {
    const row = await readRow({ tenant, id });
    return row && toOpenSaga(table, row);
  }

  /** A saga whose input cannot be decoded is listed without it. */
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
