import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import type { Order } from '../../domain/order.js';
import { levelCheck, LEVELS } from '../../platform/postgres/upgrade-level.js';
import type { LegacyWorkflows } from '../../saga/client/index.js';
import { STEP_NAMES } from '../../workflows/order-saga.js';

/** The steps of an order whose row has no plan. */
export const VERSION_1_PLAN: readonly string[] = ['payment', 'inventory'];

/** Writes and reads the workflow input of de654b5. */
export function version1Workflows(
  pool: pg.Pool,
  logger: FastifyBaseLogger,
): LegacyWorkflows<Order> {
  const hasVersion2 = levelCheck(pool, LEVELS.workflowVersion2);
  // The API rejects an order that needs the capture step.
  const added = STEP_NAMES.filter((name) => ![...VERSION_1_PLAN, 'capture'].includes(name));
  return {
    plan: VERSION_1_PLAN,
    isRequired: async () => {
      const isUpgraded = await hasVersion2();
      if (!isUpgraded && added.length > 0) {
        logger.error({ steps: added }, 'new orders skip steps until you run "order-saga upgrade"');
      }
      return !isUpgraded;
    },
    encode: ({ input, record, limits, isFirstStart, isCancelled, workflowId }, isRepair) => {
      const { stepTimeoutMs, stepDeadlineMs, attentionAfterSeconds, recordTtlSeconds } = limits;
      return {
        inputVersion: 1,
        isFirstStart,
        order: input,
        claim: record,
        limits: {
          stepTimeoutMs,
          stepDeadlineMs,
          attentionAfterSeconds,
          claimTtlSeconds: recordTtlSeconds,
        },
        ...(isRepair ? { workflowId } : { isCancelled }),
      };
    },
    decode: (input, workflowId) => {
      const start = input as { inputVersion: number; order: Order; workflowId?: string };
      return start.inputVersion === 1 ? version1Saga({ workflowId, ...start }) : undefined;
    },
  };
}

export function version1Saga({ order, workflowId }: { order: Order; workflowId: string }) {
  return { tenant: order.tenant, id: order.orderId, workflowId, input: order, plan: null };
}
