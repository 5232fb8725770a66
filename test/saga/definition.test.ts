import assert from 'node:assert/strict';
import { stepOf } from '../../src/saga/common/index.js';
import { defineForwardSaga, defineSaga, forwardWorkflow } from '../../src/saga/workflow/index.js';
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

  for (const [hotel, mistake] of [
    [
      { run: 'book', compensatedBy: 'train' },
      /"hotel" of bookTrip needs as `compensatedBy` an earlier step/,
    ],
    [
      { ...flight, key: 'hotel', wait: { pollSeconds: 0 } },
      /needs a positive number as `wait.pollSeconds`/,
    ],
  ] as const) {
    it(`rejects a step that ${mistake.source}`, () => {
      assert.throws(() => define({ ...NAMES, steps: { flight, hotel } }), mistake);
    });
  }

  it('rejects a forward-only saga that could fail after its first effect', () => {
    const first = { run: 'book', input: ({ id }: Trip) => ({ id, what: '' }) } as const;
    const steps = { first, second: { ...first, rejections: { No: 'no' } } };

    assert.throws(
      () => defineForwardSaga<Trip, TripActivities>()({ ...NAMES, steps }),
      /"second" of bookTrip cannot have `rejections`/,
    );
    assert.throws(() => forwardWorkflow(tripSaga), /needs a saga from defineForwardSaga/);
  });

  it('rejects a name that JavaScript would move to the front', () => {
    assert.throws(() => define({ ...NAMES, steps: { 2: flight } }), /not a number/);
  });
});
