/** The participant's rules on the library's own tables. */
import type pg from 'pg';
import { borrow, commit } from '../postgres/borrow.ts';
import { explainMissingTable } from '../postgres/migrate.ts';
import { withInnerFaults } from './inner-faults.ts';
import { participant } from './ledger.ts';
import type { Compensated, KeyedCall } from './ledger.ts';

const ledger = participant({
  effects: 'saga_effects',
  appliedKind: 'applied',
  compensations: 'saga_compensations',
  keys: 'saga_keys',
  key: 'key',
  owner: 'owner',
  compensationKey: 'compensation_key',
  columns: {},
});

export type ApplyResult<Result> =
  | { readonly status: 'done'; readonly result: Result; readonly isFirst: boolean }
  /** `voided`: the key is compensated or has a tombstone. `key-reused`: it was used for another request. */
  | { readonly status: 'rejected' | 'voided' | 'key-reused' };

/**
 * Applies an effect in your Postgres once per key, in one transaction with the key. For a call to another service,
 * which a rollback does not reverse, use `remoteStep`.
 *
 * @param db a pool, or a client in an open transaction that you then commit, also after a rejection.
 * @param apply returns JSON, which repeats and the compensation get too. `false` rejects, and rolls its writes back.
 * It may also return `false` after a failed query. To go on instead, run that query in a nested transaction.
 * @example
 * const seat = await applyOnce(pool, { key, owner: tripId, request: { flight } }, async (tx) => {
 *   const sql = 'update flights set seats = seats - 1 where id = $1 and seats > 0';
 *   return (await tx.query(sql, [flight])).rowCount === 1 && { flight };
 * });
 * if (seat.status === 'rejected') throw ApplicationFailure.nonRetryable('No seat is left', 'SoldOut');
 */
export function applyOnce<Result>(
  db: pg.Pool | pg.ClientBase,
  call: KeyedCall,
  apply: (tx: pg.ClientBase) => Promise<Result>,
): Promise<ApplyResult<Exclude<Result, false>>> {
  return atomically(db, call, async (tx) => {
    let returned: Result | undefined;
    const applied = await ledger.applyOnce(tx, { ...call, columns: {} }, async () => {
      returned = await withInnerFaults(() => apply(tx), false);
      return returned !== false;
    });
    if (applied.status !== 'done') return applied;
    if (applied.isFirst) {
      const sql = 'update saga_effects set result = $2 where key = $1';
      await tx.query(sql, [call.key, JSON.stringify(returned)]);
    }
    const result = await resultOf<Exclude<Result, false>>(tx, call.key);
    return { status: 'done', result, isFirst: applied.isFirst };
  });
}

/**
 * Compensates the effect of `stepKey` once. If the effect has not arrived, a tombstone blocks it from then on.
 *
 * @param db a pool or a client, as for `applyOnce`.
 * @param compensate gets what the effect returned. It is not called if there is no effect.
 * @throws Error if the key belongs to another request, or the effect to another owner.
 * @example
 * await compensateOnce<{ flight: string }>(pool, { key, owner: tripId, stepKey }, (tx, { flight }) =>
 *   tx.query('update flights set seats = seats + 1 where id = $1', [flight]),
 * );
 */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows what its step stored
export function compensateOnce<Result = unknown>(
  db: pg.Pool | pg.ClientBase,
  call: Omit<KeyedCall, 'request'> & { readonly stepKey: string },
  compensate: (tx: pg.ClientBase, result: Result) => Promise<unknown>,
): Promise<Compensated> {
  const { key, owner, stepKey } = call;
  return atomically(db, { key, owner, stepKey }, async (tx) => {
    const request = { compensates: stepKey };
    const compensated = await ledger.compensateOnce(tx, { ...call, request }, async () => {
      await compensate(tx, await resultOf<Result>(tx, stepKey));
    });
    const { status } = compensated;
    if (status !== 'key-reused' && status !== 'owner-mismatch') return compensated;
    throw new Error(`Cannot compensate ${stepKey} for ${owner} under the key ${key}: ${status}.`);
  });
}

async function resultOf<Result>(tx: pg.ClientBase, key: string): Promise<Result> {
  const sql = 'select result from saga_effects where key = $1';
  return (await tx.query<{ result: Result }>(sql, [key])).rows[0]?.result as Result;
}

async function atomically<T>(
  db: pg.Pool | pg.ClientBase,
  call: object,
  work: (tx: pg.ClientBase) => Promise<T>,
): Promise<T> {
  for (const name of ['key', 'owner', ...('stepKey' in call ? ['stepKey'] : [])]) {
    const value: unknown = Reflect.get(call, name);
    if (typeof value === 'string' && value !== '') continue;
    throw new TypeError(
      `\`${name}\` must be a string that is not empty, not ${JSON.stringify(value)}.`,
    );
  }
  if (typeof db.query !== 'function') {
    throw new TypeError(
      "Pass a pool or a client of pg, and not an ORM's object. In the callback, give `tx` to your ORM.",
    );
  }
  const atomic = 'totalCount' in db ? onOwnConnection(db, work) : inSavepoint(db, work);
  return atomic.catch(explainMissingTable);
}

/**
 * Runs a transaction without `inTransaction`, because `work` includes a user's callback. That may be slow, so there is
 * no idle timeout. It may also go on querying after it has thrown, so the connection is closed instead of reused.
 */
function onOwnConnection<T>(pool: pg.Pool, work: (tx: pg.ClientBase) => Promise<T>): Promise<T> {
  return borrow(pool, async (tx) => {
    await tx.query('begin isolation level read committed');
    const result = await work(tx);
    await commit(tx);
    return result;
  });
}

/** Postgres rejects the savepoint outside a transaction, before a key could be stored without its effect. */
async function inSavepoint<T>(
  tx: pg.ClientBase,
  work: (tx: pg.ClientBase) => Promise<T>,
): Promise<T> {
  await tx.query('savepoint saga_participant');
  try {
    const result = await work(tx);
    await tx.query('release savepoint saga_participant');
    return result;
  } catch (error) {
    await tx.query('rollback to savepoint saga_participant').catch(() => undefined);
    throw error;
  }
}
