/** The workflow types. An order stays on the code of its input version, also after a reset or in a repair. */
import type { Order } from '../domain/order.js';
import { forwardWorkflow, repairWorkflow } from '../saga/workflow/index.js';
import type { SagaOutcome, SagaStart } from '../saga/workflow/index.js';
import * as legacy from './legacy/index.js';
import { orderSaga } from './order-saga.js';
import { placeOrder as placeOrderV2 } from './place-order.js';
import { refundSaga } from './refund-saga.js';

export {
  purgeRecords as purgeClaims,
  reconcileSagas as reconcileOrders,
} from '../saga/workflow/index.js';
export { deliverWebhook } from './deliver-webhook.js';

export const refundOrder = forwardWorkflow(refundSaga);
export const repairRefund = forwardWorkflow(refundSaga);

const repairOrderV2 = repairWorkflow(orderSaga);

export function placeOrder(start: SagaStart<Order> | legacy.PlaceOrderInput): Promise<SagaOutcome> {
  return start.inputVersion === 1 ? legacy.placeOrder(start) : placeOrderV2(start);
}

export function repairOrder(
  start: SagaStart<Order> | legacy.RepairOrderInput,
): Promise<SagaOutcome> {
  return start.inputVersion === 1 ? legacy.repairOrder(start) : repairOrderV2(start);
}
