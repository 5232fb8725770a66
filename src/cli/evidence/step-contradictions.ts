import { isShopStep } from '../../domain/added-steps.ts';
import { hasCompensation } from '../../workflows/order-saga.ts';
import type { Evidence } from './evidence.ts';

/** A shop's checks and steps have no ledger, so this compares their records with the order's plan and outcome. */
export function stepContradictions({ order }: Evidence): readonly string[] {
  return order.plan.filter(isShopStep).flatMap((name) => {
    const { state = 'pending', compensationState = 'none' } =
      order.steps?.find((step) => step.name === name) ?? {};
    const isCompensated = ['done', 'resolved'].includes(compensationState);
    if (order.status === 'confirmed') {
      if (state !== 'done') return `the order is confirmed, and ${name} is ${state}`;
      return isCompensated ? `the order is confirmed, and ${name} was compensated` : [];
    }
    const mayHaveEffect = hasCompensation(name) && !['pending', 'refused'].includes(state);
    return order.status === 'cancelled' && mayHaveEffect && !isCompensated
      ? `the order is cancelled, and ${name} was not compensated`
      : [];
  });
}
