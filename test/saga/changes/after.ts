/** The same saga after the four recipes of docs/library.md. */
import { defineSaga, repairWorkflow, sagaWorkflow } from '../../../src/saga/workflow/index.ts';
import { approval, booking, NAMES } from './common.ts';
import type { Activities } from './common.ts';

const retired = { ...booking, when: () => false };

export const saga = defineSaga<object, Activities>()({
  ...NAMES,
  steps: {
    approval,
    visa: booking, // added
    seat: retired,
    seats: { ...booking, each: () => ['a', 'b'] }, // replaces seat
    earlyCar: booking, // car, moved before the hotel
    hotel: booking,
    car: retired,
    insurance: retired,
    review: approval,
  },
});

export const book = sagaWorkflow(saga, async (run) => {
  await run.step('approval', {});
  await run.step('visa', {});
  await run.step('seat', {});
  await run.step('seats', () => ({}));
  await run.step('earlyCar', {});
  await run.step('hotel', {});
  await run.step('car', {});
  await run.step('insurance', {});
  await run.step('review', {});
});
export const repair = repairWorkflow(saga);
