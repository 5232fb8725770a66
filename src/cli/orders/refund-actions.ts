/** `ops retry-refund` for one refund, and `ops resolve-refund`. */
import { refundInstruction, resolvesOf } from '../../client/instructions.ts';
import { money } from '../../client/order.ts';
import { refundPath } from '../../client/paths.ts';
import { checkFirstOf, refundsInWords } from '../../domain/money-words/debt-words.ts';
import type { RefundDocument, StepDocument } from '../../orders/documents.ts';
import type { Context } from '../command.ts';
import { EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { isOwnResolve, printOutcome, toldOfCall, toldOfDebt } from './after-action.ts';
import { apiFor, ask, requireOutsideForAmount } from './shop.ts';
import type { Api, AskOptions, Resolve } from './shop.ts';

export type RefundRef = Pick<RefundDocument, 'orderId' | 'refundId'>;

export interface RefundActionOptions extends Resolve {
  /** Default: the stuck step. */
  readonly step?: string;
  readonly inAdditionTo?: readonly string[];
}

export const sendRefundAction = (
  api: Api,
  { orderId, refundId }: RefundRef,
  action: 'retry' | 'resolve' | 'withdraw' | 'decide',
  body: object,
  how?: AskOptions,
): Promise<RefundDocument> =>
  ask(
    api,
    (shop, options) =>
      shop.request<RefundDocument>(`${refundPath(orderId, refundId)}/${action}`, {
        ...options,
        method: 'POST',
        body,
      }),
    { subject: 'order or refund', ...how },
  );

export async function retryRefund(
  context: Context,
  ref: RefundRef,
  { who, why, step, liftHold, inAdditionTo }: RefundActionOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  const body = { who, why, step, liftHold, inAdditionTo };
  const before = await sendRefundAction(api, ref, 'retry', body);
  if (terminal.json) {
    terminal.out(JSON.stringify(before));
    return EXIT.done;
  }
  const words = step === 'restock' ? REPEATED : retryWords(before, inAdditionTo);
  terminal.out(`${ref.refundId}: ${plain(words)}`);
  terminal.note(`Next: npx order-saga list-refunds ${ref.orderId} --operator`);
  return EXIT.done;
}

const REPEATED = 'the stuck call is repeated now, under the same key.';

function retryWords({ debt, currency }: RefundDocument, named: readonly string[] = []): string {
  // A closed debt's refund can be stuck only at its restock.
  if (debt === undefined || debt.state === 'closed') return REPEATED;
  const { stop } = debt;
  const unnamed = stop?.refunds.filter((id) => !named.includes(id)) ?? [];
  if (unnamed.length > 0)
    return `The refund is not sent, because someone has refunded ${refundsInWords(debt, unnamed, currency)} at the provider since it was requested.`;
  const later = checkFirstOf(debt);
  return [
    REPEATED,
    ...(stop
      ? [
          `The customer gets it in addition to ${refundsInWords(debt, stop.refunds, currency)}: ${money(stop.amountInAll, currency)} in all.`,
        ]
      : []),
    ...(later.length > 0
      ? [`The customer also gets the later ${refundsInWords(debt, later, currency)}.`]
      : []),
  ].join(' ');
}

export async function resolveRefund(
  context: Context,
  ref: RefundRef,
  options: RefundActionOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const { who, why, step, paidOutside, amount, liftHold, inAdditionTo } = options;
  requireOutsideForAmount(options);
  const api = await apiFor(context, 'operator');
  const body = { who, why, step, paidOutside, amount, liftHold, inAdditionTo };
  const accepted = await sendRefundAction(api, ref, 'resolve', body);
  if (terminal.json) {
    terminal.out(JSON.stringify(accepted));
    return EXIT.done;
  }
  const { refundId } = accepted;
  terminal.out(`${refundId}: the resolve is stored.`);
  await printOutcome(api, ref.orderId, ({ order, refunds }) => {
    const refund = refunds.find((one) => one.refundId === refundId) ?? accepted;
    const resolved = lastResolved(refund);
    return resolved?.name === 'restock' && !paidOutside
      ? toldOfCall(resolved.state, refundInstruction(resolved, refund))
      : toldOfDebt(order, refundId, isOwnResolve(options, resolved));
  });
  return EXIT.done;
}

/** A refund and its restock can each have a resolve, in either order. */
function lastResolved({ steps }: RefundDocument): StepDocument | undefined {
  const timeOf = (step: StepDocument): string => (step.hold ?? resolvesOf(step).at(-1))?.at ?? '';
  return steps
    .filter((step) => timeOf(step) !== '')
    .sort((one, other) => timeOf(one).localeCompare(timeOf(other)))
    .at(-1);
}
