import { defineSaga, sagaWorkflow } from '@order-saga/core/workflow';
import type { activities } from './activities.ts';

export type Sale = { name: string; cents: number };

export const saleSaga = defineSaga<Sale, typeof activities>()({
  workflow: 'sellDomain',
  steps: {
    wallet: { run: 'debit', compensate: 'credit' },
    register: { run: 'register', pivot: true, rejections: { Taken: 'name-taken' } },
  },
});

export const sellDomain = sagaWorkflow(saleSaga, async (saga, sale) => {
  await saga.step('wallet', { cents: sale.cents });
  return saga.step('register', { name: sale.name });
});
