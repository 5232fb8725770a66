import { ApplicationFailure } from '@temporalio/activity';
import type pg from 'pg';
import { participant } from '../../src/saga/participant/index.js';

export type Activities = ReturnType<typeof createActivities>;

interface Call {
  readonly key: string;
  readonly id: string;
}

const PLANS = ['basic', 'pro'];

/** Stands in for the ledgers of a payment service and an account service. */
const ledger = participant({
  effects: 'effects',
  appliedKind: 'applied',
  compensations: 'reversals',
  key: 'key',
  owner: 'subscription_id',
  compensationKey: 'reversal_key',
  columns: { note: null },
});

export function createActivities(pool: pg.Pool) {
  return {
    async charge(call: Call): Promise<{ receipt: string }> {
      await apply(call, 'first month', true);
      return { receipt: `receipt for ${call.key}` };
    },

    openAccount: (call: Call & { plan: string; receipt: string }): Promise<void> =>
      apply(call, call.receipt, PLANS.includes(call.plan)),

    /** Reverses either step, or blocks it if it has not arrived. */
    async reverse({ key, id, stepKey }: Call & { stepKey: string }): Promise<void> {
      const call = { key, owner: id, stepKey, request: { stepKey } };
      const { status } = await inTransaction((tx) => ledger.compensateOnce(tx, call));
      if (status === 'key-reused' || status === 'owner-mismatch') {
        throw ApplicationFailure.nonRetryable(status);
      }
    },
  };

  async function apply({ key, id }: Call, note: string, isAccepted: boolean): Promise<void> {
    const call = { key, owner: id, request: { note }, columns: { note } };
    const { status } = await inTransaction((tx) => ledger.applyOnce(tx, call, () => isAccepted));
    if (status === 'rejected') throw ApplicationFailure.nonRetryable('no such plan', 'UnknownPlan');
    if (status !== 'done') throw ApplicationFailure.nonRetryable(status);
  }

  async function inTransaction<T>(work: (tx: pg.ClientBase) => Promise<T>): Promise<T> {
    const tx = await pool.connect();
    let isCommitted = false;
    try {
      await tx.query('begin');
      const result = await work(tx);
      await tx.query('commit');
      isCommitted = true;
      return result;
    } finally {
      // Closing the connection rolls back.
      tx.release(!isCommitted);
    }
  }
}
