/** Finds a compensation that also reverses the effects of an earlier, confirmed saga: the bystander. */
import { describeCalls } from './findings.ts';
import type { Finding } from './findings.ts';
import { inUnits } from './measure.ts';
import type { Measured } from './measure.ts';

/** @param normal the trial in which nothing failed. Its changes are each step's unit. */
export function judgeBystander(
  { trial: { point, calls }, changes, bystanderChanges }: Measured,
  normal: Measured,
): Finding[] {
  const compensations = calls.filter(({ at, hasArrived }) => at === 'compensation' && hasArrived);
  if (compensations.length === 0) return [];
  return [...bystanderChanges].flatMap(([step, change]): Finding[] => {
    const unit = normal.changes.get(step) ?? 0;
    // Sagas may share a measure, such as a stock level. An effect of this saga then shows in both readings.
    const hasOwnEffect = inUnits(changes.get(step) ?? 0, unit) !== 0;
    if (hasOwnEffect || inUnits(change, unit) === 0) return [];
    const message =
      `${point.name}: step "${step}" changed the effect of another, confirmed saga: ` +
      `a compensation must reverse only the call with its step key. ${describeCalls(compensations)}`;
    return [{ point: point.name, step, kind: 'over-compensated', message }];
  });
}
