/** What `sagaStore` returns. A member that is added here is public for ever. */
import type pg from 'pg';
import type { Queryable } from '../../util/queryable.js';
import type {
  Committed,
  Decision,
  OperatorAction,
  RecordRef,
  SagaInstance,
  SagaRef,
  SagaStatus,
  StepNotes,
  StepRecord,
} from '../common/index.js';
import type { Ref } from './calls.js';
import type { Leases } from './leases.js';
import type { ListOptions } from './lists.js';
import type { Records, RowWrites } from './records.js';
import type { OutcomeWrite, StoreListener } from './state-writes.js';
import type { Change, Changed } from './step-writer.js';
import type { StuckCalls } from './stuck-calls.js';
import type { Columns, SagaRow } from './table.js';

/**
 * A saga's row with what it takes to resume it.
 * @internal
 */
export interface OpenSaga<Input = unknown> extends SagaRow<Input> {
  /** The saga's idempotency record, unless it is lost or purged. */
  readonly record: RecordRef | undefined;
  readonly hasResponse: boolean;
}

/** @internal */
export interface NotedSaga extends Pick<SagaRef, 'tenant' | 'id'> {
  readonly notes: StepNotes;
}

/** Reports a saga that is left out, because its input cannot be decoded. */
export type OnUnreadable = (id: string, error: unknown) => void;

/** A saga's rows and idempotency records. Pass it to `bindSaga`, and read sagas through that. */
export type SagaStore<Input = unknown> = {
  pool: pg.Pool;
  /** @internal */
  records: Records;
  /** @internal */
  leases: Leases;
  /**
   * The events of the saga that follows this one's commit.
   * @internal
   */
  afterCommitListener: StoreListener<Committed<Input>>;
  /**
   * @throws NotMigrated if the store needs the library's tables and they are missing. An outage is no error.
   * @internal
   */
  requireTables(): Promise<void>;
} & Reads<Input> &
  Writes<Input> &
  StateWrites<Input> &
  Upkeep<Input>;

type Rows<Input> = Promise<readonly OpenSaga<Input>[]>;

type Reads<Input> = {
  /**
   * @returns undefined also for another tenant's saga.
   * @internal
   */
  read: (tenant: string, id: string) => Promise<OpenSaga<Input> | undefined>;
  /**
   * A saga whose input cannot be decoded is listed without it.
   * @internal
   */
  list: (options: ListOptions) => Rows<Input>;
  /**
   * The sagas that need an operator, oldest first.
   * @internal
   */
  needingAttention: (limit: number) => Rows<Input>;
  /**
   * What a saga has committed. Undefined if it has not, or has committed nothing.
   * @internal
   */
  resultOf: (saga: Ref) => Promise<unknown>;
  /**
   * Whether another saga was requested under the same idempotency key. Stored sagas may share one.
   * @internal
   */
  sharesKey(saga: SagaRef): Promise<boolean>;
};

type Writes<Input> = {
  /**
   * The writes to the saga's table that share a statement with its idempotency record.
   * @internal
   */
  rowWrites(
    saga: Omit<SagaRef, 'id'>,
    sagaOf: (id: string) => SagaInstance<Input>,
    extra?: Columns,
  ): RowWrites;
  /**
   * Merges notes into the rows of open sagas. @returns the ids of the rows that were locked, to try again.
   * @internal
   */
  writeNotes(sagas: readonly NotedSaga[]): Promise<ReadonlySet<string>>;
  /**
   * Replaces the input and the plan of an undecided saga.
   * @internal
   */
  rewriteInput(saga: SagaInstance<Input>): Promise<void>;
  /**
   * Records a cancel request, unless the saga has ended. @returns its status, or undefined if it is unknown.
   * @internal
   */
  requestCancel(tenant: string, id: string): Promise<SagaStatus | undefined>;
  /**
   * Writes whichever is lost of an open saga's row and idempotency record.
   * @internal
   */
  restore(saga: SagaInstance<Input>, record: RecordRef, db?: Queryable): Promise<void>;
  /**
   * Removes a saga that never ran, because its key's workflow belongs to another one.
   * @internal
   */
  deleteUnused(tenant: string, id: string): Promise<void>;
};

/** `state-writes.ts` has the contract of each. */
type StateWrites<Input> = {
  /** @internal */
  stuckCalls: StuckCalls;
  /** @internal */
  decideToCompensate(
    saga: SagaInstance<Input>,
    steps: readonly StepRecord[],
    reason: string,
    compensatedBy: string,
  ): Promise<Decision>;
  /** @internal */
  recordProgress(saga: SagaRef, steps: readonly StepRecord[], runBy: string): Promise<void>;
  /** @internal */
  recordStuck(
    saga: SagaInstance<Input>,
    steps: readonly StepRecord[],
    compensatedBy: string,
    actions?: readonly OperatorAction[],
  ): Promise<readonly StepRecord[]>;
  /** @internal */
  recordFacts: (saga: Ref, change: Change) => Promise<Changed>;
  /** @internal */
  saveOutcome(saga: SagaInstance<Input>, write: OutcomeWrite): Promise<Decision>;
};

/** For the reconciler, the wait checks and the purge. */
type Upkeep<Input> = {
  /**
   * Takes the open sagas that were checked longest ago, and marks them. Concurrent callers get different ones.
   *
   * @param hasWaitChecks leaves out those that wait for an outside event.
   * @internal
   */
  takeUntouched: (
    forSeconds: number,
    limit: number,
    onUnreadable?: OnUnreadable,
    hasWaitChecks?: boolean,
  ) => Rows<Input>;
  /**
   * Takes the waiting sagas whose check is due, and marks them. Concurrent callers get different ones.
   * @internal
   */
  takeWaiting: (everySeconds: number, limit: number) => Rows<Input>;
  /**
   * The waiting sagas that are cancelled or past their deadline, and a few of the others.
   * @param secondsByStep the deadlines of declared steps. A saga that waits at any other step is past its deadline.
   * @internal
   */
  suspectWaiting: (
    forSeconds: number,
    secondsByStep: Readonly<Record<string, number>>,
    limit: number,
    onUnreadable?: OnUnreadable,
  ) => Rows<Input>;
  /** @internal */
  waitingAmong: (ids: readonly string[], onUnreadable?: OnUnreadable) => Rows<Input>;
  /**
   * @returns the ids that have no row.
   * @internal
   */
  missing: (sagas: readonly Ref[]) => Promise<ReadonlySet<string>>;
  /**
   * @returns the ids whose row has one of the statuses.
   * @internal
   */
  withStatus: (
    sagas: readonly Ref[],
    statuses: readonly SagaStatus[],
  ) => Promise<ReadonlySet<string>>;
  /**
   * @returns the workflow IDs that no row has.
   * @internal
   */
  withoutRow(workflowIds: readonly string[]): Promise<readonly string[]>;
  /**
   * How far the reconciler has compared Temporal's workflows with the rows. A restored backup rewinds it.
   * @internal
   */
  comparedUntil(queue: string): Promise<Date | undefined>;
  /**
   * Does nothing if the value is no longer `before`: another round has ended, or a backup was restored.
   * @internal
   */
  setComparedUntil(queue: string, until: Date, before: Date | undefined): Promise<void>;
  /**
   * Sagas that ended longer ago and have no idempotency record any more, oldest first.
   * @internal
   */
  finished: (seconds: number, limit: number, offset: number) => Promise<SagaRef[]>;
  /**
   * Deletes such sagas with their results, calls and operator actions. @returns how many.
   * @internal
   */
  deleteFinished(ids: readonly string[]): Promise<number>;
};
