/** The workflow of `floor.js`. */
import { proxyLocalActivities } from '@temporalio/workflow';

const { buy } = proxyLocalActivities({ startToCloseTimeout: '10 seconds' });

export const placeOrder = (order) => buy(order);
