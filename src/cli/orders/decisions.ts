/** `ops withdraw-refund`, `ops decide-refund` and `ops acknowledge`. */
import { orderPath } from '../../client/paths.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { printOutcome, toldOfDebt } from './after-action.ts';
import { debtHints } from './debt-hints.ts';
import { sendRefundAction } from './refund-actions.ts';
import type { RefundRef } from './refund-actions.ts';
import { apiFor, ask } from './shop.ts';
import type { OperatorAction } from './shop.ts';

export interface DecideOptions extends OperatorAction {
  readonly paidBy?: readonly string[];
  readonly inAdditionTo?: readonly string[];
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
  for (const hint of debtHints(debt, refund)) terminal.note(hint);
  return EXIT.done;
}

export async function acknowledge(
  context: Context,
  orderId: string,
  { who, why }: OperatorAction,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  const request = { method: 'POST', body: { who, why } };
  const order = await ask(api, (shop, options) =>
    shop.request(`${orderPath(orderId)}/acknowledge`, { ...options, ...request }),
  );
  terminal.out(
    terminal.json
      ? JSON.stringify(order)
      : `${orderId}: the overpayment is acknowledged. No amount has changed.`,
  );
  return EXIT.done;
}
