import type { Order } from '../domain/order.ts';
import { openSaga } from '../saga/workflow/index.ts';
import type { SagaOutcome, SagaStart } from '../saga/workflow/index.ts';
import { keyOf, orderSaga } from './order-saga.ts';
import type { OrderSaga } from './order-saga.ts';

/**
 * Charges, then reserves. Each step is one activity with its own idempotency key.
 * order-saga.ts declares the steps. `step` and `compensate` are in src/saga/workflow/saga.ts.
 */
export async function placeOrder(start: SagaStart<Order>): Promise<SagaOutcome> {
  const saga: OrderSaga = openSaga(orderSaga, start);
  const { items, ...charge } = start.input;
  const { orderId } = charge;
  try {
    await saga.step('check', (name) => ({ orderId, name })); // each of ORDER_CHECKS
    await saga.step('payment', charge); // chargePayment; waits for 3-D Secure
    await saga.step('inventory', { orderId, items }); // reserveInventory
    await saga.step('custom', (name) => ({ orderId, name })); // each of ORDER_STEPS
    if (charge.capture === 'manual') {
      await saga.step('capture', { orderId, chargeKey: keyOf(orderId, 'payment') });
    }
    await saga.commit(); // stores the 201, or throws if a cancel came first
  } catch (error) {
    saga.abort(error); // notes the reason; rethrows a bug, which only fails the workflow task
  } finally {
    // Unless committed: each step's compensation, in reverse order and shielded from cancellation.
    // A step that timed out may have taken effect, so it is compensated too.
    await saga.compensate();
  }
  return saga.finish();
}
