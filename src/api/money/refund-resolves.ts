/** What a resolve of a refund does. */
import { resolveOf } from '../../domain/payment-steps.ts';
import type { Resolver } from '../../money/operators/holds.ts';
import type { RefundDocument } from '../../orders/documents.ts';
import { debtIn } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { moneyStepOf } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import { targetOf } from '../../saga/internal/index.ts';
import { isFinal, isSettled } from '../../saga/model/index.ts';
import { API_PROBLEMS } from '../problems.ts';
import type { RouteContext } from '../routes/context.ts';
import { holdForResolve, recallHistories } from './hold-rules.ts';
import type { CallRequest, MoneyResolve } from './hold-rules.ts';
import { amountPaidOutside, NO_MONEY, outsideRefused } from './resolve-rules.ts';
import { requireStored, warningField } from './resolve-warnings.ts';

export const notStuck = (): Problem => new Problem(API_PROBLEMS['refund-not-stuck']);

export const refundRequest = (
  order: OrderRow,
  { refundId }: RefundDocument,
  by: Resolver,
  liftHold: boolean,
): CallRequest => ({
  order,
  call: { orderId: order.id, sagaId: refundId },
  by,
  liftHold,
  notStuck,
});

/** @throws Problem if the refund has no row, as a dashboard refund. */
export async function rowOf(
  { refundStore }: RouteContext,
  { order, call }: CallRequest,
): Promise<RefundRow> {
  const row = (await refundStore.ofOrder(order.tenant, order.id)).find(
    ({ id }) => id === call.sagaId,
  );
  if (row === undefined) throw notStuck();
  return row;
}

/** @param readRefund reads the refund's document as it is now. */
export async function resolveRefund(
  context: RouteContext,
  request: CallRequest,
  resolve: MoneyResolve & { readonly step: string | undefined },
  readRefund: () => Promise<RefundDocument>,
): Promise<RefundDocument> {
  const { order, by } = request;
  const { paidOutside } = resolve;
  const isStale = paidOutside && (await context.payments.tryRead(order)).isStale;
  const known = await readRefund();
  if (paidOutside && (resolve.step === 'restock' || known.amount === 0))
    throw outsideRefused(order, NO_MONEY);
  if (paidOutside && known.status === 'failed') {
    await settleFailed(context, request, resolve, isStale);
    return withWarning(await readRefund());
  }

  const stored = await rowOf(context, request);
  if (isFinal(stored.status)) throw notStuck();
  await recallHistories(context.refunds, stored);
  const row = await rowOf(context, request);
  const step = paidOutside ? 'refund' : resolve.step;
  const target = targetOf(row.steps ?? [], { ...by, step, action: 'resolve' }, 'state');
  if (target === undefined) {
    const money = moneyStepOf(row);
    const isPaid = money !== undefined && isSettled(money, 'state') && !resolveOf(money);
    throw paidOutside && isPaid ? outsideRefused(order, NO_MONEY) : notStuck();
  }
  if (target.name === 'refund' && !resolveOf(target))
    await holdForResolve(context, request, resolve, isStale);
  // A restock needs no hold, and a repeat only tells the workflow again.
  else if (!(await context.refunds.signalOperator(row, 'resolve', { ...by, step: target.name })))
    throw notStuck();
  if (target.name !== 'refund') return withWarning(known, false);

  const after = await rowOf(context, request);
  requireStored(request, paidOutside, resolveOf(moneyStepOf(after)), after.hold !== undefined);
  return withWarning(await readRefund());
}

async function settleFailed(
  { decisions }: RouteContext,
  { order, call: { sagaId: refundId }, by }: CallRequest,
  { amount: asked }: MoneyResolve,
  isStale: boolean,
): Promise<void> {
  await decisions.settleRefund(order, by, isStale, (locked) => {
    const debt = debtIn(locked, refundId);
    if (debt === undefined)
      throw outsideRefused(
        locked,
        'This refund owes nothing of its own. Resolve the order’s payment instead.',
      );
    if (debt.next.do === 'taken-on') throw notStuck();
    const amount = amountPaidOutside(locked, debt, { amount: asked, isTold: false, isStale });
    return { refundId, amount, ...(amount < debt.amount && { isPart: true }) };
  });
}

/** @param isOfMoney false after a resolve of the restock, which has nothing to warn of. */
function withWarning(
  // oxlint-disable-next-line no-unused-vars -- the resolve has a warning of its own
  { warning: forOthers, ...refund }: RefundDocument,
  isOfMoney = true,
): RefundDocument {
  return { ...refund, ...(isOfMoney && warningField(refund.debt, refund.currency)) };
}
