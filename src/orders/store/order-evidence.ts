import type pg from 'pg';
import type { Limits } from '../../saga/model/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import { orderColumns, toOrderRow } from './order-rows.ts';
import type { OrderRow } from './order-rows.ts';

/** An idempotency record as it is stored, for `order-saga explain`. */
export interface RecordEvidence {
  readonly tenant: string;
  readonly scope: string;
  readonly keyDigest: string;
  readonly requestHash: string;
  readonly orderId: string;
  readonly workflowId: string;
  readonly status: 'processing' | 'completed';
  /** Null until the record is completed, like `answerBody`, `completedAt` and `expiresAt`. */
  readonly answerStatus: number | null;
  readonly answerBody: string | null;
  readonly createdAt: Date;
  readonly completedAt: Date | null;
  readonly expiresAt: Date | null;
  /** Whether the record has expired, by the database's clock. */
  readonly isExpired: boolean;
}

/** Read-only queries about one order or one key. Each method is one statement. */
export function createOrderEvidence(pool: pg.Pool, limits: Limits) {
  return {
    /** An order's idempotency records: one, or none after the purge. More than one is a contradiction. */
    async recordsOf(tenant: string, orderId: string): Promise<readonly RecordEvidence[]> {
      const { rows } = await pool.query<RecordEvidence>(RECORDS_OF_ORDER, [tenant, orderId]);
      return rows;
    },

    /** The orders placed with one key, newest first. There are several if the key was reused after it expired. */
    async ordersOf(tenant: string, workflowId: string): Promise<readonly OrderRow[]> {
      const { rows } = await pool.query<Columns>(ordersOfKey(limits), [tenant, workflowId]);
      return rows.map(toOrderRow);
    },
  };
}

const RECORDS_OF_ORDER = `
  select tenant, scope, key_digest as "keyDigest", request_hash as "requestHash",
    resource_id as "orderId", workflow_id as "workflowId", status, answer_status as "answerStatus",
    answer_body as "answerBody", created_at as "createdAt", completed_at as "completedAt",
    expires_at as "expiresAt", coalesce(expires_at <= now(), false) as "isExpired"
  from claims where tenant = $1 and resource_id = $2`;

const ordersOfKey = (limits: Limits): string => `
  select ${orderColumns(limits)} from orders o where o.tenant = $1 and o.workflow_id = $2
  order by o.created_at desc`;
