import type pg from 'pg';
import { isSettled, persistentFieldOf } from '../common/index.js';
import type {
  Decision,
  RecordRef,
  SagaDefinition,
  SagaInstance,
  SagaOutcome,
  SagaRef,
  SagaStatus,
  StepNotes,
  StepRecord,
} from '../common/index.js';
import { batchedRead } from './batched-read.js';
import { createLeases } from './leases.js';
import { explainMissingTable, NotMigrated } from './migrate.js';
import { announceOutcome, announceProgress } from './outcome-feed.js';
import { prepared } from './prepared.js';
import { createRecords } from './records.js';
import type { RowWrites, StoredResponse } from './records.js';
import { statementsFor } from './statements.js';
import { defaultTable, supportOf, toSagaRow } from './table.js';
import type { Columns, SagaRow, SagaTable } from './table.js';

/** A saga's row with what it takes to resume it. */
export interface OpenSaga<Input = unknown> extends SagaRow<Input> {
  /** Undefined if the idempotency record is lost or purged. */
  readonly record: RecordRef | undefined;
  readonly hasResponse: boolean;
}

export interface NotedSaga extends Pick<SagaRef, 'tenant' | 'id'> {
  readonly notes: StepNotes;
}

export interface OutcomeWrite {
  readonly outcome: SagaOutcome;
  readonly steps: readonly StepRecord[];
  readonly record: RecordRef;
  readonly response: StoredResponse;
  readonly ttlSeconds: number;
  /** The run that is writing. Without one the workflow has closed, and a pending cancel is too late. */
  readonly runId?: string | undefined;
}

/** Each event is reported once, by the process that writes it. */
export interface StoreListener<Input> {
  onEnded?(input: Input, write: OutcomeWrite, seconds: number): void;
  onNeedsAttention?(input: Input): void;
  /** Waiting requests could not be notified. They fall back on polling. */
  onNotifyError?(error: unknown): void;
}

/** Thousands of sagas may wait for an operator for days, so the reconciler checks them less often. */
const ATTENTION_INTERVAL_SECONDS = 60;

export type SagaStore<Input = unknown> = ReturnType<typeof sagaStore<Input>>;

/**
 * A saga's rows and idempotency records. Every method is one statement, and safe to repeat.
 * `bindSaga` makes one from its `pool`. Make your own to get events, or to keep the input in columns of your own.
 *
 * @example
 * const store = sagaStore(pool, tripSaga, undefined, { onNeedsAttention: (trip) => pageSomeone(trip) });
 * const trips = bindSaga(tripSaga, { client, store, taskQueue: 'trips' });
 */
export function sagaStore<Input>(
  pool: pg.Pool,
  definition: Pick<SagaDefinition<Input>, 'workflow' | 'cancelReason' | 'isForwardOnly'>,
  table: SagaTable<Input> = defaultTable(definition.workflow),
  listener: StoreListener<Input> = {},
) {
  const { cancelReason, isForwardOnly = false } = definition;
  const field = persistentFieldOf(definition);
  const sql = statementsFor(table, field);
  const onNotifyError = (error: unknown): void => listener.onNotifyError?.(error);
  const { records, leases } = supportOf(table);
  const readRow = batchedRead<'tenant' | 'id', JoinedRow>(pool, ['tenant', 'id'], sql.read);
  const valuesOf = (saga: SagaInstance<Input>, extra?: Columns): unknown[] => {
    const columns = { ...table.toColumns(saga.input), ...extra, plan: saga.plan };
    return [saga.tenant, saga.id, saga.workflowId, JSON.stringify(columns)];
  };

  return {
    pool,
    records: createRecords(pool, records),
    leases: createLeases(pool, leases),

    /** @throws NotMigrated if the store needs the library's tables and they are missing. An outage is no error. */
    async requireTables(): Promise<void> {
      if (table.support !== undefined) return;
      try {
        await pool
          .query('select from saga_requests, saga_leases limit 0')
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

    /** @returns undefined also for another tenant's saga. */
    async read(tenant: string, id: string): Promise<OpenSaga<Input> | undefined> {
      const row = await readRow({ tenant, id });
      return row && toOpenSaga(table, row);
    },

    /** The sagas with a stuck call, oldest first. */
    async needingAttention(limit: number): Promise<readonly OpenSaga<Input>[]> {
      const { rows } = await pool.query<JoinedRow>(sql.needingAttention, [limit]);
      return rows.map((row) => toOpenSaga(table, row));
    },

    /** Decides `undo`, unless `keep` was decided first. The first reason stays. */
    async decideToCompensate(
      saga: SagaInstance<Input>,
      steps: readonly StepRecord[],
      reason: string,
      compensatedBy: string,
    ): Promise<Decision> {
      const values = [...valuesOf(saga), JSON.stringify(steps), reason, compensatedBy];
      const { rows } = await pool.query<DecisionRow>(prepared(sql.decideToCompensate, values));
      return toDecision(rows[0]);
    },

    /** Stores the steps of an undecided saga, and tells waiting requests. @param runBy its workflow, or its repair. */
    async recordProgress(
      { tenant, id, workflowId }: SagaRef,
      steps: readonly StepRecord[],
      runBy: string,
    ): Promise<void> {
      await pool.query(sql.recordProgress, [tenant, id, JSON.stringify(steps), runBy]);
      announceProgress(pool, workflowId).catch(onNotifyError);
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

    /** Marks the saga `needs_attention`. @returns the stored steps; all are settled if the saga has ended. */
    async recordStuck(
      { tenant, id, input }: SagaInstance<Input>,
      steps: readonly StepRecord[],
      compensatedBy: string,
    ): Promise<readonly StepRecord[]> {
      const values = [
        tenant,
        id,
        JSON.stringify(steps),
        compensatedBy,
        isForwardOnly ? null : cancelReason,
      ];
      const [row] = (await pool.query<StuckRow>(sql.recordStuck, values)).rows;
      if (row?.begins === true) listener.onNeedsAttention?.(input);
      return (row?.steps ?? []).map((step) =>
        row?.has_ended && !isSettled(step, field) ? { ...step, [field]: 'done' } : step,
      );
    },

    /**
     * Ends a saga and stores its response. A confirmed outcome decides `keep`, unless `undo` was decided or a cancel
     * was requested first. Lost rows are written again.
     */
    async saveOutcome(saga: SagaInstance<Input>, write: OutcomeWrite): Promise<Decision> {
      const { outcome, record, response, runId } = write;
      const { rows } = await pool.query<EndedRow>(
        prepared(sql.saveOutcome, [
          ...valuesOf(saga),
          JSON.stringify(write.steps),
          outcome.status === 'cancelled' ? outcome.reason : null,
          outcome.status,
          ...[record.scope, record.keyDigest, record.requestHash],
          ...[response.status, JSON.stringify(response.headers), response.body],
          write.ttlSeconds,
          runId !== undefined && !isForwardOnly,
          cancelReason,
        ]),
      );
      const [row] = rows;
      if (row?.saved === true) {
        announceOutcome(pool, saga.workflowId, runId, response).catch(onNotifyError);
        if (row.ends) listener.onEnded?.(saga.input, write, row.seconds);
      }
      return toDecision(row);
    },

    /** Records a cancel request, unless the saga has ended. @returns its status, or undefined if it is unknown. */
    async requestCancel(tenant: string, id: string): Promise<SagaStatus | undefined> {
      const { rows } = await pool.query<{ status: SagaStatus }>(sql.requestCancel, [tenant, id]);
      return rows[0]?.status;
    },

    /** Takes the open sagas that were checked longest ago, and marks them. Concurrent callers get different ones. */
    async takeUntouched(forSeconds: number, limit: number): Promise<readonly OpenSaga<Input>[]> {
      const values = [forSeconds, ATTENTION_INTERVAL_SECONDS, limit];
      const { rows } = await pool.query<JoinedRow>(sql.takeUntouched, values);
      return rows.map((row) => toOpenSaga(table, row));
    },

    /** Whether another saga was requested under the same idempotency key, as after the key's expiry. */
    async sharesKey({ tenant, id, workflowId }: SagaRef): Promise<boolean> {
      return (await pool.query(sql.sharesKey, [tenant, id, workflowId])).rowCount === 1;
    },

    /** @returns the ids that have no row. */
    async missing(sagas: readonly Omit<SagaRef, 'workflowId'>[]): Promise<ReadonlySet<string>> {
      const values = [sagas.map(({ tenant }) => tenant), sagas.map(({ id }) => id)];
      const { rows } = await pool.query<{ id: string }>(sql.missing, values);
      return new Set(rows.map(({ id }) => id));
    },

    /** Writes whichever is lost of an open saga's row and idempotency record. */
    async restore(saga: SagaInstance<Input>, record: RecordRef): Promise<void> {
      await pool.query(
        `with restored as (
           insert into ${records} (tenant, resource_id, workflow_id, scope, key_digest, request_hash)
           values ($1, $2, $3, $5, $6, $7) on conflict do nothing
         ), claim as (select 1) ${sql.insert(1)}`,
        [...valuesOf(saga), record.scope, record.keyDigest, record.requestHash],
      );
    },

    /** Removes a saga that never ran, because its key's workflow belongs to another one. */
    async deleteUnused(tenant: string, id: string): Promise<void> {
      await pool.query(sql.deleteUnused, [tenant, id]);
    },

    /** How far the reconciler has compared Temporal's workflows with the rows. A restored backup rewinds it. */
    async comparedUntil(queue: string): Promise<Date | undefined> {
      const { rows } = await pool.query<{ compared_until: Date }>(sql.readCompared, [queue]);
      return rows[0]?.compared_until;
    },

    /** Does nothing if the value is no longer `before`: another round has ended, or a backup was restored. */
    async setComparedUntil(queue: string, until: Date, before: Date | undefined): Promise<void> {
      if (before === undefined) await pool.query(sql.beginCompared, [queue, until]);
      else await pool.query(sql.moveCompared, [queue, until, before]);
    },
  };
}

type DecisionRow = Pick<SagaRow, 'decision' | 'reason' | 'steps'>;
type StuckRow = Pick<SagaRow, 'steps'> & Readonly<Record<'has_ended' | 'begins', boolean>>;

interface EndedRow extends DecisionRow {
  /** Whether this statement stored the response. */
  readonly saved: boolean;
  /** False if the saga had ended before, and only its purged record was written again. */
  readonly ends: boolean;
  readonly seconds: number;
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

function toDecision(row: DecisionRow | undefined): Decision {
  if (row?.decision === 'keep') return { decision: 'keep' };
  if (row?.decision === 'undo' && row.reason !== null) {
    const dealtWith = row.steps?.filter(({ interventions }) => interventions !== undefined) ?? [];
    return { decision: 'undo', reason: row.reason, dealtWith };
  }
  throw new Error(
    'The saga has no decision after it was written. Its id belongs to another tenant.',
  );
}
