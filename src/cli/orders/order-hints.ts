/** The commands that are suggested for an order and its refunds. */
import { hasResolve } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import type { OrderDocument, RefundDocument } from '../../orders/documents.ts';
import { debtHints, goodsHints, ONCE_FIXED, opsHint } from './debt-hints.ts';

export const orderHints = ({ order, refunds }: OrderFacts): string[] => [
  ...refunds.flatMap((refund) => refundHints(refund, order)),
  ...compensationHints(order),
  ...overpaidHints(order),
];

export function refundHints(refund: RefundDocument, order: OrderDocument): string[] {
  const { orderId, refundId, debt, steps } = refund;
  return [
    ...(debt ? debtHints(debt, order) : []),
    ...goodsHints(order, refundId),
    ...steps
      .filter((step) => step.name !== 'refund' && step.state === 'stuck' && !hasResolve(step))
      .map(({ name }) => opsHint(ONCE_FIXED, 'retry-refund', orderId, refundId, '--step', name)),
  ];
}

function compensationHints(order: OrderDocument): string[] {
  const { orderId, debts = [], steps } = order;
  return [
    ...debts.flatMap((debt) => (debt.refundId === undefined ? debtHints(debt, order) : [])),
    ...steps
      .filter((one) => one.name !== 'payment' && one.compensationState === 'stuck')
      .filter((one) => !hasResolve(one))
      .map(({ name }) => opsHint(ONCE_FIXED, 'retry', orderId, name)),
  ];
}

export const overpaidHints = ({ orderId, overpaid = [] }: OrderDocument): string[] =>
  overpaid.length > 0 ? [opsHint('Once you have looked into it', 'acknowledge', orderId)] : [];
