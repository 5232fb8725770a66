import pg from 'pg';
import type {
  SagaDefinition,
  SagaInstance,
  SagaStatus,
  StepNotes,
  StepRecord,
} from '../common/index.ts';
import { unreadableDates } from './errors.ts';

export type Columns = Readonly<Record<string, unknown>>;

/** What a store needs of a definition. A plain workflow has no steps. */
export type StoredSaga<Input = unknown> = Pick<
  SagaDefinition<Input>,
  'workflow' | 'cancelReason' | 'isForwardOnly'
> &
  Partial<Pick<SagaDefinition<Input>, 'steps'>>;

/** Maps a saga's input onto its table. The table also needs the columns of `STATE_COLUMNS`. Names are trusted SQL. */
export interface SagaTable<Input> {
  readonly name: string;
  /** The primary key column. */
  readonly id: string;
  /** The application's own columns. One without a value is written as null. */
  readonly columns: readonly string[];
  /** A condition on the rows, if other sagas share the table. */
  readonly only?: string;
  /** Tables to use in place of the library's own. They need the same columns. */
  readonly support?: SupportTables;
  /**
   * The steps of a row whose `plan` is null.
   * @internal
   */
  readonly defaultPlan?: readonly string[];
  toColumns(input: Input): Columns;
  fromRow(row: Columns): Input;
}

export interface SupportTables {
  readonly records: string;
  readonly comparisons: string;
  readonly leases: string;
  /** Without these two, the store uses `saga_actions` and `saga_calls`, which `migrate` creates. */
  readonly actions?: string;
  readonly calls?: string;
  /**
   * Whether `actions` also has the column `terms`.
   * @internal
   */
  readonly hasTerms?: boolean;
}

export const supportOf = ({ support }: SagaTable<unknown>): Required<SupportTables> => ({
  records: 'saga_requests',
  comparisons: 'saga_comparisons',
  leases: 'saga_leases',
  actions: 'saga_actions',
  calls: 'saga_calls',
  hasTerms: false,
  ...support,
});

/** One workflow type's rows in the library's own table. */
export const defaultTable = <Input>(workflow: string): SagaTable<Input> => ({
  name: 'saga_instances',
  id: 'id',
  columns: ['workflow', 'input'],
  only: `workflow = ${pg.escapeLiteral(workflow)}`,
  toColumns: (input) => ({ workflow, input: JSON.stringify(input ?? null) }),
  fromRow: (row) => JSON.parse(row['input'] as string) as Input,
});

export interface SagaRow<Input = unknown> extends SagaInstance<Input> {
  readonly status: SagaStatus;
  readonly decision: 'keep' | 'undo' | null;
  readonly reason: string | null;
  /** Null until the saga waits or is decided. */
  readonly steps: readonly StepRecord[] | null;
  /** What workers have noted beyond `steps`. `withNotes` combines the two. */
  readonly stepNotes: StepNotes | null;
  /** The workflow that runs the compensations: the saga's own, or its repair. */
  readonly compensatedBy: string | null;
  readonly cancelRequestedAt: Date | null;
  readonly createdAt: Date;
  readonly updatedAt: Date;
}

const STATE_COLUMNS = {
  tenant: 'tenant',
  workflowId: 'workflow_id',
  plan: 'plan',
  status: 'status',
  decision: 'decision',
  reason: 'reason',
  steps: 'steps',
  stepNotes: 'step_notes',
  compensatedBy: 'undone_by',
  cancelRequestedAt: 'cancel_requested_at',
  createdAt: 'created_at',
  updatedAt: 'updated_at',
} satisfies Record<Exclude<keyof SagaRow, 'id' | 'input' | 'requestedAt'>, string>;

/** The select list that `toSagaRow` needs, for a table with the alias `o`. */
export const columnsOf = ({ id, columns }: SagaTable<unknown>): string =>
  [id, ...columns, ...Object.values(STATE_COLUMNS)].map((column) => `o.${column}`).join(', ');

export function toSagaRow<Input>(table: SagaTable<Input>, stored: Columns): SagaRow<Input> {
  const row = stored['plan'] === null ? { ...stored, plan: table.defaultPlan } : stored;
  if (row['created_at'] === null && row['updated_at'] === null) throw unreadableDates();
  const state = Object.entries(STATE_COLUMNS).map(([field, column]) => [field, row[column]]);
  const fields = { ...Object.fromEntries(state), id: row[table.id] } as SagaRow;
  // The application may have told `pg` to return timestamps as text.
  const { createdAt, updatedAt, cancelRequestedAt } = fields;
  return {
    ...fields,
    createdAt: new Date(createdAt),
    updatedAt: new Date(updatedAt),
    cancelRequestedAt: cancelRequestedAt && new Date(cancelRequestedAt),
    input: table.fromRow(row),
  };
}
