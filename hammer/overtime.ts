/** Extends a run until it has its coverage. */
import { faultCase } from './checks/coverage.ts';
import type { CoverageWatch } from './coverage-watch.ts';
import type { Nemesis } from './faults/nemesis.ts';
import { ACTIONS } from './journal.ts';

/** By case, the fault that brings it about. The other cases only need more orders. */
export const CAUSES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(ACTIONS.map((action) => [action, 'dashboard:unsent-refunds'])),
  'withdrawals of a failed refund': 'overtake:refund',
  'replacements of a failed refund': 'overtake:refund',
  'decisions about a failed refund': 'overtake:refund',
  'restocks of a rejected return': 'overtake:refund',
  'acknowledgements of an overpaid order': 'dashboard:mid-refund',
  'a 503 while Postgres was down': 'cut:api2-postgres',
  'a 503 while Temporal was down': 'cut:api2-temporal',
  'an order that needs an operator': 'undo-outage:release',
  'a refund that the provider rejected': 'overtake:refund',
  'an operator action on a refund': 'stuck:refund',
  'an order that ended payment-unavailable': 'late:charge',
  'an order that ended inventory-unavailable': 'late:reserve',
  'a replayed charge': 'drop-after:charge',
  'a replayed refund': 'drop-after:refund',
  'a late charge that was rejected': 'late:charge',
  'a late reservation that was rejected': 'late:reserve',
  'a repairOrder to replay': 'terminate:mid-reserve',
  'a repairRefund to replay': 'interrupt:refund-repair',
};

/**
 * Goes on with the faults until no case is missing, or the time is up. A fault that is still active can undo a case,
 * such as the share of confirmed orders. So the last snapshot comes after the last fault.
 */
export async function runUntilCovered(
  nemesis: Pick<Nemesis, 'goOn'>,
  coverage: Pick<CoverageWatch, 'missing' | 'update'>,
  isTimeUp: () => boolean,
): Promise<void> {
  const isOver = (): boolean => isTimeUp() || coverage.missing().length === 0;
  const isNeeded = (fault: string): boolean =>
    coverage.missing().some((what) => what === faultCase(fault) || CAUSES[what] === fault);
  await coverage.update();
  while (!isOver()) {
    await nemesis.goOn(isNeeded, isOver);
    await coverage.update();
  }
}
