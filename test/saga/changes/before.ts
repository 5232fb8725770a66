/** A user's saga before its changes. */
import { defineSaga, repairWorkflow, sagaWorkflow } from '../../../src/saga/workflow/index.ts';
import { approval, booking, NAMES } from './common.ts';
import type { Activities } from './common.ts';

export const saga = defineSaga<object, Activities>()({
  ...NAMES,
  steps: {
    approval,
    seat: booking,
    hotel: booking,
    car: booking,
    insurance: booking,
    review: approval,
  },
});

export const book = sagaWorkflow(saga, async (run) => {
  await run.step('approval', {});
  await run.step('seat', {});
  await run.step('hotel', {});
  await run.step('car', {});
  await run.step('insurance', {});
  await run.step('review', {});
});
export const repair = repairWorkflow(saga);
