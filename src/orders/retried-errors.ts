import { ApplicationFailure } from '@temporalio/common';
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { errorText } from '../saga/common/index.js';
import type { AttemptReport } from '../saga/worker/index.js';
import { createOrderNotes } from '../store/order-notes.js';
import { ORDERS_TABLE } from '../store/order-rows.js';
import { REFUNDS_TABLE } from '../store/refund-rows.js';
import { refundSaga } from '../workflows/refund-saga.js';

/** Stores the errors that Temporal retries, which the workflow never sees. The attempt does not wait for the write. */
export function noteRetriedErrors(
  pool: pg.Pool,
  logger: FastifyBaseLogger,
): (report: AttemptReport) => void {
  const notes = createOrderNotes(pool);
  return ({ saga, step, direction, error, ...ref }) => {
    if (!(error instanceof ApplicationFailure) || error.nonRetryable) return;
    const table = saga === refundSaga.workflow ? REFUNDS_TABLE : ORDERS_TABLE;
    notes
      .noteError(table, ref, `${step}:${direction}`, errorText(error.message))
      .catch((err: unknown) => logger.debug({ err }, 'could not store the error of an attempt'));
  };
}
