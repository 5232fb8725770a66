/** A user's own saga and plain workflow, for tests of the library. */
import { ApplicationFailure, sleep } from '@temporalio/workflow';
import {
  defineForwardSaga,
  defineSaga,
  forwardWorkflow,
  openSaga,
  repairWorkflow,
} from '../../src/saga/workflow/index.ts';
import type { SagaStart } from '../../src/saga/workflow/index.ts';

export interface Trip {
  readonly id: string;
  readonly note?: string;
  /** Between the two steps. */
  readonly pauseMs?: number;
  /** Makes the hotel's booking fail without a rejection. */
  readonly isHotelBroken?: boolean;
  /** Makes the hotel's `compensationInput` throw. */
  readonly isRoomLost?: boolean;
}

export interface TripActivities {
  book(input: { key: string; id: string; what: string }): Promise<{ ticket: string }>;
  unbook(input: { key: string; id: string; what: string; stepKey: string }): Promise<void>;
}

export const tripSaga = defineSaga<Trip, TripActivities>()({
  workflow: 'bookTrip',
  repair: 'repairTrip',
  steps: {
    flight: {
      run: 'book',
      compensate: 'unbook',
      compensationInput: ({ id }, stepKey) => ({ id, stepKey, what: 'flight' }),
    },
    hotel: {
      run: 'book',
      compensate: 'unbook',
      compensationInput: ({ id, isRoomLost }, stepKey) => {
        if (isRoomLost) throw new TypeError('no room');
        return { id, stepKey, what: 'hotel' };
      },
      details: ['town'],
      rejections: { NoRoom: 'hotel-full' },
    },
  },
});

export async function bookTrip(start: SagaStart<Trip>) {
  const { id, pauseMs } = start.input;
  const saga = openSaga(tripSaga, start);
  try {
    await saga.step('flight', { id, what: 'flight' });
    if (pauseMs !== undefined) await sleep(pauseMs);
    await saga.step('hotel', { id, what: 'hotel' });
    await saga.commit();
  } catch (error) {
    saga.abort(error);
  } finally {
    await saga.compensate();
  }
  return saga.finish();
}

export const repairTrip = repairWorkflow(tripSaga);

export const visaSaga = defineForwardSaga<
  Trip,
  { apply(input: { key: string; id: string }): Promise<unknown> }
>()({
  workflow: 'getVisa',
  repair: 'repairVisa',
  steps: {
    visa: {
      run: 'apply',
      input: ({ id }) => ({ id }),
      wait: { pollSeconds: 86_400 },
      details: ['office'],
    },
  },
});
export const getVisa = forwardWorkflow(visaSaga);
export const repairVisa = forwardWorkflow(visaSaga);

export async function halve({ value, pauseMs }: { value: number; pauseMs?: number }) {
  if (pauseMs !== undefined) await sleep(pauseMs);
  if (value % 2 !== 0) throw ApplicationFailure.nonRetryable(`${value} is odd`);
  return value / 2;
}

export {
  bookStay,
  bookTour,
  bookTourAfterCommit,
  payOut,
  repairPayout,
  repairStay,
  repairTour,
} from './tour-workflows.ts';
export {
  giveDomain,
  repairSaleByHand,
  sellByHand,
  sellByHandAfterCommit,
  sellDomain,
} from './sale-workflows.ts';
