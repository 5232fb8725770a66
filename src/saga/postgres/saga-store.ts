import type pg from 'pg';
import type { StoreListener } from './state-writes.ts';
import { createStore } from './store.ts';
import { defaultTable } from './table.ts';
import type { SagaTable, StoredSaga } from './table.ts';

/** Only a type has this key. It keeps the store of one saga from being bound to a saga with another input. */
declare const INPUT: unique symbol;

/** A saga's rows and idempotency records. Pass it to `bindSaga`, and read sagas through that. */
export type SagaStore<Input = unknown> = PublicStore<Input> &
  /** @internal */
  ReturnType<typeof createStore<Input>>;

type PublicStore<Input> = { pool: pg.Pool; readonly [INPUT]?: Input };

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
  return createStore(pool, definition, table, listener);
}
