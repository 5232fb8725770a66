import { defineSaga, openSaga } from '../../src/saga/workflow/index.ts';
import type { Saga, SagaStart } from '../../src/saga/workflow/index.ts';

export interface Activities {
  double(input: { key: string; value: number }): Promise<number>;
  reverse(input: { key: string }): Promise<void>;
}

const step = (key: string) =>
  ({
    key,
    run: 'double',
    compensate: 'reverse',
    compensationInput: () => ({}),
    labels: { run: 'Double', compensate: 'Reverse' },
  }) as const;

export const twoSteps = defineSaga<string, Activities>()({
  workflow: 'runBody',
  repair: 'none',
  steps: { first: step('1'), second: step('2') },
});

const ONE = { value: 1 };

/** What goes into `try`, by the workflow's input. */
const BODIES: Record<
  string,
  (saga: Saga<Activities, (typeof twoSteps)['steps']>) => Promise<unknown>
> = {
  chained: async (saga) => {
    await saga.step('second', { value: await saga.step('first', ONE) });
    await saga.commit();
  },
  repeated: (saga) => saga.step('first', ONE).then(() => saga.step('first', ONE)),
  'out of order': (saga) => saga.step('second', ONE).then(() => saga.step('first', ONE)),
  parallel: (saga) => Promise.all([saga.step('first', ONE), saga.step('second', ONE)]),
  unknown: (saga) => saga.step('third' as 'first', ONE),
  uncommitted: (saga) => saga.step('first', ONE),
  'after the commit': (saga) => saga.commit().then(() => saga.step('second', ONE)),
  'swallowed failure': async (saga) => {
    await saga.step('first', { value: -1 }).catch(() => undefined);
    await saga.commit();
  },
  bug: (saga) => saga.step('first', ONE).then(() => Promise.reject(new RangeError('our own bug'))),
};

export async function runBody(start: SagaStart<string>) {
  const saga = openSaga(twoSteps, start);
  try {
    await BODIES[start.input]!(saga);
  } catch (error) {
    saga.abort(error);
  } finally {
    await saga.compensate();
  }
  return saga.finish();
}
