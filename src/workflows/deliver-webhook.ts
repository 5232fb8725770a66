import { CancellationScope, proxyActivities } from '@temporalio/workflow';

/** All that Temporal sees of a delivery. The URL, the secret and the body stay in Postgres. */
export interface DeliveryRef {
  readonly deliveryId: string;
  readonly endpointId: string;
  /** Each resend begins a new round. */
  readonly round: number;
}

/** `obsolete`: the delivery has ended or was resent, or its endpoint is no longer enabled. */
export type DeliveryResult = 'succeeded' | 'failed' | 'obsolete';

export interface WebhookActivities {
  /** Makes one attempt. If another should follow, it throws a failure that carries the delay. */
  readonly sendWebhook: (delivery: DeliveryRef) => Promise<DeliveryResult>;
  readonly giveUpWebhook: (delivery: DeliveryRef) => Promise<void>;
}

const HOUR_MS = 3_600_000;
export const MAX_RETRY_DELAY_MS = 4 * HOUR_MS;

/** This policy covers our own failures, such as a database that is down. */
const options = {
  startToCloseTimeout: '30 seconds',
  retry: { maximumInterval: '1 minute' },
} as const;

const { sendWebhook } = proxyActivities<WebhookActivities>({
  ...options,
  // The last attempt comes after three full days, whatever its delay.
  scheduleToCloseTimeout: 72 * HOUR_MS + MAX_RETRY_DELAY_MS,
});
const { giveUpWebhook } = proxyActivities<WebhookActivities>(options);

/** Retries the delivery of one event to one endpoint. Cancelling the workflow fails the delivery. */
export async function deliverWebhook(delivery: DeliveryRef): Promise<DeliveryResult> {
  try {
    return await sendWebhook(delivery);
  } catch {
    await CancellationScope.nonCancellable(() => giveUpWebhook(delivery));
    return 'failed';
  }
}
