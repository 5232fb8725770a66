import type pg from 'pg';
import type { SagaRef } from '../../saga/model/index.ts';
import type { Actor } from './refund-rows.ts';

type Ref = Pick<SagaRef, 'tenant' | 'id'>;

/** Writes notes for support staff. No workflow depends on them. */
export function createOrderNotes(pool: pg.Pool) {
  return {
    /** Records who requested the cancel, unless one was already requested. */
    async noteCanceller({ tenant, id }: Ref, actor: Actor): Promise<void> {
      await pool.query(NOTE_CANCELLER, [tenant, id, actor]);
    },
  };
}

const NOTE_CANCELLER = `
  update orders set cancelled_by = $3
  where tenant = $1 and order_id = $2 and cancel_requested_at is null and status not in ('confirmed', 'cancelled')`;
