import assert from 'node:assert/strict';
import { once } from 'node:events';
import { stepOf } from '../../src/saga/common/index.ts';
import { warnOfMisspeltDetails } from '../../src/saga/worker/setup-checks.ts';
import { defineForwardSaga, defineSaga, forwardWorkflow } from '../../src/saga/workflow/index.ts';
import type { Saga } from '../../src/saga/workflow/index.ts';
import { tripSaga } from '../support/trip-workflows.ts';
import type { Trip, TripActivities } from '../support/trip-workflows.ts';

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

  it('refuses text as `independentCompensations`', () => {
    assert.throws(
      // @ts-expect-error -- also a type error
      () => define({ ...NAMES, independentCompensations: 'false', steps: { flight } }),
      /independentCompensations of bookTrip must be true or false, not "false"/,
    );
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

  for (const [steps, more, mistake] of [
    [
      { hotel: { ...flight, key: 'hotel', limits: { stepTimeoutMs: 0 } } },
      {},
      /`limits.stepTimeoutMs`/,
    ],
    [
      { hotel: { run: 'book', compensatedBy: 'flight', optional: true } },
      {},
      /its own `compensate`/,
    ],
    [
      { hotel: { run: 'book', compensate: false, compensateRejected: true } },
      {},
      /needs a compensation/,
    ],
    [
      { flight: { ...flight, each: () => [] }, hotel: { ...flight, key: 'flight#a' } },
      {},
      /has the key "flight#a"/,
    ],
    [
      {},
      { afterCommit: { flight: { run: 'book', input: () => ({}) } } },
      /both in `steps` and in `afterCommit`/,
    ],
    [
      {},
      { afterCommit: { mail: { run: 'book' } } },
      /"mail" of bookTrip needs the function `input`/,
    ],
  ] as const) {
    it(`rejects a declaration: ${mistake.source}`, () => {
      assert.throws(
        () => define({ ...NAMES, ...more, steps: { flight, ...steps } } as never),
        mistake,
      );
    });
  }

  for (const [step, warning] of [
    [
      { rejection: {} },
      /"flight" of bookTrip ignores the unknown option `rejection`. Did you mean `rejections`/,
    ],
    [
      { retry: { maximumAttempts: 1 } },
      /`retry`. A call is retried until its deadline. Set `limits`/,
    ],
    [{ wait: { pollSecond: 1 } }, /`wait` in the step "flight".*Did you mean `pollSeconds`/],
    [{ wait: { forever: 1 } }, /The options are: deadlineSeconds, pollSeconds\.$/],
  ] as const) {
    it(`warns of an unknown option, and still runs: ${Object.keys(step).join()}`, async () => {
      const warned = once(process, 'warning');

      define({ ...NAMES, steps: { flight: { ...flight, ...step } } } as never);

      assert.match(((await warned) as Error[])[0]!.message, warning);
    });
  }

  it('warns of a misspelt detail when a result has a similar field', async () => {
    const warned = once(process, 'warning');

    warnOfMisspeltDetails(tripSaga, 'hotel', { twon: 'Bern' });

    assert.match(
      ((await warned) as Error[])[0]!.message,
      /lists `town` in `details`. Did you mean `twon`/,
    );
  });

  it('rejects a name that JavaScript would move to the front', () => {
    assert.throws(() => define({ ...NAMES, steps: { 2: flight } }), /not a number/);
  });
});
