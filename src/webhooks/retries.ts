/** Starts the workflows of deliveries that must be retried. */
import type { Client } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import pLimit from 'p-limit';
import { ORDER_ID_ATTRIBUTE } from '../domain/order.ts';
import { withinTimeLimit } from '../saga/internal/temporal.ts';
import type { DeliveryRef, deliverWebhook } from '../workflows/deliver-webhook.ts';
import type { TakenDelivery } from './queue.ts';

const START_TIMEOUT_MS = 3_000;
const CONCURRENT_STARTS = 10;
const MAX_WAITING_STARTS = 200;
const AFTER_ERROR_MS = 5_000;

const ORDER_ID = defineSearchAttributeKey(ORDER_ID_ATTRIBUTE, 'KEYWORD');

/**
 * Starts a delivery's retries, and never rejects. If Temporal is down or slow, the queue hands the delivery out again
 * when it is overdue.
 */
export type StartRetries = (delivery: TakenDelivery, delayMs: number) => Promise<void>;

export const workflowIdOf = ({ deliveryId, round }: DeliveryRef): string =>
  `webhook-${deliveryId}-${round}`;

export function retriesOn(
  client: Client,
  taskQueue: string,
  onError: (error: unknown) => void,
): StartRetries {
  const limit = pLimit(CONCURRENT_STARTS);
  let pausedUntil = 0;
  const start: StartRetries = async ({ deliveryId, endpointId, round, orderId, type }, delayMs) => {
    if (performance.now() < pausedUntil) return;
    const delivery = { deliveryId, endpointId, round };
    await withinTimeLimit(client.connection, START_TIMEOUT_MS, () =>
      client.workflow.start<typeof deliverWebhook>('deliverWebhook', {
        taskQueue,
        workflowId: workflowIdOf(delivery),
        workflowIdConflictPolicy: 'USE_EXISTING',
        args: [delivery],
        startDelay: delayMs,
        typedSearchAttributes: [{ key: ORDER_ID, value: orderId }],
        staticSummary: `${orderId}: webhook ${type}`,
      }),
    ).catch((error: unknown) => {
      pausedUntil = performance.now() + AFTER_ERROR_MS;
      onError(error);
    });
  };
  return async (delivery, delayMs) => {
    if (limit.pendingCount < MAX_WAITING_STARTS) await limit(start, delivery, delayMs);
  };
}
