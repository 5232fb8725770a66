import { workflowIdFor } from '../saga/internal/index.ts';

export const ORDER_WORKFLOW_PREFIX = 'order-';

/**
 * Finds the workflow of an idempotency key, for search and `explain`. `POST /orders` does not call this: it derives the
 * same ID in `keyedRequestOf`, in src/saga/client/start/respond.ts.
 */
export const orderWorkflowId = (tenant: string, key: string): string =>
  workflowIdFor(ORDER_WORKFLOW_PREFIX, { tenant, scope: 'POST:/orders', key });
