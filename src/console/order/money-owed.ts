import { compensationInstruction, refundInstruction } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { failedRefunds } from './money-notices.tsx';

const UNPAID_RESOLVE =
  'An operator has resolved a refund, and the provider does not show its money.';

/** Why the customer of a finished order may still be owed money. The order cannot know whether an operator has paid. */
export function moneyOwed(facts: OrderFacts): readonly string[] {
  const { order, refunds } = facts;
  const instructions = [
    ...order.steps
      .filter(({ name }) => name === 'payment')
      .flatMap((step) => compensationInstruction(step, order) ?? []),
    ...refunds.flatMap((refund) =>
      refund.steps
        .filter(({ name }) => name === 'refund')
        .flatMap((step) => refundInstruction(step, refund) ?? []),
    ),
  ];
  return [
    ...(order.hasUnpaidResolve ? [UNPAID_RESOLVE] : []),
    ...failedRefunds(facts).map(
      ({ owed }) => `${owed} of a failed refund has not reached the customer.`,
    ),
    ...instructions.filter((text) => !text.startsWith('Pay nothing')),
  ];
}
