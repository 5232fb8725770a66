import type { Service } from '../platform/config.js';
import { inventoryActivities } from './inventory.js';
import { paymentActivities } from './payment.js';

export type Activities = ReturnType<typeof createActivities>;

/** @param service reads `<NAME>_URL` and `<NAME>_TOKEN` from the configuration. */
export function createActivities(service: (name: string) => Service) {
  return {
    ...paymentActivities(service('PAYMENT')),
    ...inventoryActivities(service('INVENTORY')),
  };
}
