import type { Client } from '@temporalio/client';
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { ORDER_ID_ATTRIBUTE } from '../domain/order.ts';
import { refundInWords } from '../domain/refund.ts';
import type { Refund } from '../domain/refund.ts';
import { limitsOf } from '../platform/config/config.ts';
import type { Config } from '../platform/config/config.ts';
import { bindSaga } from '../saga/client/index.ts';
import { digestOf } from '../saga/internal/index.ts';
import type { BoundSaga } from '../saga/client/index.ts';
import type { RecordRef } from '../saga/model/index.ts';
import { sagaStore } from '../saga/postgres/index.ts';
import type { StoreListener } from '../saga/postgres/index.ts';
import { REFUNDS_TABLE } from './store/refund-rows.ts';
import { refundSaga } from '../workflows/refund-saga.ts';
import { refundsEnded } from './metrics.ts';
import { pendingRefundResponse, refundResponseOf } from './refund-responses.ts';
import { refundCheck } from './wait-checks.ts';

export type Refunds = BoundSaga<Refund>;

/** 68 years, the largest Postgres integer. A refund's key never expires. */
const RECORD_TTL_SECONDS = 2 ** 31 - 1;

/** A key is unique per order. */
export const refundScopeOf = (orderId: string): string => `POST:/orders/${orderId}/refunds`;

/** The downstream key derives from this id, so a repeat refunds once even if both Postgres and Temporal were lost. */
export const refundIdOf = ({ scope, keyDigest }: Pick<RecordRef, 'scope' | 'keyDigest'>): string =>
  `REF-${digestOf(`${scope}:${keyDigest}`).slice(0, 32)}`;

/** The refund saga with its table, responses, logs and metrics. The API and the worker each make one. */
export function bindRefunds(
  config: Config,
  logger: FastifyBaseLogger,
  pool: pg.Pool,
  client: Client,
): Refunds {
  return bindSaga(refundSaga, {
    client,
    store: sagaStore(pool, refundSaga, REFUNDS_TABLE, refundListener(logger)),
    taskQueue: config.taskQueue,
    limits: { ...limitsOf(config), recordTtlSeconds: RECORD_TTL_SECONDS },
    workflowIdPrefix: 'refund-',
    deriveId: refundIdOf,
    sweep: refundCheck(config),
    // Its key never expires, so a refund whose record is lost gets its response from its row.
    keepsKeys: false,
    searchAttributes: ({ orderId }) => ({ [ORDER_ID_ATTRIBUTE]: orderId }),
    response: (outcome, { input }, steps) => refundResponseOf(outcome, input, steps),
    pending: ({ input }) => pendingRefundResponse(input),
    describe: (refund) => ({
      staticSummary: `${refund.orderId}: ${refundInWords(refund)}`,
      staticDetails: `**Refund \`${refund.refundId}\`** of the order \`${refund.orderId}\``,
    }),
  });
}

function refundListener(logger: FastifyBaseLogger): StoreListener<Refund> {
  return {
    onEnded: (refund, write) => {
      const outcome = write.outcome.status === 'confirmed' ? 'succeeded' : 'failed';
      refundsEnded.inc({ outcome });
      logger.info({ ...refund, outcome }, 'refund ended');
    },
    onNeedsAttention: (refund) => logger.error(refund, 'a refund needs an operator'),
    onNotifyError: (err) => {
      logger.warn({ err }, 'could not announce a refund; waiting requests poll for it');
    },
  };
}
