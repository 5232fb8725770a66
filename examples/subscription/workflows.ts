import { defineSaga, sagaWorkflow } from '@order-saga/core/workflow';
import type { activities } from './activities.ts';

export interface Subscription {
  id: string;
  email: string;
  plan: string;
}

export const subscriptionSaga = defineSaga<Subscription, typeof activities>()({
  workflow: 'subscribe',
  independentCompensations: true,
  steps: {
    payment: { run: 'charge', compensate: 'refund' },
    seat: { run: 'takeSeat', compensate: 'freeSeat', rejections: { rejected: 'no-seat' } },
    approval: {
      run: 'checkApproval',
      compensate: false,
      wait: { deadlineSeconds: 86_400, pollSeconds: 3_600 },
    },
    account: {
      run: 'openAccount',
      compensate: 'closeAccount',
      rejections: { rejected: 'email-taken' },
    },
  },
});

export const subscribe = sagaWorkflow(subscriptionSaga, async (saga, { id, email, plan }) => {
  await saga.step('payment', { id, cents: 900 });
  await saga.step('seat', { id, plan });
  await saga.step('approval', { id, plan });
  await saga.step('account', { id, email });
});
