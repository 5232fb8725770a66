/** Starts the workflows of deliveries. It polls Postgres, so Temporal has no work while there are none. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import pLimit from 'p-limit';
import { ORDER_ID_ATTRIBUTE } from '../domain/order.js';
import { withinTimeLimit } from '../saga/client/index.js';
import type { DeliveryRef, deliverWebhook } from '../workflows/deliver-webhook.js';
import type { Queue, TakenDelivery } from './queue.js';

/** The pause between polls doubles while they find nothing. */
const MIN_POLL_MS = 25;
const MAX_POLL_MS = 500;
const AFTER_ERROR_MS = 5_000;

const START_TIMEOUT_MS = 3_000;
const CONCURRENT_STARTS = 10;

const ORDER_ID = defineSearchAttributeKey(ORDER_ID_ATTRIBUTE, 'KEYWORD');

export interface DispatcherOptions {
  readonly queue: Queue;
  readonly client: Client;
  readonly taskQueue: string;
  readonly onError: (error: unknown) => void;
}

export const workflowIdOf = ({ deliveryId, round }: DeliveryRef): string =>
  `webhook-${deliveryId}-${round}`;

export async function dispatch(options: DispatcherOptions, signal: AbortSignal): Promise<void> {
  let pauseMs = MAX_POLL_MS;
  while (!signal.aborted) {
    try {
      const deliveries = await options.queue.take();
      await startAll(options, deliveries);
      pauseMs = deliveries.length > 0 ? MIN_POLL_MS : Math.min(2 * pauseMs, MAX_POLL_MS);
    } catch (error) {
      options.onError(error);
      pauseMs = AFTER_ERROR_MS;
    }
    await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
  }
}

/** Stops at the first error. The queue hands the remaining deliveries out again when they are overdue. */
async function startAll(
  { client, taskQueue }: DispatcherOptions,
  deliveries: readonly TakenDelivery[],
): Promise<void> {
  const limit = pLimit(CONCURRENT_STARTS);
  const errors: unknown[] = [];
  await limit.map(deliveries, async ({ orderId, type, ...delivery }) => {
    if (errors.length > 0) return;
    await withinTimeLimit(client.connection, START_TIMEOUT_MS, () =>
      client.workflow.start<typeof deliverWebhook>('deliverWebhook', {
        taskQueue,
        workflowId: workflowIdOf(delivery),
        workflowIdConflictPolicy: 'USE_EXISTING',
        args: [delivery],
        typedSearchAttributes: [{ key: ORDER_ID, value: orderId }],
        staticSummary: `${orderId}: webhook ${type}`,
      }),
    ).catch((error: unknown) => errors.push(error));
  });
  if (errors.length > 0) throw errors[0];
}
