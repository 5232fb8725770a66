/** The commands that `status` suggests for an order. test/e2e/interrupted/followed-advice.test.ts runs them. */
import { hasResolve } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { isKnownCharged } from '../../domain/account/index.ts';
import { amountDisputed } from '../../domain/dispute.ts';

const payOutside = (orderId: string): string =>
  `npx order-saga ops resolve ${orderId} payment --paid-outside --why "…"`;

/** The lines below the advice for `money-kept`. */
export function keptHints({ order: { orderId, amountKept }, refunds }: OrderFacts): string[] {
  if (!amountKept) return [];
  // The compensation's own refund has no steps.
  const last = refunds.findLast(({ steps }) => steps.length > 0);
  return [
    last?.status === 'failed'
      ? `The refund ${last.refundId} has failed too, so resolve the payment:`
      : `  npx order-saga refund ${orderId} --operator`,
    `  ${payOutside(orderId)}`,
  ];
}

export function stuckCompensationHints(facts: OrderFacts): string[] {
  const { orderId, steps } = facts.order;
  return steps
    .filter((step) => step.compensationState === 'stuck' && !hasResolve(step))
    .flatMap(({ name, hold }) => [
      hold
        ? `To send it after all: npx order-saga ops retry ${orderId} ${name} --lift-hold --why "…"`
        : `Once the cause is fixed: npx order-saga ops retry ${orderId} ${name} --why "…"`,
      ...(name === 'payment' && mayPayOutside(facts)
        ? [
            `If a retry cannot succeed, as after a failed refund or during a dispute, run this before you pay by other means: ${payOutside(orderId)}`,
          ]
        : []),
    ]);
}

/** The API rejects `paidOutside` unless the provider holds charged money, and no refund is pending. */
function mayPayOutside({ order, refunds }: OrderFacts): boolean {
  const { amount, amountRefunded, amountPending, amountCaptured, dispute, steps } = order;
  const isCharged = isKnownCharged(steps) || refunds.length > 0 || Boolean(dispute);
  const isOwed = amountRefunded + amountDisputed(dispute) < amount;
  return isCharged && isOwed && !amountPending && !amountCaptured;
}
