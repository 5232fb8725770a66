/** The idempotency records and saga rows in Postgres. */
export { borrow, inTransaction } from './borrow.js';
export { IS_LIVE } from './calls.js';
export type { AttemptEnd } from './calls.js';
export type { Report } from './derived-state.js';
export { isTransientPgError, Overloaded } from './errors.js';
export type { Leases } from './leases.js';
export type { ListFilter } from './lists.js';
export {
  applyMigrations,
  explainMissingTable,
  migrate,
  migratorOf,
  NotMigrated,
} from './migrate.js';
export type { Migrations } from './migrate.js';
export { listenForOutcomes, outcomeFeedOf } from './outcome-feed.js';
export type { OutcomeFeed } from './outcome-feed.js';
export { isBehindPooler, prepared, statementName } from './prepared.js';
export type {
  Admit,
  KeyedRequest,
  Records,
  RecordState,
  RowWrites,
  StoredResponse,
} from './records.js';
export type { StoreListener } from './state-writes.js';
export { CallInFlight, stepsForRun } from './step-writer.js';
export type { Changed } from './step-writer.js';
export { isRepeat, targetOf } from './stuck-calls.js';
export { sagaStore } from './store.js';
export type { NotedSaga, OpenSaga, SagaStore } from './saga-store.js';
export { columnsOf, toSagaRow } from './table.js';
export type { Columns, SagaRow, SagaTable } from './table.js';
