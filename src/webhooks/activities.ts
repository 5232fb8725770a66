import { activityInfo, cancelled } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import type { WebhookActivities } from '../workflows/deliver-webhook.ts';
import { attempt } from './attempt.ts';
import type { Sender } from './attempt.ts';
import { withJitter } from './backoff.ts';

const MAX_SLOT_WAIT_MS = 30_000;

export const createWebhookActivities = (sender: Sender): WebhookActivities => ({
  sendWebhook: async (delivery) => {
    const pending = await sender.queue.read(delivery);
    if (pending === undefined) return 'obsolete';
    const freeSlot = sender.takeSlot(delivery.endpointId, pending.isFailing);
    if (freeSlot === undefined) {
      // Waiting here would hold an activity slot.
      const waitMs = Math.min(500 * 2 ** activityInfo().attempt, MAX_SLOT_WAIT_MS);
      throw retryIn(withJitter(waitMs), 'WebhookSlotsTaken', 'Too many requests are in flight.');
    }
    // A stopping worker does not wait for a receiver beyond its grace period.
    const result = await Promise.race([
      attempt(sender, delivery, pending).finally(freeSlot),
      cancelled(),
    ]);
    if (typeof result === 'string') return result;
    throw retryIn(result.retryInMs, 'WebhookNotDelivered', result.error);
  },
  giveUpWebhook: async (delivery) => {
    await sender.queue.giveUp(delivery);
    sender.logger.warn(delivery, 'gave up on a webhook delivery');
  },
});

/** The SDK neither logs a benign failure as a warning nor counts it as a failed activity. */
const retryIn = (nextRetryDelay: number, type: string, message: string): ApplicationFailure =>
  ApplicationFailure.create({ type, message, nextRetryDelay, category: 'BENIGN' });
