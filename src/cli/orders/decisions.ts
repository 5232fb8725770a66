/** `ops withdraw-refund`, `ops decide-refund` and `ops acknowledge`. */
import { orderPath } from '../../client/paths.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { WITHDRAWN } from '../../domain/refund.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { printOutcome, toldOfDebt } from './after-action.ts';
import { debtHints, goodsHints } from './debt-hints.ts';
import { factsOf, unlessFailed } from './reads.ts';
import { sendRefundAction } from './refund-actions.ts';
import type { RefundRef } from './refund-actions.ts';
import { apiFor, ask } from './shop.ts';
import type { OperatorAction } from './shop.ts';

export interface DecideOptions extends OperatorAction {
  readonly paidBy?: readonly string[];
  readonly inAdditionTo?: readonly string[];
}

export interface AcknowledgeOptions extends OperatorAction {
  /** The rejected return whose goods are not to be restocked. */
  readonly refund?: string;
}

export async function withdrawRefund(
  context: Context,
  ref: RefundRef,
  { who, why, liftHold }: OperatorAction,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  const accepted = await sendRefundAction(api, ref, 'withdraw', { who, why, liftHold });
  if (terminal.json) {
    terminal.out(JSON.stringify(accepted));
    return EXIT.done;
  }
  terminal.out(`${ref.refundId}: the withdrawal is stored.`);
  await printOutcome(api, ref.orderId, ({ order }) => toldOfDebt(order, ref.refundId));
  if (accepted.replaces && (accepted.status === 'pending' || accepted.failureCode === WITHDRAWN))
    terminal.out(`The failed refund ${accepted.replaces}, which it replaced, is then owed again.`);
  return EXIT.done;
}

export async function decideRefund(
  context: Context,
  ref: RefundRef,
  { who, why, paidBy, inAdditionTo }: DecideOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  if (paidBy === undefined && inAdditionTo === undefined) {
    throw usageError(
      'Name a later refund with --paid-by or --in-addition-to.',
      `See which: npx order-saga status ${ref.orderId} --operator`,
    );
  }
  const api = await apiFor(context, 'operator');
  const refund = await sendRefundAction(api, ref, 'decide', { who, why, paidBy, inAdditionTo });
  if (terminal.json) {
    terminal.out(JSON.stringify(refund));
    return EXIT.done;
  }
  const { debt, currency } = refund;
  terminal.out(`${ref.refundId}: the decision is stored.`);
  if (debt === undefined) return EXIT.done;
  terminal.out(plain(instructionOf(debt, currency)));
  const { order } = (await unlessFailed(factsOf(api, ref.orderId))) ?? {};
  const hints = order ? [...debtHints(debt, order), ...goodsHints(order, ref.refundId)] : [];
  for (const hint of hints) terminal.note(hint);
  return EXIT.done;
}

export async function acknowledge(
  context: Context,
  orderId: string,
  { who, why, refund: refundId }: AcknowledgeOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  const request = { method: 'POST', body: { who, why, refundId } };
  const order = await ask(api, (shop, options) =>
    shop.request(`${orderPath(orderId)}/acknowledge`, { ...options, ...request }),
  );
  const result =
    refundId === undefined
      ? 'the overpayment is acknowledged. No amount has changed.'
      : `the goods of ${refundId} are back with the order. No stock has changed.`;
  terminal.out(terminal.json ? JSON.stringify(order) : `${orderId}: ${result}`);
  return EXIT.done;
}
