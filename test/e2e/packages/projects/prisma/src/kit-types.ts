/** Only compiled. Next.js generates `strict: false`, under which a destructured parameter must not decide the input's type. */
import { createTestKit } from '@order-saga/core/testing';
import { defineSaga } from '@order-saga/core/workflow';

interface Rental {
  id: string;
  bike: string;
  deposit: number;
}

type Activities = Record<
  'hold' | 'release' | 'pay' | 'refund',
  (input: { key: string }) => Promise<void>
>;

const saga = defineSaga<Rental, Activities>()({
  workflow: 'rent',
  repair: 'repairRental',
  steps: {
    hold: { run: 'hold', compensate: 'release' },
    pay: { run: 'pay', compensate: 'refund' },
  },
});

export const openKit = () =>
  createTestKit({
    saga,
    activities: {},
    input: (id) => ({ id, bike: 'red', deposit: 5 }),
    effects: { hold: ({ bike }) => bike.length, pay: ({ deposit }) => deposit },
  });
