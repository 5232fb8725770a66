import type { Pending } from '../../../src/saga/model/index.ts';

export interface Activities {
  book(input: { key: string }): Promise<unknown>;
  cancel(input: { key: string; id: string; stepKey: string }): Promise<unknown>;
  check(input: { key: string }): Promise<Pending | undefined>;
}

export const NAMES = { workflow: 'book', repair: 'repair' };
export const booking = { run: 'book', compensate: 'cancel' } as const;
export const approval = { run: 'check', compensate: false, wait: {} } as const;
