/** The workflows of `bare.js`, one for each step mode. */
import { proxyActivities, proxyLocalActivities } from '@temporalio/workflow';

const OPTIONS = { startToCloseTimeout: '10 seconds' };

async function place({ charge, reserve }, order) {
  await charge(order);
  await reserve(order);
}

export const regular = (order) => place(proxyActivities(OPTIONS), order);
export const local = (order) => place(proxyLocalActivities(OPTIONS), order);
