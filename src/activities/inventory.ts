import { FAILURES } from '../domain/failures.ts';
import type { Order } from '../domain/order.ts';
import type { Service } from '../platform/config/config.ts';
import type { StepAttempt } from '../saga/model/index.ts';
import { postCompensation, postStep } from './downstream.ts';
import type { Keyed } from './downstream.ts';

export type Reservation = Keyed & Pick<Order, 'items'>;
export type Release = Keyed & Partial<Pick<Order, 'items'>> & { readonly reservationKey: string };

export function inventoryActivities(inventory: Service) {
  return {
    /** Reserves all items or none, once. */
    reserveInventory: ({ key, orderId, items }: Reservation, attempt: StepAttempt) =>
      postStep(inventory, attempt, {
        path: '/reservations',
        key,
        body: { orderId, items },
        // The response may omit the key, but must not name another one.
        isDone: (body) => (body['reservationKey'] ?? key) === key,
        needs: 'the "reservationKey" of the call',
        checksState: true,
        rejections: { 'out-of-stock': FAILURES.outOfStock },
      }),

    /** Releases the reservation, or blocks it if it has not arrived. With `items`, it returns only those, once per key. */
    releaseInventory(
      { key, orderId, reservationKey, items }: Release,
      attempt: StepAttempt,
    ): Promise<object> {
      if (items !== undefined) {
        return postStep(inventory, attempt, {
          path: `/reservations/${encodeURIComponent(reservationKey)}/returns`,
          key,
          body: { orderId, items },
          // At a rate limit, a return goes before new orders, as a release does.
          isCompensation: true,
          isDone: (body) => (body['returnKey'] ?? key) === key,
          needs: 'the "returnKey" of the call',
          checksState: true,
        });
      }
      return postCompensation(inventory, attempt, {
        path: '/releases',
        key,
        body: { orderId, reservationKey },
        name: 'release',
        outcome: 'released',
      });
    },
  };
}
