/** The workflows of `bare.js`, one for each step mode. */
import { proxyActivities, proxyLocalActivities } from '@temporalio/workflow';

const OPTIONS = {
  startToCloseTimeout: '10 seconds',
  retry: { nonRetryableErrorTypes: ['Rejected'] },
};

/** @returns whether the order is confirmed. */
async function place({ charge, reserve, refund }, order) {
  await charge(order);
  try {
    await reserve(order);
    return true;
  } catch {
    await refund(order);
    return false;
  }
}

export const regular = (order) => place(proxyActivities(OPTIONS), order);
export const local = (order) => place(proxyLocalActivities(OPTIONS), order);
