import { stepKeys } from './constants.js';
import type { Activities, Attempts, Order, OrderItem, StepName, Undone } from './types.js';
import type { OrderCall } from './local-attempts.js';

/** One step of an order with its undo: what is called, under which key, and what its failure means. */
export interface OrderStep {
  readonly name: StepName;
  /** Shown beside the activity in the Web UI. */
  readonly summary: string;
  readonly make: (activities: Activities) => Promise<Attempts>;
  readonly undoSummary: string;
  readonly undo: (activities: Activities) => Promise<Undone>;
}

/** The undo of a step, as a call that may be planned. */
export const undoOf = ({ undoSummary: summary, undo: make }: OrderStep): OrderCall<Undone> => ({
  summary,
  make,
});

/**
 * The steps of an order, in their order; the undos run the other way round.
 *
 * @param firstRunId the run that none came before; undefined where the order may have been worked on before.
 */
export function orderSteps(order: Order, firstRunId: string | undefined): readonly OrderStep[] {
  const { orderId, tenant, amountMinor, currency, paymentMethod, items } = order;
  const ref = { orderId, tenant, firstRunId };
  const keys = stepKeys(orderId);
  const pieces = describe(items);
  return [
    {
      name: 'payment',
      summary: `charge ${amountMinor} ${currency} under ${keys.payment.key}`,
      make: (via) =>
        via.chargePayment({
          ...ref,
          key: keys.payment.key,
          amountMinor,
          currency,
          paymentMethod,
        }),
      undoSummary: `refund ${amountMinor} ${currency} under ${keys.payment.compensationKey}`,
      undo: (via) =>
        via.refundPayment({
          ...ref,
          key: keys.payment.compensationKey,
          chargeKey: keys.payment.key,
        }),
    },
    {
      name: 'inventory',
      summary: `reserve ${pieces} under ${keys.inventory.key}`,
      make: (via) => via.reserveInventory({ ...ref, key: keys.inventory.key, items }),
      undoSummary: `release ${pieces} under ${keys.inventory.compensationKey}`,
      undo: (via) =>
        via.releaseInventory({
          ...ref,
          key: keys.inventory.compensationKey,
          reservationKey: keys.inventory.key,
        }),
    },
  ];
}

/** Short, as Temporal limits a summary to 400 bytes: a hundred items would not fit. */
function describe(items: readonly OrderItem[]): string {
  const [first] = items;
  const more = items.length > 1 ? ` and ${items.length - 1} more` : '';
  return first === undefined ? 'nothing' : `${first.quantity} × ${first.sku}${more}`;
}
