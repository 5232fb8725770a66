import { workflowIdFor } from '../saga/client/index.js';

export const ORDER_WORKFLOW_PREFIX = 'order-';

/** The ID of the workflow that `POST /orders` starts for an idempotency key. */
export const orderWorkflowId = (tenant: string, key: string): string =>
  workflowIdFor(ORDER_WORKFLOW_PREFIX, { tenant, scope: 'POST:/orders', key });
