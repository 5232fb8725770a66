import type { RefundDocument } from '../../orders/documents.js';
import { actorOf, money } from '../api-client/order.js';
import { plain, table } from './terminal.js';
import type { Terminal } from './terminal.js';

const COLOURS = { pending: 'cyan', succeeded: 'green', failed: 'red' } as const;

export const paintedRefundStatus = (
  { paint }: Terminal,
  { status, needsAttention }: Pick<RefundDocument, 'status' | 'needsAttention'>,
): string => (needsAttention ? paint('red', 'needs an operator') : paint(COLOURS[status], status));

/** One line for each refund, with its details indented below it. */
export function refundLines(
  terminal: Terminal,
  refunds: readonly RefundDocument[],
  withOrder = false,
): readonly string[] {
  const heads = table(
    refunds.map((refund) => [
      ...(withOrder ? [refund.orderId] : []),
      refund.refundId,
      paintedRefundStatus(terminal, refund),
      money(refund.amount, refund.currency),
      refund.createdAt,
    ]),
  );
  return refunds.flatMap((refund, index) => [
    heads[index] ?? '',
    ...detailsOf(refund).map((line) => `  ${plain(line)}`),
  ]);
}

function detailsOf({ reason, failureCode, who, operator, steps }: RefundDocument): string[] {
  const actor = who ?? operator;
  return [
    reason && `reason: ${reason}`,
    actor && `requested by ${actorOf({ who: actor, operator: operator ?? actor })}`,
    failureCode && `failure code: ${failureCode}`,
    ...steps.flatMap(({ name, state, lastError, interventions = [] }) => [
      // An operator pays by other means only if the service has not paid.
      (name === 'restock' || interventions.length > 0) && `${name}: ${state}`,
      lastError && `last error of ${name}: ${lastError}`,
      ...interventions.map((one) => `${one.action} at ${one.at} by ${actorOf(one)}: ${one.why}`),
    ]),
  ].filter((line): line is string => Boolean(line));
}

/** The command that an operator runs next for a stuck refund. */
export const retryRefundHint = ({ orderId, refundId }: RefundDocument): string =>
  `Once the cause is fixed: npx order-saga ops retry-refund ${orderId} ${refundId} --why "…"`;
