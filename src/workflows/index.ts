/** The workflow types. */
import { forwardWorkflow, repairWorkflow } from '../saga/workflow/index.ts';
import { orderSaga } from './order-saga.ts';
import { refundSaga } from './refund-saga.ts';

export {
  purgeRecords as purgeClaims,
  reconcileSagas as reconcileOrders,
} from '../saga/workflow/index.ts';
export { deliverWebhook } from './deliver-webhook.ts';
export { placeOrder } from './place-order.ts';

export const repairOrder = repairWorkflow(orderSaga);
export const refundOrder = forwardWorkflow(refundSaga);
export const repairRefund = forwardWorkflow(refundSaga);
