import { pending } from '@order-saga/core';
import { applyOnce, compensateOnce } from '@order-saga/core/participant';
import { ApplicationFailure } from '@temporalio/common';
import { pool } from './database.ts';

type Call<Fields> = Fields & { key: string; id: string };
type Compensation = Call<{ stepKey: string }>;

export const activities = {
  charge: ({ cents, ...call }: Call<{ cents: number }>) =>
    apply(call, 'insert into payments values ($1, $2)', [call.id, cents]),
  refund: (call: Compensation) =>
    compensate(call, 'insert into payments values ($1, -$2::integer)'),

  takeSeat: ({ plan, ...call }: Call<{ plan: string }>) =>
    apply(call, 'update plans set seats = seats - 1 where name = $1 and seats > 0', [plan]),
  freeSeat: (call: Compensation) =>
    compensate(call, 'update plans set seats = seats + 1 where name = $1'),

  checkApproval: async ({ id, plan }: Call<{ plan: string }>) => {
    const { rowCount } = await pool.query('select from approvals where subscription = $1', [id]);
    return plan === 'team' && rowCount === 0 ? pending() : {};
  },

  openAccount: ({ email, ...call }: Call<{ email: string }>) =>
    apply(call, 'insert into accounts values ($1, $2) on conflict do nothing', [email, call.id]),
  closeAccount: (call: Compensation) =>
    compensate(call, 'delete from accounts where email = $1 and subscription = $2'),
};

/** Runs a statement once per key, and stores its values. If it changes no row, the step is rejected. */
async function apply({ key, id }: Call<object>, sql: string, values: unknown[]): Promise<void> {
  const { status } = await applyOnce(pool, { key, owner: id, request: { values } }, async (tx) =>
    (await tx.query(sql, values)).rowCount === 1 ? values : false,
  );
  if (status !== 'done') throw ApplicationFailure.nonRetryable(`${key}: ${status}`, status);
}

/** Runs a statement once, with the values of its step. If the step has not arrived, a tombstone blocks it. */
async function compensate({ key, id, stepKey }: Compensation, sql: string): Promise<void> {
  await compensateOnce<unknown[]>(pool, { key, owner: id, stepKey }, (tx, values) =>
    tx.query(sql, values),
  );
}
