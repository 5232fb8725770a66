/** A program written against the library of dd6131c. Tests run and compile it with each build, so do not adapt it. */
import { defineSaga, openSaga, repairWorkflow } from '@order-saga/core/workflow';
import type { SagaOutcome, SagaStart } from '@order-saga/core/workflow';
import type { createActivities } from './activities.js';

export interface Trip {
  readonly id: string;
  readonly city: string;
}

export const tripSaga = defineSaga<Trip, ReturnType<typeof createActivities>>()({
  workflow: 'bookTrip',
  repair: 'repairTrip',
  steps: {
    hotel: {
      run: 'bookHotel',
      compensate: 'cancelHotel',
      compensationInput: ({ id, city }) => ({ id, city }),
    },
    flight: {
      run: 'bookFlight',
      compensate: 'cancelFlight',
      compensationInput: ({ id, city }) => ({ id, city }),
      rejections: { rejected: 'no-seat' },
      wait: { deadlineSeconds: 3_600 },
    },
  },
});

export async function bookTrip(start: SagaStart<Trip>): Promise<SagaOutcome> {
  const saga = openSaga(tripSaga, start);
  try {
    await saga.step('hotel', start.input);
    await saga.step('flight', start.input);
    await saga.commit();
  } catch (error) {
    saga.abort(error);
  } finally {
    await saga.compensate();
  }
  return saga.finish();
}

export const repairTrip = repairWorkflow(tripSaga);
export { purgeRecords, reconcileSagas } from '@order-saga/core/workflow';
