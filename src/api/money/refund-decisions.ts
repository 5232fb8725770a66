/** How an operator withdraws a refund, or says what has paid a failed one. */
import { isOtherMoney, partsOfDecision } from '../../domain/account/index.ts';
import type { Debt } from '../../domain/account/index.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import type { RefundDocument } from '../../orders/documents.ts';
import type { NewMoneyAction } from '../../orders/store/money-action-rows.ts';
import { debtIn } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import { API_PROBLEMS, invalid } from '../problems.ts';
import type { RouteContext } from '../routes/context.ts';
import { heldProblem, isOwn, recallHistories, requireTakeover } from './hold-rules.ts';
import type { CallRequest } from './hold-rules.ts';
import { rowOf } from './refund-resolves.ts';

const refused = ({ id: orderId }: OrderRow, detail: string): Problem =>
  new Problem(API_PROBLEMS['refund-not-owed'], {
    detail: `Nothing was stored. ${detail}`,
    fields: { orderId },
  });

const stateInWords = (order: OrderRow, debt: Debt | undefined): string =>
  debt ? instructionOf(debt, order.input.currency) : 'This refund owes nothing of its own.';

/** A stuck refund is held until its call is known not to have paid. A failed one only gets a record. */
export async function withdrawRefund(
  context: RouteContext,
  request: CallRequest,
  readRefund: () => Promise<RefundDocument>,
): Promise<RefundDocument> {
  const { order, by } = request;
  await context.payments.tryRead(order);
  const { status, debt } = await readRefund();
  if (status === 'pending' && debt) await withdrawCall(context, request);
  const after = await readRefund();
  if (status === 'pending' && debt && after.debt?.state !== 'failed') {
    const { state, next } = after.debt ?? {};
    if (state === 'held' || (next?.do === 'nothing' && next.because === 'withdrawn')) return after;
    throw refused(order, `Its call has ended meanwhile. ${stateInWords(order, after.debt)}`);
  }
  await context.decisions.record(order, (locked) => {
    const failed = debtIn(locked, request.call.sagaId);
    if (failed?.state !== 'failed') throw refused(locked, stateInWords(locked, failed));
    return { action: 'withdraw', refundId: after.refundId, ...by, amount: failed.left };
  });
  return readRefund();
}

async function withdrawCall(context: RouteContext, request: CallRequest): Promise<void> {
  const { holds, payments, refunds } = context;
  const { order, call, by } = request;
  await recallHistories(refunds, await rowOf(context, request));
  const hold = await holds.place(order, call, (locked) => {
    if (locked.hold?.withdraws && isOwn(by, locked.hold)) return { keep: locked.hold };
    if (locked.debt === undefined) throw request.notStuck();
    const lifts = requireTakeover(request, locked.hold);
    if (!locked.debt.actions.includes('withdraw') && !locked.hold?.withdraws)
      throw refused(
        order,
        'The provider has this refund, pending or paid, so it cannot be withdrawn.',
      );
    return { add: { ...by, withdraws: true }, lifts };
  });
  if (!hold.withdraws) throw heldProblem(request, hold);
  const { isUnreadable } = await payments.readForHolds(order);
  // No worker reads such a payment again, so the hold would wait for ever.
  if (isUnreadable && (await holds.lift(order, call, hold, by)))
    throw refused(order, 'Its call is in flight. Try again in a few seconds.');
}

/**
 * Says in advance that a new refund pays none of these failed ones, so that it raises no question about them.
 *
 * @throws Problem unless each ID is that of a failed refund.
 */
export function decisionsOfRefund(
  order: OrderRow,
  refundId: string,
  failedIds: readonly string[],
  by: Pick<NewMoneyAction, 'who' | 'operator' | 'why'>,
): NewMoneyAction[] {
  const index = failedIds.findIndex(
    (id) => !order.failedRefunds.some((one) => one.refundId === id),
  );
  if (index >= 0) throw invalid(`body/inAdditionTo/${index} is not a failed refund of this order.`);
  // A request whose workflow did not start has kept its decisions.
  return [...new Set(failedIds)]
    .filter(
      (id) =>
        debtIn(order, id)?.state === 'failed' && !isOtherMoney(order.moneyActions, id, refundId),
    )
    .map((id) => ({ action: 'decide', refundId: id, ...by, inAdditionTo: [refundId] }));
}

export interface Answers {
  readonly paidBy: readonly string[];
  readonly inAdditionTo: readonly string[];
}

/** @throws Problem unless each ID is one that the failed refund's `next` asks about. */
export function decisionOf(
  order: OrderRow,
  request: CallRequest,
  { paidBy, inAdditionTo }: Answers,
): NewMoneyAction {
  const refundId = request.call.sagaId;
  const debt = debtIn(order, refundId);
  const failed = order.failedRefunds.find((one) => one.refundId === refundId);
  if (!failed || !debt?.actions.includes('decide'))
    throw refused(
      order,
      `No later refund raises a question about it. ${stateInWords(order, debt)}`,
    );
  const { questions } = failed;
  for (const [field, ids] of Object.entries({ paidBy, inAdditionTo })) {
    const index = ids.findIndex((id) => !questions.some((one) => one.id === id));
    if (index >= 0)
      throw invalid(
        `body/${field}/${index} is not a refund that this one asks about. Take the ids from its debt.next.about: ${questions.map(({ id }) => id).join(', ')}.`,
      );
  }
  const usedUp = questions.find(({ id, amount }) => paidBy.includes(id) && amount === 0);
  if (usedUp)
    throw refused(
      order,
      `All of ${usedUp.id} pays other failed refunds. If this one is the same money, withdraw it.`,
    );
  const parts = partsOfDecision(failed, paidBy);
  return {
    action: 'decide',
    refundId,
    ...request.by,
    ...(parts.length > 0 && { paidBy: parts }),
    ...(inAdditionTo.length > 0 && { inAdditionTo }),
  };
}
