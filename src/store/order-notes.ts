import type pg from 'pg';
import type { SagaRef } from '../saga/common/index.js';
import type { SagaTable } from '../saga/postgres/index.js';
import type { Actor } from './order-rows.js';

type Ref = Pick<SagaRef, 'tenant' | 'id'>;

export type OrderNotes = ReturnType<typeof createOrderNotes>;

/** Writes what support staff want to know, and what no workflow depends on. */
export function createOrderNotes(pool: pg.Pool) {
  return {
    /** Notes who asks for a cancel, unless somebody has asked before. */
    async noteCanceller({ tenant, id }: Ref, actor: Actor): Promise<void> {
      await pool.query(NOTE_CANCELLER, [tenant, id, actor]);
    },

    /**
     * Notes the error of an attempt that will be retried. It never waits for a lock, and an outage that repeats one
     * error causes one write.
     *
     * @param call such as `payment:forward`.
     */
    async noteError(
      table: Pick<SagaTable<unknown>, 'name' | 'id'>,
      saga: Ref,
      call: string,
      message: string,
    ): Promise<void> {
      await pool.query(
        `update ${table.name} set last_errors = coalesce(last_errors, '{}') || jsonb_build_object($3::text, $4::text)
         where ${table.id} = (
           select ${table.id} from ${table.name}
           where tenant = $1 and ${table.id} = $2 and last_errors ->> $3 is distinct from $4
           for no key update skip locked)`,
        [saga.tenant, saga.id, call, message],
      );
    },
  };
}

const NOTE_CANCELLER = `
  update orders set cancelled_by = $3
  where tenant = $1 and order_id = $2 and cancel_requested_at is null and status not in ('confirmed', 'cancelled')`;
