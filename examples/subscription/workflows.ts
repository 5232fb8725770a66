import { defineSaga, openSaga, repairWorkflow } from '@order-saga/core/workflow';
import type { SagaOutcome, SagaStart } from '@order-saga/core/workflow';
import type { activities } from './activities.js';

export interface Subscription {
  id: string;
  email: string;
  plan: string;
}

const compensationInput = ({ id }: Subscription, stepKey: string) => ({ id, stepKey });

export const subscriptionSaga = defineSaga<Subscription, typeof activities>()({
  workflow: 'subscribe',
  repair: 'repairSubscription',
  steps: {
    payment: { run: 'charge', compensate: 'refund', compensationInput },
    seat: {
      run: 'takeSeat',
      compensate: 'freeSeat',
      compensationInput,
      rejections: { rejected: 'no-seat' },
    },
    account: {
      run: 'openAccount',
      compensate: 'closeAccount',
      compensationInput,
      rejections: { rejected: 'email-taken' },
    },
  },
});

export async function subscribe(start: SagaStart<Subscription>): Promise<SagaOutcome> {
  const { id, email, plan } = start.input;
  const saga = openSaga(subscriptionSaga, start);
  try {
    await saga.step('payment', { id, cents: 900 });
    await saga.step('seat', { id, plan });
    await saga.step('account', { id, email });
    await saga.commit();
  } catch (error) {
    saga.abort(error);
  } finally {
    await saga.compensate();
  }
  return saga.finish();
}

export const repairSubscription = repairWorkflow(subscriptionSaga);
export { purgeRecords, reconcileSagas } from '@order-saga/core/workflow';
