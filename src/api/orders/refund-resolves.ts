/** What a resolve of a refund does. */
import { resolveOf, termsFor } from '../../domain/account/index.ts';
import type { RefundDocument } from '../../orders/documents.ts';
import type { Resolver } from '../../orders/mirror/held-resolves.ts';
import type { PaymentRead } from '../../orders/mirror/payment-updates.ts';
import { documentOfRefund } from '../../orders/refund-documents.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { moneyStepOf } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import { isFinal, isSettled } from '../../saga/model/index.ts';
import { targetOf } from '../../saga/internal/index.ts';
import { API_PROBLEMS } from '../problems.ts';
import type { RouteContext } from '../routes/context.ts';
import { heldProblem, isOwnHold, recallHistories, requireTakeover } from './hold-rules.ts';
import {
  isAsStored,
  NO_MONEY,
  refusePaidOutside,
  whyNotFailedRefund,
  whyNotStuckRefund,
} from './resolve-rules.ts';
import { heldWarning, refundWarning, warningField } from './resolve-warnings.ts';

export interface RefundResolve extends Resolver {
  readonly step: string | undefined;
  readonly paidOutside: boolean;
  readonly liftHold: boolean;
}

export const notStuck = (): Problem => new Problem(API_PROBLEMS['refund-not-stuck']);

const NOTHING_DUE =
  'The provider shows all the money of this refund, or another operator has acted first.';

/** @param readRefund reads the refund's document as it is now. */
export async function resolveRefund(
  context: RouteContext,
  stored: OrderRow,
  readRefund: () => Promise<RefundDocument>,
  resolve: RefundResolve,
): Promise<RefundDocument> {
  const { step, paidOutside, who, operator, why } = resolve;
  const by = { who, why, ...(operator && { operator }) };
  const known = await readRefund();
  if (paidOutside && (step === 'restock' || known.amount === 0))
    refusePaidOutside(stored, NO_MONEY);
  if (!paidOutside && (await needsHold(context, stored, known, resolve)))
    return holdRefund(context, stored, known, by);

  const read = await context.payments.tryRead(stored);
  const refund = await readRefund();
  if (!paidOutside || refund.status !== 'failed')
    return resolveStuck(context, read, refund, resolve);
  const terms = termsFor(read.order.payment, read.isStale, true);
  const settled = await context.mirror.settleRefund(
    read.order,
    refund,
    { ...by, terms },
    requireSettleable,
  );
  return { ...settled, ...warningField(read, refund.warning) };
}

/** The rows of an order's refunds, and that of one of them. @throws Problem if it has none, as a dashboard refund. */
export async function rowsOf(
  { refundStore }: RouteContext,
  { tenant, id }: OrderRow,
  { refundId }: RefundDocument,
): Promise<{ readonly rows: readonly RefundRow[]; readonly row: RefundRow }> {
  const rows = await refundStore.ofOrder(tenant, id);
  const row = rows.find((one) => one.id === refundId);
  if (row === undefined) throw notStuck();
  return { rows, row };
}

/** Whether the resolve is the first one of the refund's money. @throws Problem if no step is stuck. */
async function needsHold(
  context: RouteContext,
  order: OrderRow,
  refund: RefundDocument,
  resolve: RefundResolve,
): Promise<boolean> {
  const { row: stored } = await rowsOf(context, order, refund);
  if (isFinal(stored.status)) throw notStuck();
  await recallHistories(context.refunds, stored);
  const { row } = await rowsOf(context, order, refund);
  const target = targetOf(row.steps ?? [], { ...resolve, action: 'resolve' }, 'state');
  if (target === undefined) throw notStuck();
  return target.name === 'refund' && resolveOf(target) === undefined;
}

async function holdRefund(
  context: RouteContext,
  order: OrderRow,
  refund: RefundDocument,
  by: Resolver,
): Promise<RefundDocument> {
  const call = { orderId: order.id, sagaId: refund.refundId };
  const hold = await context.holds.hold(call, by);
  const read = await context.payments.readForHolds(order);
  if (!isOwnHold(by, hold)) throw heldProblem(notStuck(), hold);

  const { rows, row } = await rowsOf(context, order, refund);
  const resolve = resolveOf(moneyStepOf(row));
  if (resolve === undefined && row.hold)
    return { ...documentOfRefund(context.documents, row), warning: heldWarning(read.order, row) };
  if (resolve === undefined || !isOwnHold(by, resolve) || !isAsStored(resolve, false))
    throw notStuck();
  return withWarning(refund, warningField(read, refundWarning(read.order, rows, row)));
}

function requireSettleable(order: OrderRow, refund: RefundDocument): void {
  if (refund.status !== 'failed') throw notStuck();
  refusePaidOutside(order, whyNotFailedRefund(order, refund));
}

/** Stores a resolve that takes effect at once: with `paidOutside`, of a restock, or as a repeat. */
async function resolveStuck(
  context: RouteContext,
  read: PaymentRead,
  refund: RefundDocument,
  { step: named, paidOutside, liftHold, ...by }: RefundResolve,
): Promise<RefundDocument> {
  const { order, isStale } = read;
  const { row: before } = await rowsOf(context, order, refund);
  const money = moneyStepOf(before);
  const isMoney = refund.amount > 0 && (money === undefined || !isSettled(money, 'state'));
  const isNew = paidOutside && resolveOf(money) === undefined;
  if (isNew) {
    if (isFinal(before.status)) throw notStuck();
    refusePaidOutside(order, isMoney ? whyNotStuckRefund(order, before) : NO_MONEY);
  }
  const step = paidOutside ? 'refund' : named;
  if (isNew && before.hold) {
    requireTakeover(before.hold, by, liftHold, notStuck);
    const call = { orderId: order.id, sagaId: before.id };
    if (!(await context.holds.payOutside(order, call, by, isStale)))
      refusePaidOutside(order, NOTHING_DUE);
  } else {
    const terms = termsFor(order.payment, isStale, paidOutside);
    if (!(await context.refunds.signalOperator(before, 'resolve', { ...by, terms, step })))
      throw notStuck();
  }
  if (!isMoney || step === 'restock') return withWarning(refund, {});

  const { rows, row } = await rowsOf(context, order, refund);
  if (!isAsStored(resolveOf(moneyStepOf(row)), paidOutside)) throw notStuck();
  return withWarning(refund, warningField(read, refundWarning(order, rows, before)));
}

function withWarning(
  // oxlint-disable-next-line no-unused-vars -- the resolve has a warning of its own
  { warning: outdated, ...refund }: RefundDocument,
  field: Pick<RefundDocument, 'warning'>,
): RefundDocument {
  return { ...refund, ...field };
}
