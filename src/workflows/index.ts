/** The workflow types. */
import { forwardWorkflow, repairWorkflow } from '../saga/workflow/index.js';
import { orderSaga } from './order-saga.js';
import { refundSaga } from './refund-saga.js';

export {
  purgeRecords as purgeClaims,
  reconcileSagas as reconcileOrders,
} from '../saga/workflow/index.js';
export { deliverWebhook } from './deliver-webhook.js';
export { placeOrder } from './place-order.js';

export const repairOrder = repairWorkflow(orderSaga);
export const refundOrder = forwardWorkflow(refundSaga);
export const repairRefund = forwardWorkflow(refundSaga);
