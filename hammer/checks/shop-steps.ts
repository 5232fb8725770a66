import { REVIEW_EVENTS } from '../journal.ts';
import type { StepLine } from '../../test/support/shop-services.ts';
import type { Journal } from '../journal.ts';
import { factsOf, groupBy } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

const STEPS = ['points', 'label'];

/** What must hold for the shop's own check and steps, in a run that has them. */
export const SHOP_STEP_RULES: readonly Rule[] = [
  function* eachEffectIsOnceOrCompensated({ orders, stepLines }) {
    if (stepLines === undefined) return;
    const byOrder = groupBy(stepLines, ({ orderId }) => orderId);
    for (const orderId of new Set([...orders.keys(), ...byOrder.keys()])) {
      const { document, charges = [] } = orders.get(orderId) ?? {};
      const count = (name: string, kind: StepLine['kind']): number =>
        byOrder.get(orderId)?.filter((line) => line.name === name && line.kind === kind).length ??
        0;
      if (charges.length > 0 && count('fraud', 'done') === 0)
        yield broken('I23', 'it was charged without passing the check', orderId);
      for (const name of STEPS) {
        const [done, compensated] = [count(name, 'done'), count(name, 'compensated')];
        if (done > 1 || done - compensated !== (document?.status === 'confirmed' ? 1 : 0)) {
          const what = `${name} has ${done} effects and ${compensated} compensations`;
          yield broken('I23', `it is ${document?.status ?? 'unknown'}, and ${what}`, orderId);
        }
      }
    }
  },
];

export function missingStepCoverage(journal: Journal): readonly string[] {
  const { stepLines, reviews } = factsOf(journal);
  if (stepLines === undefined) return [];
  const events = [...reviews.values()].flatMap(({ event, isCertain }) => (isCertain ? event : []));
  return [
    ...['done', 'rejected', 'compensated', 'voided']
      .filter((kind) => !stepLines.some((line) => line.kind === kind))
      .map((kind) => `a shop's step that was ${kind}`),
    ...REVIEW_EVENTS.filter((event) => !events.includes(event)).map(
      (event) => `a ${event} during a review`,
    ),
  ];
}
