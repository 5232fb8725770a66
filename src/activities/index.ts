import type { PacingOptions } from '../pacing/throttle.ts';
import type { Service } from '../platform/config/config.ts';
import type { shopStepActivities } from './checks-and-steps.ts';
import { inventoryActivities } from './inventory.ts';
import { paymentActivities } from './payment.ts';

export type Activities = ReturnType<typeof createActivities> &
  ReturnType<typeof shopStepActivities>;

/**
 * Makes the activities of the workflow's own steps.
 *
 * @param service reads `<NAME>_URL` and `<NAME>_TOKEN` from the configuration.
 * @param capabilities what the payment service supports.
 */
export function createActivities(
  service: (name: string, pacing?: PacingOptions) => Service,
  capabilities: readonly string[] = [],
) {
  // A charge is several calls to the provider.
  const payment = service('PAYMENT', { pacesFirstCall: true });
  return {
    ...paymentActivities(payment, capabilities.includes('pending')),
    ...inventoryActivities(service('INVENTORY')),
  };
}
