/** The idempotency records and saga rows in Postgres. */
export { borrow } from './borrow.js';
export type { Leases } from './leases.js';
export {
  applyMigrations,
  explainMissingTable,
  migrate,
  migratorOf,
  NotMigrated,
} from './migrate.js';
export type { Migrations } from './migrate.js';
export { listenForOutcomes } from './outcome-feed.js';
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
export { sagaStore } from './store.js';
export type { NotedSaga, OpenSaga, SagaStore, StoreListener } from './store.js';
export { columnsOf, toSagaRow } from './table.js';
export type { Columns, SagaRow, SagaTable } from './table.js';
