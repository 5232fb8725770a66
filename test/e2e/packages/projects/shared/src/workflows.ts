import { defineSaga, repairWorkflow, sagaWorkflow } from '@order-saga/core/workflow';
import type { Activities } from './activities';

export const seatSaga = defineSaga<{ id: string; isApproved: boolean }, Activities>()({
  workflow: 'bookSeat',
  repair: 'repairSeat',
  steps: {
    seat: { run: 'takeSeat', compensate: 'freeSeat' },
    approval: {
      run: 'checkApproval',
      compensate: false,
      wait: { deadlineSeconds: 86_400, pollSeconds: 21_600 },
    },
  },
});

export const bookSeat = sagaWorkflow(seatSaga, async (saga, { id, isApproved }) => {
  await saga.step('seat', { id });
  await saga.step('approval', { isApproved });
});

export const repairSeat = repairWorkflow(seatSaga);
export { purgeRecords, reconcileSagas } from '@order-saga/core/workflow';
export { greeting } from './greeting';
