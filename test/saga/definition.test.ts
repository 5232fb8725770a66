import assert from 'node:assert/strict';
import { stepOf } from '../../src/saga/common/index.js';
import { defineSaga } from '../../src/saga/workflow/index.js';
import type { Saga } from '../../src/saga/workflow/index.js';
import { tripSaga } from '../support/trip-workflows.js';
import type { Trip, TripActivities } from '../support/trip-workflows.js';

const define = defineSaga<Trip, TripActivities>();
const { flight } = tripSaga.steps;
const NAMES = { workflow: 'bookTrip', repair: 'repairTrip' };

/** Never called. `npm run typecheck` fails if one of these lines compiles. */
export async function typeErrors(saga: Saga<TripActivities, typeof tripSaga.steps>) {
  // @ts-expect-error -- an unknown step
  await saga.step('train', { id: '', what: '' });
  // @ts-expect-error -- a missing field
  await saga.step('flight', { id: '' });
  // @ts-expect-error -- an unknown activity
  define({ ...NAMES, steps: { flight: { ...flight, compensate: 'forget' } } });
  // @ts-expect-error -- an input that does not fit the compensation
  define({ ...NAMES, steps: { flight: { ...flight, compensationInput: () => ({}) } } });
}

describe('defineSaga', () => {
  it('takes keys and labels from the names', () => {
    const { key, labels } = stepOf(tripSaga, 'flight');

    assert.deepEqual([key, labels], ['flight', { run: 'book', compensate: 'unbook' }]);
  });

  it('names a step without a compensation', () => {
    assert.throws(
      // @ts-expect-error -- also a type error
      () => define({ ...NAMES, steps: { flight: { run: 'book' } } }),
      /"flight" of bookTrip needs `compensate`/,
    );
  });

  it('rejects a step whose key is another step’s compensation key', () => {
    const steps = { flight, hotel: { ...flight, key: 'comp:flight' } };

    assert.throws(
      () => define({ ...NAMES, steps }),
      /"hotel" of bookTrip has the key "comp:flight"/,
    );
  });

  it('rejects a name that JavaScript would move to the front', () => {
    assert.throws(() => define({ ...NAMES, steps: { 2: flight } }), /not a number/);
  });
});
