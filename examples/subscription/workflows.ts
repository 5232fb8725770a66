import { defineSaga, openSaga, repairWorkflow } from '../../src/saga/workflow/index.js';
import type { SagaOutcome, SagaStart } from '../../src/saga/workflow/index.js';
import type { Activities } from './activities.js';

export { purgeRecords, reconcileSagas } from '../../src/saga/workflow/index.js';

export interface Subscription {
  readonly id: string;
  readonly plan: string;
}

export const subscriptionSaga = defineSaga<Subscription, Activities>()({
  workflow: 'subscribe',
  repair: 'repairSubscription',
  steps: {
    charge: {
      key: 'charge',
      run: 'charge',
      compensate: 'reverse',
      compensationInput: ({ id }, stepKey) => ({ id, stepKey }),
      labels: { run: 'Charge', compensate: 'Refund' },
      subject: () => 'the first month',
    },
    account: {
      key: 'account',
      run: 'openAccount',
      compensate: 'reverse',
      compensationInput: ({ id }, stepKey) => ({ id, stepKey }),
      rejections: { UnknownPlan: 'unknown-plan' },
      labels: { run: 'Open', compensate: 'Close' },
    },
  },
});

/** Charges a card and opens an account, or does neither. */
export async function subscribe(start: SagaStart<Subscription>): Promise<SagaOutcome> {
  const { id, plan } = start.input;
  const saga = openSaga(subscriptionSaga, start);
  try {
    const { receipt } = await saga.step('charge', { id });
    await saga.step('account', { id, plan, receipt });
    await saga.commit();
  } catch (error) {
    saga.abort(error);
  } finally {
    await saga.compensate();
  }
  return saga.finish();
}

export const repairSubscription = repairWorkflow(subscriptionSaga);
