/** A user's saga with parallel, per-item, optional and waiting steps, a result, and work after the commit. */
import { sleep } from '@temporalio/workflow';
import type { Pending, StepAttempt } from '../../src/saga/model/index.ts';
import {
  afterCommitWorkflow,
  defineForwardSaga,
  defineSaga,
  forwardWorkflow,
  repairWorkflow,
  sagaWorkflow,
} from '../../src/saga/workflow/index.ts';

export interface Tour {
  readonly id: string;
  readonly guests?: readonly string[];
  readonly needsApproval?: boolean;
  /** What the workflow does besides its steps. */
  readonly twist?:
    'rejects' | 'pauses' | 'catches' | 'is sequential' | 'has a fallback' | 'commits too much';
}

export interface TourActivities {
  book(input: { key: string; what: string }, attempt: StepAttempt): Promise<{ ref: string }>;
  cancel(input: { key: string; stepKey: string }, attempt: StepAttempt): Promise<void>;
  check(input: { key: string; id: string }): Promise<Pending | undefined>;
  mail(input: { key: string; text: string }): Promise<void>;
}

export interface References {
  readonly hotel: string;
  readonly flight: string;
  readonly tickets: readonly string[];
  readonly car: string | undefined;
  readonly at: number;
}

export const booking = {
  run: 'book',
  compensate: 'cancel',
  compensationInput: (_tour: Tour, stepKey: string) => ({ stepKey }),
  details: ['ref'],
} as const;

export const tourSaga = defineSaga<Tour, TourActivities, References>()({
  workflow: 'bookTour',
  repair: 'repairTour',
  steps: {
    flight: { ...booking, rejections: { SoldOut: 'no-flight' } },
    hotel: { ...booking, rejections: { SoldOut: 'no-hotel' }, compensateRejected: true },
    ticket: { ...booking, rejections: { SoldOut: 'no-ticket' }, each: ({ guests = [] }) => guests },
    car: {
      ...booking,
      rejections: { SoldOut: 'no-car' },
      optional: true,
      limits: { stepTimeoutMs: 2_000, stepDeadlineMs: 2_000 },
    },
    taxi: { ...booking, when: ({ twist }) => twist === 'has a fallback' },
    approval: {
      run: 'check',
      compensate: false,
      wait: {},
      when: (tour) => tour.needsApproval === true,
    },
  },
  afterCommit: { mail: { run: 'mail', input: (_tour, { flight }) => ({ text: flight }) } },
});

/** The same workflows run it, because the choice travels in their input. */
export const independentTourSaga = { ...tourSaga, independentCompensations: true };

export const bookTour = sagaWorkflow(tourSaga, async (saga, { id, twist }) => {
  const inputs = { hotel: { what: 'hotel' }, flight: { what: 'flight' } };
  if (twist === 'catches') await saga.step('flight', inputs.flight).catch(() => undefined);
  const { flight, hotel } =
    twist === 'is sequential'
      ? {
          flight: await saga.step('flight', inputs.flight),
          hotel: await saga.step('hotel', inputs.hotel),
        }
      : await saga.all(inputs);
  if (twist === 'rejects') saga.reject('over-budget');
  if (twist === 'pauses') await sleep('1 day');
  const { ticket } = await saga.all({ ticket: (guest, index) => ({ what: `${index} ${guest}` }) });
  const car = await saga.step('car', { what: 'car' });
  if (twist === 'has a fallback' && car === undefined) await saga.step('taxi', { what: 'taxi' });
  await saga.step('approval', { id });
  if (twist === 'commits too much') hotel.ref = 'x'.repeat(300_000);
  const tickets = ticket.map(({ ref }) => ref);
  return { hotel: hotel.ref, flight: flight.ref, tickets, car: car?.ref, at: Date.now() };
});

export const repairTour = repairWorkflow(tourSaga);
export const bookTourAfterCommit = afterCommitWorkflow(tourSaga);

/** It has no optional step, so it can run with local steps. */
export const staySaga = defineSaga<Tour, TourActivities>()({
  workflow: 'bookStay',
  repair: 'repairStay',
  steps: {
    visa: booking,
    room: { ...booking, rejections: { SoldOut: 'no-room' } },
    breakfast: { run: 'book', compensatedBy: 'room' },
  },
});
export const bookStay = sagaWorkflow(staySaga, async (saga) => {
  await saga.step('visa', { what: 'visa' });
  await saga.all({ room: { what: 'room' }, breakfast: { what: 'breakfast' } });
});
export const repairStay = repairWorkflow(staySaga);

export const payoutSaga = defineForwardSaga<Tour, TourActivities>()({
  workflow: 'payOut',
  repair: 'repairPayout',
  steps: {
    approval: {
      run: 'check',
      input: ({ id }) => ({ id }),
      compensate: false,
      wait: {},
      rejections: { No: 'denied' },
    },
    voucher: { run: 'book', input: (_tour, what) => ({ what }), each: ({ guests = [] }) => guests },
  },
});
export const payOut = forwardWorkflow(payoutSaga);
export const repairPayout = forwardWorkflow(payoutSaga);
