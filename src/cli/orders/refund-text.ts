import { whyStuck } from '../../client/advice.ts';
import { hasResolve, refundInstruction } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { actionOf, actorOf, money } from '../../client/order.ts';
import { unitsInWords } from '../../domain/items.ts';
import type { RefundDocument, StepDocument } from '../../orders/documents.ts';
import { shellWord } from '../../util/shell-word.ts';
import { plain, table } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';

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
 * @param facts the facts of the refunds' order. Without them, each line names its own order.
 */
export function refundLines(
  terminal: Terminal,
  refunds: readonly RefundDocument[],
  facts?: OrderFacts,
): readonly string[] {
  const heads = table(
    refunds.map((refund) => [
      ...(facts ? [] : [refund.orderId]),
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

function detailsOf(refund: RefundDocument): string[] {
  const { origin, reason, pendingReason, warning, failureCode, who, operator } = refund;
  const { items, steps } = refund;
  const actor = who ?? operator;
  return [
    origin === 'provider' && `made at the provider: ${refund.providerRefundId ?? ''}`,
    origin === 'api' && steps.length === 0 && reason && 'made by the compensation',
    pendingReason && `pending at the provider: ${pendingReason}`,
    reason && `reason: ${reason}`,
    actor && `requested by ${actorOf({ who: actor, operator: operator ?? actor })}`,
    items.length > 0 && `items: ${unitsInWords(items)}`,
    failureCode && `failure code: ${failureCode}`,
    ...steps.flatMap((step) => stepDetailsOf(step, refund)),
    steps.length === 0 && warning,
  ].filter((line): line is string => Boolean(line));
}

function stepDetailsOf(step: StepDocument, refund: RefundDocument): (string | undefined)[] {
  const { name, state, lastError, interventions = [], hold } = step;
  const advice = refundAdvice(step, refund);
  const isNotable = name === 'restock' || interventions.length > 0 || advice !== undefined;
  return [
    isNotable ? `${name}: ${state}` : undefined,
    lastError && `last error of ${name}: ${lastError}`,
    ...interventions.map((one) => `${actionOf(one)} at ${one.at} by ${actorOf(one)}: ${one.why}`),
    hold && holdLine(hold),
    advice,
  ];
}

const holdLine = (hold: NonNullable<StepDocument['hold']>): string =>
  `held by a resolve at ${hold.at} by ${actorOf(hold)}: ${hold.why}`;

/** What an operator must know about a step of a refund, if anything. */
export function refundAdvice(step: StepDocument, refund: RefundDocument): string | undefined {
  return (
    refundInstruction(step, refund) ??
    (step.name === 'refund' ? refund.warning : undefined) ??
    (step.state === 'stuck' ? whyStuck(step.name, step.lastError) : undefined)
  );
}

/** Why a refund needs an operator: each stuck step with its error, and what that means. */
export const stuckLines = (refund: RefundDocument): string[] =>
  refund.steps
    .filter(({ state }) => state === 'stuck')
    .flatMap((step) => [
      `stuck     ${step.name}${step.lastError ? `: ${step.lastError}` : ''}`,
      `          ${refundAdvice(step, refund) ?? ''}`,
    ]);

const OWED_BOTH = 'Only if the customer is owed both';

/** The commands that an operator runs next, if the refund has a stuck step that can be retried. */
export function retryRefundHints({
  orderId,
  refundId,
  steps,
  stoppedBy = [],
}: RefundDocument): string[] {
  const command = (name: string, options: string): string =>
    `npx order-saga ops ${name} ${orderId} ${refundId} ${options} --why "…"`;
  const both = stoppedBy.map((id) => ` --in-addition-to ${plain(shellWord(id))}`).join('');
  return steps
    .filter((step) => step.state === 'stuck' && !hasResolve(step))
    .flatMap(({ name, hold }) => {
      if (hold) {
        return [
          `To pay by other means: ${command('resolve-refund', '--paid-outside')}`,
          `${both ? OWED_BOTH : 'To send it after all'}: ${command('retry-refund', `--lift-hold${both}`)}`,
        ];
      }
      return name === 'refund' && both
        ? `${OWED_BOTH}: ${command('retry-refund', `--step refund${both}`)}`
        : `Once the cause is fixed: ${command('retry-refund', `--step ${name}`)}`;
    });
}
