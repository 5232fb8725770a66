import { defineSaga, sagaWorkflow } from '@order-saga/core/workflow';
import type { activities } from './activities.ts';

export type Trip = { id: string; email: string; city: string; passengers: string[] };
type References = { flight: string; hotel: string; tickets: string[]; car: string | null };

const booking = {
  run: 'book',
  compensate: 'cancel',
  rejections: { SoldOut: 'sold-out' },
  details: ['ref'],
  limits: { stepTimeoutMs: 3_000 },
} as const;

// The tickets depend on the flight, and must be cancelled before it. So the compensations keep their strict order.
export const tripSaga = defineSaga<Trip, typeof activities, References>()({
  workflow: 'bookTrip',
  steps: {
    flight: booking,
    hotel: booking,
    approval: {
      when: ({ passengers }) => passengers.length > 2,
      run: 'checkApproval',
      compensate: false,
      wait: { deadlineSeconds: 86_400 },
    },
    ticket: { ...booking, each: ({ passengers }) => passengers },
    car: { ...booking, optional: true },
  },
  afterCommit: {
    mail: {
      run: 'sendMail',
      input: ({ email }, { flight }) => ({ to: email, text: `Your flight is ${flight}.` }),
    },
  },
});

export const bookTrip = sagaWorkflow(tripSaga, async (saga, { id, city }) => {
  const { flight, hotel } = await saga.all({
    flight: { what: `flight to ${city}` },
    hotel: { what: `hotel in ${city}` },
  });
  await saga.step('approval', { id });
  const tickets = await saga.step('ticket', (name) => ({ what: `${name} on ${flight.ref}` }));
  const car = await saga.step('car', { what: `car in ${city}` });
  return {
    flight: flight.ref,
    hotel: hotel.ref,
    tickets: tickets.map(({ ref }) => ref),
    car: car?.ref ?? null,
  };
});
