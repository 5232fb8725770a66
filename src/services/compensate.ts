import type pg from 'pg';
import { Problem } from '../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../platform/http/protocol-problems.ts';
import type { Compensated } from '../saga/participant/index.ts';
import { prepared } from '../saga/internal/index.ts';
import { inTransaction } from '../saga/postgres/index.ts';
import { SERVICE_PROBLEMS } from './problems.ts';

export const KEY_REUSED = PROTOCOL_PROBLEMS['idempotency-key-reused'];

/** Stores a key with its request, or waits for the call that has stored it. @throws Problem `idempotency-key-reused`. */
export async function takeKey(tx: pg.ClientBase, key: string, request: object): Promise<void> {
  const values = [key, JSON.stringify(request)];
  const insert = `insert into idempotency_keys (key, request) values ($1, $2) on conflict do nothing`;
  if ((await tx.query(prepared(insert, values))).rowCount === 1) return;
  const same = 'select from idempotency_keys where key = $1 and request = $2';
  if ((await tx.query(same, values)).rowCount !== 1) throw new Problem(KEY_REUSED);
}

/**
 * Runs a compensation in a transaction, and maps its result to an outcome of the downstream contract.
 *
 * @param done the outcome of the call that takes effect, such as `refunded`.
 * @throws Problem `order-mismatch` or `idempotency-key-reused`. Both roll the transaction back.
 */
export function compensate(
  pool: pg.Pool,
  done: string,
  act: (tx: pg.ClientBase) => Promise<Compensated>,
): Promise<{ readonly outcome: string; readonly effect: boolean }> {
  return inTransaction(pool, async (tx) => {
    const { status, isFirst } = await act(tx);
    if (status === 'key-reused') throw new Problem(KEY_REUSED);
    if (status === 'owner-mismatch') throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
    return { outcome: status.replace('compensated', done), effect: isFirst };
  });
}
