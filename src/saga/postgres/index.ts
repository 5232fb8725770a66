/** The idempotency records and saga rows in Postgres. */
export { inTransaction } from './borrow.ts';
export { isTransientPgError, Overloaded } from './errors.ts';
export type { ListFilter } from './lists.ts';
export { migrate, NotMigrated } from './migrate.ts';
export { listenForOutcomes } from './outcome-feed.ts';
export type { OutcomeFeed } from './outcome-feed.ts';
export type { Admit, StoredResponse } from './records.ts';
export type { StoreListener } from './state-writes.ts';
export { sagaStore } from './saga-store.ts';
export type { SagaStore } from './saga-store.ts';
export type { Columns, SagaRow, SagaTable } from './table.ts';
