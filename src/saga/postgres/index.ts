/** The idempotency records and saga rows in Postgres. */
export { inTransaction } from './borrow.js';
export { isTransientPgError, Overloaded } from './errors.js';
export type { ListFilter } from './lists.js';
export { migrate, NotMigrated } from './migrate.js';
export { listenForOutcomes } from './outcome-feed.js';
export type { OutcomeFeed } from './outcome-feed.js';
export type { Admit, StoredResponse } from './records.js';
export type { StoreListener } from './state-writes.js';
export { sagaStore } from './saga-store.js';
export type { SagaStore } from './saga-store.js';
export type { Columns, SagaRow, SagaTable } from './table.js';
