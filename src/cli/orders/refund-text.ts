import { whyStuck } from '../../client/advice.ts';
import {
  hasResolve,
  instructionFor,
  isShown,
  refundInstruction,
} from '../../client/instructions.ts';
import type { Reader } from '../../client/instructions.ts';
import { actionOf, actorOf, money } from '../../client/order.ts';
import { goodsInstruction, goodsOf } from '../../client/rejected-returns.ts';
import { unitsInWords } from '../../domain/items.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../../orders/documents.ts';
import { plain, table } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';
import { byLine, moneyActionLines } from './account-text.ts';

const COLOURS = { pending: 'cyan', succeeded: 'green', failed: 'red' } as const;

export function paintedRefundStatus(
  { paint }: Terminal,
  refund: Pick<RefundDocument, 'status' | 'needsAttention' | 'debt'>,
): string {
  if (refund.needsAttention) return paint('red', 'needs an operator');
  if (refund.status !== 'failed' && refund.debt?.next.do === 'taken-on')
    return paint('yellow', 'left to an operator');
  return paint(COLOURS[refund.status], refund.status);
}

/**
 * One line for each refund, with its details indented below it.
 *
 * @param orders the refunds' orders, as far as they are known.
 */
export function refundLines(
  terminal: Terminal,
  refunds: readonly RefundDocument[],
  orders: readonly OrderDocument[],
  {
    namesOrder = false,
    reader,
  }: { readonly namesOrder?: boolean; readonly reader?: Reader | undefined } = {},
): readonly string[] {
  const heads = table(
    refunds.map((refund) => [
      ...(namesOrder ? [refund.orderId] : []),
      refund.refundId,
      paintedRefundStatus(terminal, refund),
      money(refund.amount, refund.currency),
      refund.createdAt,
    ]),
  );
  return refunds.flatMap((refund, index) => [
    heads[index] ?? '',
    ...detailsOf(
      refund,
      orders.find(({ orderId }) => orderId === refund.orderId),
      reader,
    ).map((line) => `  ${plain(line)}`),
  ]);
}

function detailsOf(
  refund: RefundDocument,
  order: OrderDocument | undefined,
  reader: Reader | undefined,
): string[] {
  const { origin, reason, pendingReason, replaces, failureCode, who, operator } = refund;
  const { items, steps } = refund;
  const actor = who ?? operator;
  return [
    origin === 'provider' && `made at the provider: ${providerRefundOf(refund)}`,
    origin === 'api' && steps.length === 0 && reason && 'made by the compensation',
    pendingReason && `pending at the provider: ${pendingReason}`,
    replaces && `replaces ${replaces}`,
    reason && `reason: ${reason}`,
    actor && `requested by ${actorOf({ who: actor, operator: operator ?? actor })}`,
    items.length > 0 && `items: ${unitsInWords(items)}`,
    failureCode && `failure code: ${failureCode}`,
    ...steps.flatMap((step) => stepDetailsOf(step, refund)),
    ...debtLines(refund, order, reader),
  ].filter((line): line is string => Boolean(line));
}

/** A resolve may have taken a part of it. */
const providerRefundOf = ({
  providerRefundId = '',
  amount,
  providerAmount = amount,
  currency,
}: RefundDocument): string =>
  providerAmount === amount
    ? providerRefundId
    : `${providerRefundId}, of ${money(providerAmount, currency)} in all`;

function stepDetailsOf(step: StepDocument, refund: RefundDocument): (string | undefined)[] {
  const { name, state, lastError, interventions = [] } = step;
  const advice = refundStepAdvice(step, refund);
  const isNotable =
    name === 'restock' ||
    interventions.length > 0 ||
    ['stuck', 'resolved', 'unknown'].includes(state);
  return [
    isNotable ? `${name}: ${state}` : undefined,
    lastError && `last error of ${name}: ${lastError}`,
    ...interventions.map((one) => byLine(actionOf(one), one)),
    advice === lastError ? undefined : advice,
  ];
}

/** What operators have said about a refund's money, and what to do about it next. */
export function debtLines(
  refund: RefundDocument,
  order: OrderDocument | undefined,
  reader?: Reader,
): string[] {
  const { refundId, debt, warning, currency, steps } = refund;
  const goods = order && goodsOf(order, refundId);
  const words = [
    debt === undefined && warning,
    debt &&
      isShown(debt) &&
      (order ? instructionFor(debt, order, reader) : instructionOf(debt, currency)),
    goods && goodsInstruction(goods),
  ];
  return [
    ...moneyActionLines(order, refundId, steps.find(({ hold }) => hold)?.hold),
    ...words.filter((line) => typeof line === 'string'),
  ];
}

/** Why a step of a refund is stuck, or what follows the resolve of its restock. `debtLines` has the rest. */
export function refundStepAdvice(step: StepDocument, refund: RefundDocument): string | undefined {
  const { name, state, lastError, hold } = step;
  if (state !== 'stuck' || hasResolve(step))
    return name === 'refund' ? undefined : refundInstruction(step, refund);
  return hold || (name === 'refund' && refund.debt?.stop) ? undefined : whyStuck(name, lastError);
}

/** Why a refund needs an operator: each stuck step with its error, and what that means. */
export const stuckLines = (refund: RefundDocument): string[] =>
  refund.steps
    .filter(({ state }) => state === 'stuck')
    .flatMap((step) => {
      const advice = refundStepAdvice(step, refund);
      return [
        `stuck     ${step.name}${step.lastError ? `: ${step.lastError}` : ''}`,
        ...(advice === undefined || advice === step.lastError ? [] : [`          ${advice}`]),
      ];
    });
