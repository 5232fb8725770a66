import { activityInfo, cancelled } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import type { FastifyBaseLogger } from 'fastify';
import { Counter } from 'prom-client';
import { registry } from '../platform/metrics/registry.js';
import type {
  DeliveryRef,
  DeliveryResult,
  WebhookActivities,
} from '../workflows/deliver-webhook.js';
import { retryDelayMs, withJitter } from './backoff.js';
import { GONE } from './queue.js';
import type { PendingDelivery, Queue } from './queue.js';
import { send } from './send.js';
import type { SendOptions } from './send.js';
import { createSlots } from './slots.js';

export interface ActivityDependencies {
  readonly queue: Queue;
  readonly renderBody: (delivery: PendingDelivery) => Promise<string | undefined>;
  readonly sendOptions: SendOptions;
  readonly logger: FastifyBaseLogger;
}

const MAX_SLOT_WAIT_MS = 30_000;

const attempts = new Counter({
  name: 'order_saga_webhook_attempts_total',
  help: 'Attempts to deliver a webhook. The result is succeeded (2xx), rejected (another status) or unreachable.',
  labelNames: ['result'],
  registers: [registry],
});

// A rate needs a value before the first event.
for (const result of ['succeeded', 'rejected', 'unreachable']) attempts.inc({ result }, 0);

export function createWebhookActivities(dependencies: ActivityDependencies): WebhookActivities {
  const takeSlot = createSlots();
  return {
    sendWebhook: async (delivery) => {
      const pending = await dependencies.queue.read(delivery);
      if (pending === undefined) return 'obsolete';
      const freeSlot = takeSlot(delivery.endpointId, pending.isFailing);
      if (freeSlot === undefined) {
        // Waiting here would hold an activity slot.
        const waitMs = Math.min(500 * 2 ** activityInfo().attempt, MAX_SLOT_WAIT_MS);
        throw retryIn(withJitter(waitMs), 'WebhookSlotsTaken', 'Too many requests are in flight.');
      }
      // A stopping worker does not wait for a receiver beyond its grace period.
      return Promise.race([
        attempt(dependencies, delivery, pending).finally(freeSlot),
        cancelled(),
      ]);
    },
    giveUpWebhook: async (delivery) => {
      await dependencies.queue.giveUp(delivery);
      dependencies.logger.warn(delivery, 'gave up on a webhook delivery');
    },
  };
}

async function attempt(
  { queue, renderBody, sendOptions, logger }: ActivityDependencies,
  delivery: DeliveryRef,
  pending: PendingDelivery,
): Promise<DeliveryResult> {
  const body = pending.body ?? (await renderBody(pending));
  if (body === undefined) return 'obsolete';

  const result = await send(pending.url, { ...pending, body }, sendOptions);
  const { statusCode, error, retryAfter } = result;
  const failure = statusCode === null ? 'unreachable' : 'rejected';
  attempts.inc({ result: error === null ? 'succeeded' : failure });

  if (error === null || statusCode === GONE) {
    await queue.record(delivery, result, undefined);
    if (error === null) return 'succeeded';
    logger.warn(delivery, 'disabled a webhook endpoint that returned 410');
    return 'failed';
  }
  const retryInMs = retryDelayMs(pending.roundAttempts + 1, retryAfter);
  await queue.record(delivery, result, retryInMs);
  logger.info({ ...delivery, reason: error, retryInMs }, 'a webhook attempt failed');
  throw retryIn(retryInMs, 'WebhookNotDelivered', error);
}

/** The SDK neither logs a benign failure as a warning nor counts it as a failed activity. */
const retryIn = (nextRetryDelay: number, type: string, message: string): ApplicationFailure =>
  ApplicationFailure.create({ type, message, nextRetryDelay, category: 'BENIGN' });
